import { createHash } from "node:crypto";
import { inspect, isDeepStrictEqual } from "node:util";
import type { Event, NewEvent, Row } from "./events.js";
import { parse, parseObject, type Parser, stringify } from "./json.js";

const EVENT_NAME = "Snapshot";
const NATIVE_SOURCE = /^function [^(]*\(\) \{ \[native code\] \}$/;
/** The server's default limit. The server disconnects after a longer argument. */
const MAX_STATE_BYTES = 32 * 2 ** 20;
const WHOLE_VALUE = {
  depth: null,
  maxArrayLength: null,
  maxStringLength: null,
  customInspect: false,
};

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

/** Returns whether `fold` has stored an event, in any language. */
export function isSnapshot({ stream, name, metadata }: Event): boolean {
  return name === EVENT_NAME && stream.endsWith("~") && "fold" in parseObject(metadata);
}

/** Encodes and decodes the snapshots of one fold. */
export class SnapshotFormat {
  /** Distinguishes the folds of a stream. */
  private readonly kind: string;

  /** Throws if the source of `evolve` is hidden. `evolve` must not have modified `initial` yet. */
  constructor(
    initial: unknown,
    evolve: unknown,
    private readonly version: number,
    private readonly parser: Parser,
  ) {
    const source = Function.prototype.toString.call(evolve);
    if (NATIVE_SOURCE.test(source)) {
      throw new TypeError("all bound functions look alike: pass evolve without bind");
    }
    const parserSource = parser === parse ? "" : String(parser);
    const identity = JSON.stringify([source, parserSource, inspect(initial, WHOLE_VALUE)]);
    this.kind = `typescript-${createHash("sha256").update(identity).digest("hex").slice(0, 16)}`;
  }

  /** Throws unless the state reads back equal. */
  encode(state: unknown, [version, , , , id]: Row): NewEvent {
    const data = Buffer.from(stringify(state));
    if (data.length > MAX_STATE_BYTES) throw new RangeError("the state exceeds 32 MB as JSON");
    if (!isPlainTree(state, new Set()) || !isDeepStrictEqual(this.parser(String(data)), state)) {
      throw new TypeError(
        "the state does not read back equal from JSON: use only plain objects, arrays, strings, " +
          "numbers, booleans and null, and refer to each object once",
      );
    }
    const metadata = {
      fold: this.kind,
      fold_version: this.version,
      last_version: version,
      last_event_id: String(id),
    };
    return { name: EVENT_NAME, data, metadata };
  }

  /** Returns undefined for an event that is erased, unreadable or not a snapshot of this fold. */
  decode([, name, payload, metadata]: Row): Snapshot | undefined {
    const { fold, fold_version, last_version, last_event_id } = parseObject(metadata);
    if (String(name) !== EVENT_NAME || fold !== this.kind || fold_version !== this.version) {
      return undefined;
    }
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
}

/** Finds what a comparison overlooks: shared objects, accessors and hidden properties. */
function isPlainTree(value: unknown, seen: Set<object>): boolean {
  if (typeof value !== "object" || value === null) return true;
  if (seen.has(value)) return false;
  seen.add(value);
  return Reflect.ownKeys(value).every((key) => {
    if (key === "length" && Array.isArray(value)) return true;
    const property = Object.getOwnPropertyDescriptor(value, key);
    return property?.enumerable && "value" in property && isPlainTree(property.value, seen);
  });
}
