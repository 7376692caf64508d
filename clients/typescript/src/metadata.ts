// The entries of an event's metadata that the clients of all languages share.
import { isUtf8 } from "node:buffer";
import { inspect } from "node:util";
import { parse, parseObject, stringify } from "./json.js";

const EVENT_VERSION = "event_version";

/** The entries that tracing adds to an event's metadata. */
export type TraceMetadata = Partial<
  Record<"traceparent" | "tracestate" | "correlation_id" | "causation_id", string>
>;

/** Adds the entries that a JSON object lacks. Bytes and other values stay unchanged. */
export function withTrace(metadata: string | Buffer, trace: TraceMetadata): string | Buffer {
  if (typeof metadata !== "string" || !metadata.startsWith("{")) return metadata;
  const own = JSON.parse(metadata) as object;
  // A tracestate belongs to its traceparent.
  const entries = Object.hasOwn(own, "traceparent") ? { ...trace, tracestate: undefined } : trace;
  const missing = Object.entries(entries).filter(([key]) => !Object.hasOwn(own, key));
  return withEntries(metadata, Object.fromEntries(missing));
}

/** States the version of a payload. Throws unless the metadata is a JSON object. */
export function withEventVersion(metadata: string | Buffer, version: number): string {
  const own = objectOf(metadata);
  if (!own) {
    throw new TypeError("an event with an eventVersion above 1 needs a JSON object as metadata");
  }
  const json = metadata.toString();
  const entry = { [EVENT_VERSION]: `${version}` };
  if (own[EVENT_VERSION] === entry[EVENT_VERSION]) return json;
  return EVENT_VERSION in own ? stringify({ ...own, ...entry }) : withEntries(json.trim(), entry);
}

/** Returns the version of a payload. Throws if the metadata states an unreadable version. */
export function eventVersionOf(metadata: Buffer): number {
  const { [EVENT_VERSION]: stated = 1 } = parseObject(metadata);
  if (["string", "number"].includes(typeof stated) && /^\d{1,15}$/.test(String(stated))) {
    return Number(stated);
  }
  throw new TypeError(`${EVENT_VERSION} must be a whole number, but is ${inspect(stated)}`);
}

/** Keeps the text of a JSON object, and thus its numbers. */
function withEntries(json: string, entries: object): string {
  const members = [json, JSON.stringify(entries)].map((object) => object.slice(1, -1).trim());
  return `{${members.filter(Boolean).join(",")}}`;
}

function objectOf(metadata: string | Buffer): Record<string, unknown> | undefined {
  if (typeof metadata !== "string" && !isUtf8(metadata)) return undefined;
  const json = metadata.toString();
  try {
    return json.trimStart().startsWith("{") ? (parse(json) as Record<string, unknown>) : undefined;
  } catch {
    return undefined;
  }
}
