import { isDeepStrictEqual } from "node:util";
import { checkKeys } from "../arguments.js";
import { SierraError } from "../errors.js";
import { ERASED_NAME, type Event } from "../events.js";
import { type FeedOptions, filterArguments } from "../feed.js";
import type { Command } from "../protocol.js";
import { isReceipt } from "../receipt.js";

export const TOMBSTONE_STREAM = "$erased";

const SYSTEM_STREAM = /^\$((erased|users|retention)$|(group|processor|pending)-)/;
const DEADLINE_PREFIX = "$deadline-";
const DEADLINE_RECORDS = ["DeadlineSet", "DeadlineCancelled"];
const DELETIONS = ["StreamErased", "StreamTrimmed"];

/** Selects the events of a read model. An event must match one prefix and one name. */
export interface Filter extends Pick<FeedOptions, "prefixes" | "filterVersion"> {
  /** The names of all events that the handler applies. */
  names: readonly string[];
}

/** A filter in its stored form. The lists are sorted, and no prefixes select all streams. */
export interface Selection {
  names: string[];
  prefixes: string[];
  version: bigint;
  hasOnDeletion: boolean;
}

/** The tombstone of an erasure or a trim. The range of versions is inclusive. */
export type Deletion = Exclude<Event<DeletionContents>, { name: "$erased" }>;

type DeletionContents = {
  name: "StreamErased" | "StreamTrimmed";
  data: { stream: string; first_version: number; last_version: number; all?: boolean };
};

/** Checks the filter of a method. */
export function selectionOf(
  method: string,
  filter: Partial<Filter> = {},
  hasOnDeletion = false,
): Selection {
  checkKeys("the filter", filter, ["prefixes", "names", "filterVersion"]);
  const { prefixes = [], filterVersion } = filter;
  const given = Array.isArray(filter.names) ? filter.names : [];
  const names = sortedSet(given).filter((name) => name !== ERASED_NAME);
  if (names.length === 0) {
    throw new TypeError(
      `${method} needs the names of its events: pass filter: { names: [...] }, and raise ` +
        "filterVersion if the read model exists",
    );
  }
  if (!Array.isArray(prefixes)) throw new TypeError("prefixes must be an array");
  const version = String(filterVersion || 0);
  if (!/^\d+$/.test(version)) {
    throw new SierraError(`INVALIDARG filterVersion must be a whole number, but is ${version}`);
  }
  return { names, prefixes: sortedSet(prefixes), version: BigInt(version), hasOnDeletion };
}

export function sortedSet(items: readonly unknown[]): string[] {
  return [...new Set(items.map(String))].sort();
}

/** Adds the erased events and the tombstones. The server accepts ERASURES only with a prefix. */
function feedOptionsOf({ names, prefixes, hasOnDeletion }: Selection): FeedOptions {
  const erasures = hasOnDeletion && prefixes.length > 0;
  const deletions = hasOnDeletion && !erasures ? DELETIONS : [];
  const selected = names.length > 0 ? sortedSet([...names, ERASED_NAME, ...deletions]) : [];
  return { prefixes, names: selected, erasures };
}

/** Returns the arguments of a poll that select the events. */
export function filterOf(selection: Selection): Command {
  const { version } = selection;
  const words = filterArguments(feedOptionsOf(selection));
  return version > 0n ? [...words, "FILTERVERSION", `${version}`] : words;
}

export function isSameSelection(a: Selection | undefined, b: Selection | undefined): boolean {
  const [first, second] = [a, b].map(
    (each) => each && [each.names, each.prefixes, each.version, each.hasOnDeletion],
  );
  return isDeepStrictEqual(first, second);
}

/** Returns whether a selection includes the streams that begin with a text. */
export function selectsStream({ prefixes }: Selection, stream: string): boolean {
  return prefixes.length === 0 || prefixes.some((prefix) => stream.startsWith(prefix));
}

/** Returns selections that together include all events that only `next` selects. */
export function additionsOf(previous: Selection, next: Selection): Selection[] {
  const isKept = (name: string) => previous.names.includes(name);
  const addedNames = next.names.filter((name) => !isKept(name));
  const additions = [{ ...next, names: addedNames }];
  const addedPrefixes = next.prefixes.filter((prefix) => !selectsStream(previous, prefix));
  const addsAllStreams = selectsStream(next, "") && !selectsStream(previous, "");
  if (addedPrefixes.length > 0 || addsAllStreams) {
    additions.push({ ...next, names: next.names.filter(isKept), prefixes: addedPrefixes });
  }
  return additions.filter(({ names }) => names.length > 0);
}

/** Returns false for snapshots, and for the streams whose id alone shows a system stream. */
export function isApplicationStream(stream: string): boolean {
  return !stream.endsWith("~") && !SYSTEM_STREAM.test(stream);
}

export function isApplicationEvent(event: Event, { names }: Selection): boolean {
  const { stream, name } = event;
  if (name === ERASED_NAME || !isApplicationStream(stream) || isReceipt(event)) return false;
  // `feedOptionsOf` also selects an application's events with the name of a tombstone.
  if (DELETIONS.includes(name)) return names.includes(name);
  return !(stream.startsWith(DEADLINE_PREFIX) && DEADLINE_RECORDS.includes(name));
}

/** Returns whether an event is the tombstone of an application's stream. */
export function isDeletion(event: Event): event is Deletion {
  if (event.stream !== TOMBSTONE_STREAM || !DELETIONS.includes(event.name)) return false;
  const { stream } = JSON.parse(event.payload.toString()) as Deletion["data"];
  return isApplicationStream(stream) && !stream.startsWith(DEADLINE_PREFIX);
}
