import { createHash } from "node:crypto";
import { inspect, isDeepStrictEqual } from "node:util";
import { type Event, formerNameOf, type NewEvent, type Row } from "./events.js";
import { hasPrivateFields, parseObject, type Parser, stringify } from "./json.js";

const EVENT_NAME = "Snapshot";
/** The server's default limit. The server disconnects after a longer argument. */
const MAX_STATE_BYTES = 32 * 2 ** 20;
const WHOLE_VALUE = {
  depth: null,
  maxArrayLength: null,
  maxStringLength: null,
  customInspect: false,
};

/** With the initial state, decides which folds of a stream share their snapshots. */
export interface FoldIdentity {
  /** Folds with different results need different names. Include any parameter of `evolve`. */
  name: string;
  /** Raise this number when the result of `evolve` changes. The default is 1. */
  version?: number;
}

/** The contents of a snapshot. */
export interface Snapshot {
  state: unknown;
  /** The version of the last event that the state includes. */
  lastVersion: bigint;
  lastEventId: string;
}

export function snapshotStreamOf(stream: string): string {
  return `${stream}~`;
}

/** Returns whether an event is a snapshot of any client, or was one before its erasure. */
export function isSnapshot(event: Event): boolean {
  return (formerNameOf(event) ?? event.name) === EVENT_NAME && event.stream.endsWith("~");
}

/** Encodes and decodes the snapshots of one fold. */
export class SnapshotFormat {
  private readonly identity: Record<string, string | number | boolean>;

  /** `evolve` must not have modified `initial` yet. A snapshot hides the erased events it covers. */
  constructor(
    { name, version = 1 }: FoldIdentity,
    initial: unknown,
    allowErased: boolean,
    private readonly parser: Parser,
  ) {
    // JSON cannot distinguish some initial states, such as Infinity and -Infinity.
    const text = this.convert(initial)?.json ?? inspect(initial, WHOLE_VALUE);
    this.identity = {
      fold: `typescript/${name}`,
      fold_version: version,
      fold_initial: createHash("sha256").update(text).digest("hex"),
      allow_erased: allowErased,
    };
  }

  /** Returns a state as a snapshot would restore it, or else the state itself. */
  readBack<S>(state: S): S {
    const converted = this.convert(state);
    return converted ? (converted.copy as S) : state;
  }

  /** Throws unless the state reads back equal. */
  encode(state: unknown, [version, , , , id]: Row): NewEvent {
    const converted = this.convert(state);
    if (!converted) {
      throw new TypeError(
        "the state does not read back equal from JSON: use only plain objects, arrays, strings, " +
          "numbers, booleans and null, and refer to each object once",
      );
    }
    const data = Buffer.from(converted.json);
    if (data.length > MAX_STATE_BYTES) throw new RangeError("the state exceeds 32 MB as JSON");
    const metadata = { ...this.identity, last_version: version, last_event_id: String(id) };
    return { name: EVENT_NAME, data, metadata };
  }

  /** Returns undefined for an event that is erased, unreadable or not a snapshot of this fold. */
  decode([, name, payload, metadata]: Row): Snapshot | undefined {
    const { last_version, last_event_id, ...others } = parseObject(metadata);
    const isOwn = Object.entries(this.identity).every(([key, value]) => others[key] === value);
    if (String(name) !== EVENT_NAME || !isOwn) return undefined;
    if (!Number.isSafeInteger(last_version) || Number(last_version) < 0) return undefined;
    try {
      return {
        state: this.parser(String(payload)),
        lastVersion: BigInt(Number(last_version)),
        lastEventId: String(last_event_id),
      };
    } catch {
      return undefined;
    }
  }

  /** Returns undefined unless a state reads back equal from JSON. Throws at private fields. */
  private convert(state: unknown): { json: string; copy: unknown } | undefined {
    try {
      if (!isPlainTree(state, new Set())) return undefined;
      const json = stringify(state);
      const copy = this.parser(json);
      return isDeepStrictEqual(copy, state) ? { json, copy } : undefined;
    } catch (error) {
      if (error instanceof PrivateFieldsError) throw error;
      return undefined; // JSON cannot represent the state
    }
  }
}

class PrivateFieldsError extends TypeError {}

/**
 * Finds what a comparison overlooks: shared objects, accessors and hidden properties. Throws at
 * private fields, which a snapshot would lose unnoticed.
 */
function isPlainTree(value: unknown, seen: Set<object>): boolean {
  if (typeof value !== "object" || value === null) return true;
  if (seen.has(value)) return false;
  seen.add(value);
  if (hasPrivateFields(value)) {
    throw new PrivateFieldsError(
      `snapshots cannot store the private fields of ${value.constructor.name}: use plain ` +
        "objects as the state, or omit the option snapshots",
    );
  }
  return Reflect.ownKeys(value).every((key) => {
    if (key === "length" && Array.isArray(value)) return true;
    const property = Object.getOwnPropertyDescriptor(value, key);
    return property?.enumerable && "value" in property && isPlainTree(property.value, seen);
  });
}
