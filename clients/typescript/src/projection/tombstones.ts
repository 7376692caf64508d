import type { Call } from "../call.js";
import { hasCode } from "../errors.js";
import { type Row, SCAN_FIELDS } from "../events.js";
import { field } from "../protocol.js";
import { TOMBSTONE_STREAM } from "./selection.js";

const PAGE_SIZE = 1000;
const PARTITION_SHIFT = 46n;

/** A tombstone with the fields of its payload. All ranges are inclusive. */
export type Tombstone = {
  sequence: number;
  time: number;
  /** The latest time of the expired events. */
  latest_time?: number;
  first_sequence: number;
  last_sequence: number;
  snapshots_end?: number;
} & (
  | { name: "StreamErased" }
  | { name: "StreamTrimmed"; stream: string; first_version: number; last_version: number }
  | {
      name: "PrefixExpired";
      prefix: string;
      except?: string[];
      /** The sequence after the last expired event that is neither a snapshot nor a receipt. */
      events_end?: number;
    }
);

/** Yields a partition's tombstones, from the newest back to the sequence `start`. */
export async function* scanTombstones(
  call: Call,
  partition: number,
  start: number,
): AsyncGenerator<Tombstone> {
  let newest = "+";
  // Usually, no tombstone is new.
  for (let count = 1; ; count = PAGE_SIZE) {
    const rows = await readRows(call, scanCommand(partition, newest, count));
    for (const [, name, payload, , , time, , sequence] of rows) {
      if (sequence < start) return;
      yield { ...JSON.parse(String(payload)), name: String(name), time, sequence };
    }
    const oldestVersion = rows.at(-1)?.[0] ?? 0;
    if (oldestVersion === 0) return;
    newest = `${oldestVersion - 1}`;
  }
}

/** Returns false if the feed omits the tombstones, for lack of a permission. */
export async function mayReadTombstones(call: Call): Promise<boolean> {
  try {
    await call.read([scanCommand(0, "+", 1)]);
    return true;
  } catch (error) {
    if (!hasCode(error, "NOPERM")) throw error;
    return !error.message.includes(TOMBSTONE_STREAM); // the user may lack only the command
  }
}

function scanCommand(partition: number, newest: string, count: number): string[] {
  const options = ["COUNT", `${count}`, "PARTITION_KEY", partitionKeyOf(partition)];
  return ["ESCAN", TOMBSTONE_STREAM, newest, "-", ...options, ...SCAN_FIELDS];
}

/** Returns no rows to a user without the permission, which the error for an unexplained gap names. */
async function readRows(call: Call, command: string[]): Promise<Row[]> {
  try {
    const [page] = await call.read([command]);
    return field(page, "events") as Row[];
  } catch (error) {
    if (hasCode(error, "NOPERM")) return [];
    throw error;
  }
}

function partitionKeyOf(partition: number): string {
  const low = ((1n << 63n) | (BigInt(partition) << PARTITION_SHIFT)).toString(16);
  return `65726173-6564-8000-${low.slice(0, 4)}-${low.slice(4)}`;
}
