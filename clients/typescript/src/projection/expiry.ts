import type { Call } from "../call.js";
import type { Page } from "../feed.js";
import { positionsOf } from "./token.js";
import { scanTombstones, type Tombstone } from "./tombstones.js";

/** The number of ranges that a partition keeps apart. The farther ones are merged. */
const MAX_RANGES = 1000;
/** System streams and receipts, whose expiry is never a gap. */
const BOOKKEEPING = /^(\$|request:)/;

/** A consumer misses events of `streams` if it skips a sequence of this inclusive range. */
interface Expiry {
  first: number;
  last: number;
  streams: string;
}

/** What the tombstones of one partition say about the sequences from `position` on. */
interface Evidence {
  position: number;
  /** The sequence from which on tombstones are not yet read. */
  unread: number;
  /** The last sequence at which an event of any stream has expired. */
  lastExpired: number;
  ranges: Expiry[];
}

/**
 * Decides whether a page with the flag `expired` lacks events of a consumer. The server omits
 * expired and filtered events alike, so the page's gaps are compared with the tombstones. A
 * tombstone has no event names, so only the stream prefix decides whether it matters.
 */
export class ExpiryDetector {
  private readonly partitions = new Map<number, Evidence>();
  private readonly prefixes: readonly string[];

  /** Events before the time `start` do not matter. */
  constructor(
    prefixes: readonly string[] = [],
    private readonly start?: Date,
  ) {
    this.prefixes = prefixes.length > 0 ? prefixes : [""];
  }

  /** Describes the events that the page after a token lacks, if they can matter, and a remedy. */
  async describeLoss(call: Call, token: string, page: Page): Promise<string | undefined> {
    const starts = positionsOf(token).map(Number);
    let isExplained = false;
    for (const [partition, end] of positionsOf(page.token).map(Number).entries()) {
      const start = starts[partition] ?? 0;
      const events = page.events.filter((event) => event.partition === partition);
      const isSkipped = (first: number, last: number) =>
        events.filter(({ sequence }) => first <= sequence && sequence <= last).length <=
        last - first;
      if (!isSkipped(start, end - 1)) continue;

      const { ranges, lastExpired } = await this.refresh(call, partition, start);
      const missed = ranges.find(({ first, last }) =>
        isSkipped(Math.max(first, start), Math.min(last, end - 1)),
      );
      if (missed) {
        return `may need expired events of ${missed.streams}: exclude these streams with the filter's prefixes`;
      }
      isExplained ||= lastExpired >= start;
    }
    if (isExplained) return undefined;
    return "may need events that are missing without a tombstone, and were perhaps lost: give the user permission to read the stream $erased";
  }

  private async refresh(call: Call, partition: number, position: number): Promise<Evidence> {
    // The position moves back if the database is restored.
    const earlier = this.partitions.get(partition);
    const known = earlier && earlier.position <= position ? earlier : undefined;
    const evidence: Evidence = {
      position,
      unread: Math.max(position, known?.unread ?? 0),
      lastExpired: known?.lastExpired ?? -1,
      ranges: known?.ranges.filter(({ last }) => last >= position) ?? [],
    };
    for await (const tombstone of scanTombstones(call, partition, evidence.unread)) {
      evidence.unread = Math.max(evidence.unread, tombstone.sequence + 1);
      if (tombstone.name === "StreamErased") continue;
      const lastSnapshot = (tombstone.snapshots_end ?? 0) - 1;
      evidence.lastExpired = Math.max(evidence.lastExpired, tombstone.last_sequence, lastSnapshot);
      const expiry = this.expiryOf(tombstone);
      if (expiry && expiry.last >= position) addRange(evidence.ranges, expiry);
    }
    this.partitions.set(partition, evidence);
    return evidence;
  }

  private expiryOf(tombstone: Tombstone): Expiry | undefined {
    const { first_sequence: first, last_sequence: last } = tombstone;
    if (this.start && (tombstone.latest_time ?? tombstone.time) < this.start.getTime()) {
      return undefined;
    }
    if (tombstone.name === "StreamTrimmed") {
      const { stream, first_version, last_version } = tombstone;
      const isSelected = this.prefixes.some((prefix) => stream.startsWith(prefix));
      const canBeGap = !stream.endsWith("~") && !BOOKKEEPING.test(stream);
      if (isSelected && canBeGap && first_version <= last_version) {
        // Other streams have events between the first and the last.
        return { first: last, last, streams: `the stream ${stream}` };
      }
    } else if (tombstone.name === "PrefixExpired") {
      const { prefix, except = [] } = tombstone;
      if (this.prefixes.some((selected) => overlaps(selected, prefix, except))) {
        return { first, last, streams: `the streams ${prefix}*` };
      }
    }
    return undefined;
  }
}

function overlaps(selected: string, expired: string, exceptions: readonly string[]): boolean {
  return (
    !BOOKKEEPING.test(selected) &&
    !BOOKKEEPING.test(expired) &&
    (selected.startsWith(expired) || expired.startsWith(selected)) &&
    !exceptions.some(
      (pattern) => pattern.endsWith("*") && selected.startsWith(pattern.slice(0, -1)),
    )
  );
}

function addRange(ranges: Expiry[], expiry: Expiry): void {
  if (ranges.push(expiry) < 2 * MAX_RANGES) return;
  const farthest = ranges.sort((a, b) => a.first - b.first).splice(MAX_RANGES);
  ranges.push({ ...farthest[0], last: Math.max(...farthest.map(({ last }) => last)) });
}
