import { checkCount } from "./arguments.js";
import type { Call } from "./call.js";
import { ErasedEventError, TrimmedError } from "./errors.js";
import { ERASED_NAME, isErased, type Row, SCAN_FIELDS } from "./events.js";
import { type Command, EMPTY, field, versionOf } from "./protocol.js";

const PAGE_SIZE = 1000;

/** Selects a part of a stream. The events are always in ascending order. */
export interface Range {
  /** Only the events after this version, such as the version of a snapshot. */
  after?: bigint;
  /** Only this many of the newest events. */
  last?: number;
}

export interface TrimOptions {
  /** Uses the remaining events of a trimmed stream, instead of throwing `TrimmedError`. */
  allowTrimmed?: boolean;
}

export interface ErasureOptions {
  /** Receives erased events, named `$erased`, instead of throwing `ErasedEventError`. */
  allowErased?: boolean;
}

/** The state of a stream on which a write depends. */
export interface StreamState {
  readonly version: bigint;
  /** Whether the stream had events. A deletion changes this, but not the version. */
  readonly exists: boolean;
  /** Absent if the state does not come from a scan. */
  readonly partitionKey?: string;
}

/** A range of a stream, up to the version that the partition's leader has reported. */
export interface History extends StreamState {
  readonly rows: readonly Row[];
  /** Whether events of the range have expired. Without `after`, it begins after any deletion. */
  readonly omitsEvents: boolean;
  /** Also false if a deletion or a restore has removed the version `after`. */
  readonly isComplete: boolean;
}

/** The reply to a consistent scan. */
export interface Scan {
  /** The last version of the stream. */
  version: bigint;
  /** The first version since the stream was last deleted. */
  begins: bigint;
  /** The version of the oldest remaining event, or EMPTY. */
  oldest: bigint;
  rows: Row[];
  hasMore: boolean;
  partitionKey: string;
}

/** Reads a range. Given an earlier history of that range, fetches only the later events. */
export async function readHistory(
  call: Call,
  stream: string,
  range: Range,
  earlier?: History,
): Promise<History> {
  const { last } = range;
  checkCount("last", last);
  const after = max(BigInt(range.after ?? EMPTY), EMPTY);
  const rows = earlier ? [...earlier.rows] : [];
  const overlap = rows.pop();
  let scan = overlap
    ? await scanAfter(call, stream, BigInt(overlap[0]) - 1n)
    : await scanFirst(call, stream, after, last);
  // The newest known event reveals an erasure, a deletion or a restore.
  if (overlap && !isSameEvent(overlap, scan.rows.at(0))) return readHistory(call, stream, range);

  // Later versions are ignored, since a read may never reach the end of a busy stream.
  const version = scan.version;
  const skipped = last === undefined ? after : max(after, version - BigInt(last));
  for (;;) {
    rows.push(...scan.rows);
    const position = max(skipped, newest(rows));
    const exists = scan.oldest !== EMPTY && scan.oldest <= version;
    if (scan.version >= version && (position >= version || !exists)) {
      const remaining = exists ? between(rows, max(skipped + 1n, scan.oldest), version) : [];
      const expectedCount = version - (after === EMPTY ? max(skipped, scan.begins - 1n) : skipped);
      const omitsEvents = remaining.length < expectedCount;
      const isForeignVersion = after !== EMPTY && (after < scan.begins || after > version);
      const isComplete = !omitsEvents && !isForeignVersion;
      const { partitionKey } = scan;
      return { version, exists, partitionKey, rows: remaining, omitsEvents, isComplete };
    }
    if (!scan.hasMore) await call.awaitReplica();
    scan = await scanAfter(call, stream, position);
  }
}

/** Throws if a range of a stream lacks events, unless the application allows that. */
export function checkComplete(
  stream: string,
  { isComplete }: { isComplete: boolean },
  { allowTrimmed }: TrimOptions,
): void {
  if (isComplete || allowTrimmed) return;
  throw new TrimmedError(
    `TRIMMED ${stream} lacks events: pass allowTrimmed: true to continue without them`,
  );
}

/** Throws at an erased event, unless the application allows that. */
export function checkNotErased(
  stream: string,
  rows: readonly Row[],
  { allowErased }: ErasureOptions,
): void {
  const erased = allowErased ? undefined : rows.find(isErased);
  if (!erased) return;
  throw new ErasedEventError(
    `ERASEDEVENT version ${erased[0]} of ${stream} was erased: pass allowErased: true to receive ` +
      `it as ${ERASED_NAME}`,
  );
}

/** Returns the current versions of streams, in one round trip. */
export async function readVersions(call: Call, streams: readonly string[]): Promise<bigint[]> {
  const commands = streams.map((stream) => ["ESVER", stream]);
  const replies = await call.read(commands, { stream: streams[0] });
  return replies.map(versionOf);
}

function scanFirst(call: Call, stream: string, after: bigint, last?: number): Promise<Scan> {
  return last === undefined ? scanAfter(call, stream, after) : scanLast(call, stream, last);
}

export function scanAfter(call: Call, stream: string, version: bigint): Promise<Scan> {
  return scanPage(call, stream, `${version + 1n}`, "+", PAGE_SIZE);
}

/** Returns the newest events, or no events if the page does not reach back far enough. */
async function scanLast(call: Call, stream: string, count: number): Promise<Scan> {
  const scan = await scanPage(call, stream, "+", "-", Math.min(count, PAGE_SIZE));
  const rows = scan.rows.reverse();
  const firstWanted = scan.version - BigInt(count) + 1n;
  const reachesBack = !scan.hasMore || rows.some(([version]) => version <= firstWanted);
  return { ...scan, rows: reachesBack ? rows : [] };
}

export async function scanPage(
  call: Call,
  stream: string,
  start: string,
  end: string,
  count: number,
): Promise<Scan> {
  const command = scanCommand(stream, start, end, count);
  const [page] = await call.read([[...command, "CONSISTENT"]], { stream });
  return {
    version: versionOf(field(page, "last_version")),
    begins: versionOf(field(page, "begins")),
    oldest: versionOf(field(page, "first_version")),
    rows: field(page, "events") as Row[],
    hasMore: Boolean(field(page, "has_more")),
    partitionKey: String(field(page, "partition_key")),
  };
}

export function scanCommand(stream: string, start: string, end: string, count: number): Command {
  return ["ESCAN", stream, start, end, "COUNT", `${count}`, ...SCAN_FIELDS];
}

function isSameEvent([, name, , , id]: Row, other: Row | undefined): boolean {
  if (!other) return false;
  const [, otherName, , , otherId] = other;
  return String(id) === String(otherId) && String(name) === String(otherName);
}

export function between(rows: readonly Row[], first: bigint, last: bigint): Row[] {
  const [low, high] = [Number(first), Number(last)];
  return rows.filter(([version]) => low <= version && version <= high);
}

export function newest(rows: readonly Row[]): bigint {
  return versionOf(rows.at(-1)?.[0] ?? null);
}

function max(a: bigint, b: bigint): bigint {
  return a > b ? a : b;
}
