// Searches of the feed's history, before a filter changes or a read model is rebuilt.
import { Call } from "../call.js";
import { hasCode, RetryTimeoutError } from "../errors.js";
import { type Event, FIELDS_WITH_ERASED, formerNameOf, type NewEvent } from "../events.js";
import type { Page, Poller } from "../feed.js";
import { pollWithoutGaps } from "../gaps.js";
import type { Command } from "../protocol.js";
import { sleep } from "../signals.js";
import { cannotReceiveDeletions, missed } from "./messages.js";
import {
  additionsOf,
  filterOf,
  isApplicationEvent,
  isApplicationStream,
  type Selection,
  selectsStream,
  TOMBSTONE_STREAM,
} from "./selection.js";
import { isAtStart, positionsOf, startOf } from "./token.js";

const PAUSE_MS = 50;
/** The partition key of the tombstones in partition 0. */
const TOMBSTONE_KEY = "65726173-6564-8000-8000-000000000000";

/** A read model that must not skip events, unless `allowExpired`. */
export interface Reader {
  poller: Poller<NewEvent>;
  name: string;
  allowExpired?: boolean | Date;
}

/** Returns the page after a stored token, or undefined once the signal has aborted. */
export function pollReadModel(
  { poller, name, allowExpired }: Reader,
  { names, hasOnDeletion }: Selection,
  token: string,
  words: Command,
  signal: AbortSignal,
): Promise<Page | undefined> {
  const consumer = `the read model ${name}`;
  const scope = hasOnDeletion ? "STREAMS" : "HISTORY";
  const after = isAtStart(token) ? startOf(0n, token) : token;
  const isErasedEvent = (event: Event) =>
    names.includes(formerNameOf(event) ?? "") && isApplicationStream(event.stream);
  const policy = { consumer, allowExpired, scope, isErasedEvent } as const;
  return pollWithoutGaps(poller, policy, after, words, signal);
}

/** Without prefixes, the feed silently omits the tombstones for a user who may not read them. */
export async function checkReceivesDeletions(
  { poller, name }: Reader,
  { prefixes, hasOnDeletion }: Selection,
  stop: AbortSignal,
): Promise<void> {
  if (!hasOnDeletion || prefixes.length > 0) return;
  const call = new Call(poller.channel, stop);
  try {
    const options = ["COUNT", "1", "PARTITION_KEY", TOMBSTONE_KEY];
    await call.read([["ESCAN", TOMBSTONE_STREAM, "+", "-", ...options]]);
  } catch (error) {
    if (error instanceof RetryTimeoutError) return;
    if (!hasCode(error, "NOPERM")) throw error;
    // The user may lack only the command.
    if (error.message.includes(TOMBSTONE_STREAM)) throw cannotReceiveDeletions(name);
  } finally {
    call.end();
  }
}

/** Reads the feed from the first event, without waiting for new events. */
export class Scan {
  /** The position after the last page. */
  token = "";

  constructor(
    private readonly reader: Reader,
    readonly selection: Selection,
    private readonly words: Command,
  ) {}

  /**
   * Returns a page that advances or reaches the end, and waits while there is none, as during an
   * election. Returns undefined once the signal has aborted.
   */
  async next(signal: AbortSignal): Promise<Page | undefined> {
    for (;;) {
      const page = await pollReadModel(this.reader, this.selection, this.token, this.words, signal);
      if (!page) return undefined;
      if (page.caughtUp || page.token !== this.token) {
        this.token = page.token;
        return page;
      }
      await sleep(PAUSE_MS, signal);
    }
  }
}

/**
 * Looks for events that a new filter adds, and that the checkpoint has passed. Instances with the
 * previous filter advance the checkpoint meanwhile. The search therefore continues to the end of
 * the feed, and its result is compared with the checkpoint under the row's lock.
 */
export class MissedEventSearch {
  private readonly scans: Scan[];
  /** The first added event of each partition. */
  private readonly firstEvents = new Map<number, Event>();

  constructor(
    private readonly reader: Reader,
    readonly previous: Selection,
    next: Selection,
  ) {
    this.scans = additionsOf(previous, next).map((added) => {
      const filter = filterOf({ ...added, hasOnDeletion: false });
      return new Scan(reader, added, [...filter, ...FIELDS_WITH_ERASED]);
    });
  }

  /** Continues until the feed ends, the token has missed an event, or the signal aborts. */
  async run(token: string, signal: AbortSignal): Promise<void> {
    for (const scan of this.scans) {
      while (!this.findMissed(token)) {
        const page = await scan.next(signal);
        if (!page) return;
        const added = page.events.filter((event) => !this.wasSelected(event));
        for (const event of added) this.note(event, scan.selection);
        if (page.caughtUp) break;
      }
    }
  }

  /** Throws if a token has passed an added event. Returns false if the search must continue. */
  verify(token: string): boolean {
    const event = this.findMissed(token);
    if (event) throw missed(this.reader.name, event);
    return this.scans.every((scan) => {
      const searched = positionsOf(scan.token);
      return positionsOf(token).every((position, i) => position <= (searched[i] ?? 0n));
    });
  }

  private wasSelected({ name, stream }: Event): boolean {
    return this.previous.names.includes(name) && selectsStream(this.previous, stream);
  }

  private note(event: Event, selection: Selection): void {
    const first = this.firstEvents.get(event.partition);
    if (first && first.sequence < event.sequence) return;
    if (isApplicationEvent(event, selection)) this.firstEvents.set(event.partition, event);
  }

  private findMissed(token: string): Event | undefined {
    const positions = positionsOf(token);
    return [...this.firstEvents.values()].find(
      ({ partition, sequence }) => sequence < positions[partition],
    );
  }
}
