// Searches of the feed's history, before a filter changes or a read model is rebuilt.
import { Call } from "../call.js";
import { CompleteFeed } from "../complete-feed.js";
import { RetryTimeoutError } from "../errors.js";
import { type Event, formerNameOf, type NewEvent, FIELDS_WITH_ERASED } from "../events.js";
import type { Page, Poller } from "../feed.js";
import type { Command } from "../protocol.js";
import { sleep } from "../signals.js";
import { cannotReceiveDeletions, erased, missed } from "./messages.js";
import {
  additionsOf,
  filterOf,
  isApplicationEvent,
  isErasedEvent,
  type Selection,
  selectsStream,
} from "./selection.js";
import { positionsOf } from "./token.js";
import { mayReadTombstones } from "./tombstones.js";

const PAUSE_MS = 50;

/** A read model that must not skip events, unless `allowExpired`. */
export interface Reader {
  poller: Poller<NewEvent>;
  name: string;
  allowExpired?: boolean;
}

export function feedOf(reader: Reader, { prefixes }: Selection): CompleteFeed {
  const { poller, name, allowExpired } = reader;
  return new CompleteFeed(poller, `the read model ${name}`, { prefixes, allowExpired });
}

/** Throws at an erased event that a read model needs. Without names, it needs every event. */
export function checkNotErased(
  { name, allowExpired }: Reader,
  { names, hasOnDeletion }: Selection,
  events: readonly Event[],
): void {
  if (allowExpired || hasOnDeletion) return;
  const event = events.find((each) => isErasedEvent(each, names.length > 0 ? names : undefined));
  if (event) throw erased(name, event);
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
    if (!(await mayReadTombstones(call))) throw cannotReceiveDeletions(name);
  } catch (error) {
    if (!(error instanceof RetryTimeoutError)) throw error;
  } finally {
    call.end();
  }
}

/** Reads the feed from the first event, without waiting for new events. */
export class Scan {
  /** The position after the last page. */
  token = "";

  private readonly feed: CompleteFeed;
  private readonly words: Command;

  /** Reads the erased events of a selection's streams, and the events with the given names. */
  constructor(
    reader: Reader,
    readonly selection: Selection,
    names: string[],
  ) {
    const filter = filterOf({ ...selection, names, hasOnDeletion: false });
    this.feed = feedOf(reader, selection);
    this.words = [...filter, ...FIELDS_WITH_ERASED];
  }

  /**
   * Returns a page that advances or reaches the end, and waits while there is none, as during an
   * election. Returns undefined once the signal has aborted.
   */
  async next(signal: AbortSignal): Promise<Page | undefined> {
    for (;;) {
      const page = await this.feed.pollAfter(this.token, this.words, signal);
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
    this.scans = additionsOf(previous, next).map((added) => new Scan(reader, added, added.names));
  }

  /** Continues until the feed ends, the token has missed an event, or the signal aborts. */
  async run(token: string, signal: AbortSignal): Promise<void> {
    for (const scan of this.scans) {
      while (!this.findMissed(token)) {
        const page = await scan.next(signal);
        if (!page) return;
        const added = page.events.filter((event) => !this.wasSelected(event));
        checkNotErased(this.reader, scan.selection, added);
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

  private wasSelected(event: Event): boolean {
    const name = formerNameOf(event) ?? event.name;
    return this.previous.names.includes(name) && selectsStream(this.previous, event.stream);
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
