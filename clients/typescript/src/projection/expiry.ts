import type { Call } from "../call.js";
import type { Page } from "../feed.js";
import { positionsOf } from "./token.js";
import { scanTombstones, type Tombstone } from "./tombstones.js";

/** System streams and receipts, whose expiry is never a gap. */
const BOOKKEEPING = /^(\$|request:)/;

/** A consumer misses events of `streams` unless it receives each sequence of this range. */
interface Expiry {
  first: number;
  end: number;
  streams: string;
}

/** No tombstone before the sequence `unread` matters to a consumer that has reached `position`. */
interface Checked {
  position: number;
  unread: number;
  /** The highest sequence that these tombstones expire, in any stream. */
  lastExpired: number;
}

const UNCHECKED: Checked = { position: 0, unread: 0, lastExpired: -1 };

/**
 * Decides whether a page with the flag `expired` lacks events of a consumer. The server omits
 * expired and filtered events alike, so the consumer's position is compared with the tombstones. A
 * tombstone has no event names, so only the stream prefix decides whether it matters.
 *
 * An expired event beyond the page also counts, because the page may have skipped earlier events of
 * the same tombstone.
 */
export class ExpiryDetector {
  private readonly partitions = new Map<number, Checked>();
  private readonly prefixes: readonly string[];

  /** Events before the time `start` do not matter. */
  constructor(
    prefixes: readonly string[] = [],
    private readonly start?: Date,
  ) {
    this.prefixes = prefixes.length > 0 ? prefixes : [""];
  }

  /** Describes the events that are missing after a token, if they can matter, and a remedy. */
  async describeLoss(call: Call, token: string, page: Page): Promise<string | undefined> {
    const starts = positionsOf(token).map(Number);
    let isExplained = false;
    for (const [partition, end] of positionsOf(page.token).map(Number).entries()) {
      const start = starts[partition] ?? 0;
      const received = sequencesIn(page, partition);
      if (!lacksAny(received, start, end)) continue;

      let { unread, lastExpired } = this.checkedAt(partition, start);
      for await (const tombstone of scanTombstones(call, partition, Math.max(start, unread))) {
        const expiry = this.expiryOf(tombstone);
        if (expiry && lacksAny(received, Math.max(expiry.first, start), expiry.end)) {
          return `may need expired events of ${expiry.streams}: exclude these streams with the filter's prefixes`;
        }
        unread = Math.max(unread, tombstone.sequence + 1);
        lastExpired = Math.max(lastExpired, lastExpiredBy(tombstone));
      }
      this.partitions.set(partition, { position: end, unread, lastExpired });
      isExplained ||= lastExpired >= start;
    }
    if (isExplained) return undefined;
    return "may need events that are missing without a tombstone, and were perhaps lost: give the user permission to read the stream $erased";
  }

  /** The position moves back if a page is repeated, or the database is restored. */
  private checkedAt(partition: number, position: number): Checked {
    const checked = this.partitions.get(partition);
    return checked && checked.position <= position ? checked : UNCHECKED;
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
        return { first: last, end: last + 1, streams: `the stream ${stream}` };
      }
    } else if (tombstone.name === "PrefixExpired") {
      const { prefix, except = [], events_end = Infinity } = tombstone;
      if (this.prefixes.some((selected) => overlaps(selected, prefix, except))) {
        return { first, end: Math.min(last + 1, events_end), streams: `the streams ${prefix}*` };
      }
    }
    return undefined;
  }
}

function sequencesIn({ events }: Page, partition: number): number[] {
  const own = events.filter((event) => event.partition === partition);
  return own.map(({ sequence }) => Number(sequence));
}

function lacksAny(received: readonly number[], first: number, end: number): boolean {
  return received.filter((sequence) => first <= sequence && sequence < end).length < end - first;
}

function lastExpiredBy({ name, last_sequence, snapshots_end = 0 }: Tombstone): number {
  return name === "StreamErased" ? -1 : Math.max(last_sequence, snapshots_end - 1);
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
