import { isUtf8 } from "node:buffer";
import { randomUUID } from "node:crypto";
import { isUint8Array } from "node:util/types";
import { checkCount } from "./arguments.js";
import { parse, type Parser, STORE_PROPERTIES, stringify } from "./json.js";
import { eventVersionOf, type TraceMetadata, withEventVersion, withTrace } from "./metadata.js";
import type { Command } from "./protocol.js";

/** An event to store. `data` and `metadata` are stored as JSON, unless they are bytes. */
export interface NewEvent {
  name: string;
  data?: unknown;
  metadata?: unknown;
  /** A UUID. By default, the client generates one. */
  id?: string;
  /** The version of the payload's schema. A version above 1 is added to the metadata. */
  eventVersion?: number;
}

/** A stored event. `data` is the payload, parsed on first use. Check `name` to narrow its type. */
export type Event<E extends NewEvent = NewEvent> = (Contents<E> | Erased) & Envelope;

type Contents<E> = E extends unknown ? Omit<E, "metadata" | "id"> : never;

type Erased = { name: "$erased"; data: undefined };

type Envelope = {
  id: string;
  stream: string;
  version: bigint;
  payload: Buffer;
  metadata: Buffer;
  /** The metadata, parsed on first use. */
  readonly meta?: unknown;
  /** The version of the payload's schema, as the metadata states it. The default is 1. */
  readonly eventVersion: number;
  time: Date;
  partition: number;
  sequence: bigint;
};

/** What one call adds to its events. */
export interface EventDefaults {
  /** The metadata of each event that has none of its own. */
  readonly metadata?: unknown;
  readonly trace?: TraceMetadata;
}

/** An event in a reply. Only the feed includes the stream, and only a worker the last field. */
export type Row = [
  version: number,
  name: Buffer,
  payload: Buffer | null,
  metadata: Buffer | null,
  id: Buffer | string,
  millis: number,
  partition: number,
  sequence: number,
  stream?: Buffer,
  formerName?: Buffer | null,
];

const COLUMNS = [
  "stream_version",
  "event_name",
  "payload",
  "metadata",
  "event_id",
  "timestamp",
  "partition_id",
  "partition_sequence",
];
export const SCAN_FIELDS = ["FIELDS", `${COLUMNS.length}`, ...COLUMNS];
export const FEED_FIELDS = ["FIELDS", `${COLUMNS.length + 1}`, ...COLUMNS, "stream_id"];
export const FIELDS_WITH_ERASED = [
  "FIELDS",
  `${COLUMNS.length + 2}`,
  ...COLUMNS,
  "stream_id",
  "erased",
];

export const ERASED_NAME = "$erased";

const NO_BYTES = Buffer.alloc(0);

/** Returns a UUIDv7. The server skips its older indexes when it checks that such an id is new. */
export function newEventId(): string {
  const millis = Math.max(0, Math.floor(Date.now())).toString(16).padStart(12, "0");
  return `${millis.slice(0, 8)}-${millis.slice(8)}-7${randomUUID().slice(15)}`;
}

/** Returns the arguments of an event, with an id that makes its retries idempotent. */
export function encodeEvent(event: NewEvent, defaults: EventDefaults = {}): Command {
  const { name, data, metadata = defaults.metadata, id, eventVersion = 1 } = event;
  if (name === undefined) throw new TypeError("an event must be an object with a name");
  checkCount("eventVersion", eventVersion);
  const words: Command = [String(name), "EVENT_ID", String(id ?? newEventId())];
  if (data !== undefined) words.push("PAYLOAD", encodeValue(data));
  // The caller may repeat an event with an id in another trace, and the server compares the bytes.
  const trace = id === undefined || id === null ? defaults.trace : undefined;
  const encoded = metadata === undefined ? undefined : encodeValue(metadata);
  const traced = trace ? withTrace(encoded ?? "{}", trace) : encoded;
  const versioned = eventVersion > 1 ? withEventVersion(traced ?? "{}", eventVersion) : traced;
  if (versioned !== undefined) words.push("METADATA", versioned);
  return words;
}

