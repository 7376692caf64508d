import type { Event } from "../events.js";
import type { FeedOptions } from "../feed.js";
import { isReceipt } from "../receipt.js";

export const TOMBSTONE_STREAM = "$erased";

const SYSTEM_STREAM = /^\$((erased|users|retention)$|(group|processor|pending)-)/;
const DEADLINE_PREFIX = "$deadline-";
const DEADLINE_RECORDS = ["DeadlineSet", "DeadlineCancelled"];
const DELETIONS = ["StreamErased", "StreamTrimmed"];

/** Selects the events of a read model. An event must match one prefix and one name. */
export type Filter = Pick<FeedOptions, "prefixes" | "names" | "filterVersion">;

/** The tombstone of an erasure or a trim. The range of versions is inclusive. */
export type Deletion = Exclude<Event<DeletionContents>, { name: "$erased" }>;

type DeletionContents = {
  name: "StreamErased" | "StreamTrimmed";
  data: { stream: string; first_version: number; last_version: number; all?: boolean };
};

/** Adds the tombstones to a filter. The server accepts ERASURES only with a prefix. */
export function withDeletions(filter: Filter): FeedOptions {
  if (filter.prefixes?.length) return { ...filter, erasures: true };
  return filter.names?.length ? { ...filter, names: [...filter.names, ...DELETIONS] } : filter;
}

/** Returns false for snapshots, and for the streams whose id alone shows a system stream. */
export function isApplicationStream(stream: string): boolean {
  return !stream.endsWith("~") && !SYSTEM_STREAM.test(stream);
}

export function isApplicationEvent(event: Event, { names }: Filter): boolean {
  const { stream, name } = event;
  if (name === "$erased" || !isApplicationStream(stream) || isReceipt(event)) return false;
  // `withDeletions` also selects an application's events with the name of a tombstone.
  if (names?.length && DELETIONS.includes(name)) return names.includes(name);
  return !(stream.startsWith(DEADLINE_PREFIX) && DEADLINE_RECORDS.includes(name));
}

/** Returns whether an event is the tombstone of an application's stream. */
export function isDeletion(event: Event): event is Deletion {
  if (event.stream !== TOMBSTONE_STREAM || !DELETIONS.includes(event.name)) return false;
  const { stream } = JSON.parse(event.payload.toString()) as Deletion["data"];
  return isApplicationStream(stream) && !stream.startsWith(DEADLINE_PREFIX);
}
