import { isAsyncFunction } from "node:util/types";
import { checkHandler, checkKeys } from "../arguments.js";
import { Call } from "../call.js";
import { DivergedError, ExpiredError, hasCode, RetryTimeoutError, SierraError } from "../errors.js";
import type { Event, NewEvent } from "../events.js";
import { followArguments, type Page, type Poller } from "../feed.js";
import type { Command } from "../protocol.js";
import { abortAfter, sleep } from "../signals.js";
import { type Change, type Checkpoint, INCOMPLETE, RetryableError } from "./checkpoint.js";
import { checkpointOf, type Database } from "./database.js";
import { ExpiryDetector } from "./expiry.js";
import {
  type Deletion,
  type Filter,
  isApplicationEvent,
  isDeletion,
  withDeletions,
} from "./selection.js";

const FIRST_BACKOFF_MS = 10;
const MAX_BACKOFF_MS = 1000;
const WARNING_INTERVAL_MS = 10_000;
/** How long a stop waits for the current page, before the page is rolled back. */
const GRACE_MS = 10_000;
const HOW_TO_REBUILD = "Rebuild it under a new name, into new tables beside the old ones";

export interface ProjectOptions<E extends NewEvent, Db> {
  /** Applies an event through `db`, which is inside the page's transaction. */
  handler: (db: Db, event: Exclude<Event<E>, { name: "$erased" }>) => unknown;
  filter?: Filter;
  /** Receives the erasures and trims of the selected streams. Adding it changes the filter. */
  onDeletion?: (db: Db, tombstone: Deletion) => unknown;
  /** Skips expired events instead of throwing `ExpiredError`. */
  allowExpired?: boolean;
  /** Returns once the read model has reached the end of the feed. */
  untilCaughtUp?: boolean;
  /** Stops the projection, which then returns normally. */
  signal?: AbortSignal;
}

/**
 * Builds a read model. Every instance polls, and a page's transaction begins by replacing the old
 * token. Only one instance succeeds at that, and the others read the token again.
 */
export class Projection<E extends NewEvent> {
  private readonly cancel = new AbortController();
  private readonly checkpoint: Checkpoint;
  private readonly filter: Filter;
  private readonly pollArguments: Command;
  private readonly expiry: ExpiryDetector;
  private isCaughtUp = false;
  private warnedAt = -Infinity;

  constructor(
    private readonly poller: Poller<NewEvent>,
    private readonly name: string,
    db: Database,
    private readonly options: ProjectOptions<E, never>,
    private readonly stop: AbortSignal,
  ) {
    const { handler, onDeletion, filter = {} } = options;
    checkKeys("the options", options, [
      "handler",
      "filter",
      "onDeletion",
      "allowExpired",
      "untilCaughtUp",
      "signal",
    ]);
    checkKeys("the filter", filter, ["prefixes", "names", "filterVersion"]);
    checkHandler("handler", handler);
    if (onDeletion) checkHandler("onDeletion", onDeletion);
    this.checkpoint = checkpointOf(name, db, this.cancel.signal);
    if (!this.checkpoint.awaitsHandlers && [handler, onDeletion].some(isAsyncFunction)) {
      throw new TypeError("a handler for SQLite must be synchronous");
    }
    this.filter = filter;
    this.pollArguments = followArguments({
      ...(onDeletion ? withDeletions(filter) : filter),
      name,
    });
    this.expiry = new ExpiryDetector(filter.prefixes);
  }

  async run(): Promise<void> {
    const unsubscribe = abortAfter(this.stop, GRACE_MS, this.cancel);
    let token: string | undefined;
    let backoffMs = FIRST_BACKOFF_MS;
    try {
      while (!this.stop.aborted && !(this.isCaughtUp && this.options.untilCaughtUp)) {
        try {
          token ??= await this.checkpoint.read();
          if (token === undefined) await this.checkpoint.create();
          else token = await this.applyPageAfter(token);
          backoffMs = FIRST_BACKOFF_MS;
        } catch (error) {
          if (!(error instanceof RetryableError)) throw error;
          token = undefined;
          this.warn(error);
          await sleep(Math.random() * backoffMs, this.stop);
          backoffMs = Math.min(2 * backoffMs, MAX_BACKOFF_MS);
        }
      }
    } finally {
      unsubscribe();
      this.poller.disconnect();
    }
  }

  /** Returns the stored token, or undefined if it must be read again. */
  private async applyPageAfter(token: string): Promise<string | undefined> {
    if (token === INCOMPLETE) {
      throw new SierraError(
        `PROJECTION the read model ${this.name} is incomplete, because a handler has committed. ${HOW_TO_REBUILD}`,
      );
    }
    const page = await this.fetch(token);
    if (!page) return undefined;
    const isStored =
      page.token === token
        ? (await this.checkpoint.read()) === token // the database may have been restored
        : await this.checkpoint.advance(token, page.token, this.changesOf(page));
    this.isCaughtUp = isStored && page.caughtUp;
    return isStored ? page.token : undefined;
  }

  private async fetch(token: string): Promise<Page | undefined> {
    try {
      const page = await this.poller.pollAfter(token, this.pollArguments, this.stop);
      if (page?.expired && !this.options.allowExpired) await this.checkExpiry(token, page);
      return page;
    } catch (error) {
      if (error instanceof RetryTimeoutError) return undefined; // the projection has stopped
      // For example, another instance has applied the events before they expired.
      if ((await this.checkpoint.read()) !== token) return undefined;
      throw this.withRemedy(error);
    }
  }

  private async checkExpiry(token: string, page: Page): Promise<void> {
    const source = this.poller.channel.connection();
    const call = new Call(this.poller.channel, this.stop);
    const loss = await this.expiry.describeLoss(call, token, page).finally(() => call.end());
    // Only the node that has returned the page is certain to have its tombstones.
    if (!source.isReady) throw new RetryableError("a failover during the check for expired events");
    if (loss) {
      throw new ExpiredError(
        `EXPIRED the read model ${this.name} has stopped, because ${loss}. To continue without these events, pass allowExpired`,
      );
    }
  }

  private changesOf(page: Page): Change[] {
    const { handler, onDeletion } = this.options;
    const changes = [];
    for (const event of page.events) {
      if (isApplicationEvent(event, this.filter)) changes.push({ event, handler });
      else if (onDeletion && isDeletion(event)) changes.push({ event, handler: onDeletion });
    }
    return changes as Change[];
  }

  private withRemedy(cause: unknown): unknown {
    if (hasCode(cause, "DIVERGED")) {
      return new DivergedError(
        `DIVERGED the read model ${this.name} has events that the store no longer has, as after a restore. ${HOW_TO_REBUILD}`,
        { cause },
      );
    }
    if (hasCode(cause, "INVALIDARG") && cause.message.includes("another filter")) {
      return new SierraError(
        `INVALIDARG the read model ${this.name} was built with another filter or onDeletion. ${HOW_TO_REBUILD}. ` +
          "To apply the new filter only to later events, raise filterVersion",
        { cause },
      );
    }
    return cause;
  }

  private warn(error: RetryableError): void {
    if (this.stop.aborted || performance.now() - this.warnedAt < WARNING_INTERVAL_MS) return;
    this.warnedAt = performance.now();
    console.warn("sierradb: retrying the read model %j after: %s", this.name, error.message);
  }
}