function encodeValue(value: unknown): string | Buffer {
  // Copies bytes, so that a retry sends the same event even if the caller reuses the array.
  return isUint8Array(value) ? Buffer.from(value) : stringify(value);
}

export function decodeEvents<E extends NewEvent>(
  rows: readonly Row[],
  parser: Parser,
  stream?: string,
): Event<E>[] {
  return rows.map((row) => new StoredEvent(row, parser, stream) as Envelope as Event<E>);
}

export function isErased([, name]: Row): boolean {
  return name.length === ERASED_NAME.length && String(name) === ERASED_NAME;
}

/** Returns the name that an erased event had, if the reply includes it. */
export function formerNameOf(event: Event): string | undefined {
  return event instanceof StoredEvent ? event[CACHE].formerName?.toString() : undefined;
}

/** Parses payloads before their first use, up to the first that is not JSON. */
export function parseAhead(events: readonly Event[]): void {
  try {
    for (const event of events) void event.data;
  } catch {
    // The error recurs if the application uses that payload.
  }
}

/** A private field would be unreachable through a Proxy. */
const CACHE = Symbol("cache");

/** `data` is an own property, so that `{ ...event }` includes it. */
const DATA_PROPERTY: PropertyDescriptor = {
  enumerable: true,
  get(this: StoredEvent): unknown {
    const cache = this[CACHE];
    return (cache.data ??= decodeValue(this.payload, cache.parser));
  },
};

class StoredEvent implements Envelope {
  id: string;
  stream: string;
  name: string;
  payload: Buffer;
  metadata: Buffer;
  time: Date;
  version: bigint;
  partition: number;
  sequence: bigint;

  declare readonly [CACHE]: {
    parser: Parser;
    formerName?: Buffer | null;
    data?: unknown;
    meta?: unknown;
  };

  constructor(row: Row, parser: Parser, scannedStream?: string) {
    const [version, name, payload, metadata, id, millis, partition, sequence, stream, formerName] =
      row;
    this.id = id.toString();
    this.stream = scannedStream ?? String(stream);
    this.name = name.toString();
    this.payload = copy(payload);
    this.metadata = copy(metadata);
    this.time = new Date(millis);
    this.version = BigInt(version);
    this.partition = partition;
    this.sequence = BigInt(sequence);
    Object.defineProperty(this, CACHE, { value: { parser, formerName }, writable: true });
    Object.defineProperty(this, "data", DATA_PROPERTY);
  }

  get meta(): unknown {
    const cache = this[CACHE];
    return (cache.meta ??= decodeValue(this.metadata, cache.parser));
  }

  set meta(value: unknown) {
    this[CACHE].meta = value;
  }

  get eventVersion(): number {
    return eventVersionOf(this.metadata);
  }

  get [STORE_PROPERTIES](): true {
    return true;
  }

  toJSON(): object {
    return {
      id: this.id,
      stream: this.stream,
      version: Number(this.version),
      name: this.name,
      ...embed(this.payload, "data", "payload"),
      ...embed(this.metadata, "meta", "metadata"),
      time: this.time,
      partition: this.partition,
      sequence: Number(this.sequence),
    };
  }
}

function decodeValue(bytes: Buffer, parser: Parser): unknown {
  return bytes.length > 0 ? parser(bytes.toString()) : undefined;
}

/** An application can modify an event's bytes, and a further attempt decodes the same row. */
function copy(bytes: Buffer | null): Buffer {
  return bytes?.length ? Buffer.from(bytes) : NO_BYTES;
}

/** Returns bytes as a property: parsed, with large integers as strings, or else in Base64. */
function embed(bytes: Buffer, jsonKey: string, base64Key: string): object {
  if (bytes.length === 0) return {};
  try {
    if (isUtf8(bytes)) return { [jsonKey]: parse(bytes.toString(), String) };
  } catch {
    // The text is not JSON.
  }
  return { [base64Key]: bytes.toString("base64") };
}
