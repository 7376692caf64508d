import { checkHandler, checkKeys } from "../arguments.js";
import { Call } from "../call.js";
import { ExpiredError, hasCode, RetryTimeoutError, SierraError } from "../errors.js";
import { type Event, FEED_FIELDS, type NewEvent } from "../events.js";
import { filterArguments, followArguments, type Page, type Poller } from "../feed.js";
import type { Command } from "../protocol.js";
import { abortAfter, sleep } from "../signals.js";
import type { Tracer } from "../tracing.js";
import { Backoff } from "./backoff.js";
import { type Change, type Checkpoint, RetryableError, type SchemaOptions } from "./checkpoint.js";
import { checkpointOf, checkSynchronous, type Database } from "./database.js";
import { ExpiryDetector } from "./expiry.js";
import { limits } from "./limits.js";
import * as messages from "./messages.js";
import {
  type Deletion,
  type Filter,
  isApplicationEvent,
  isDeletion,
  withDeletions,
} from "./selection.js";
import { filterVersionOf, hasPosition, isAtStart, isIncomplete, withFilterOf } from "./token.js";

const WARNING_INTERVAL_MS = 10_000;

export interface ProjectOptions<E extends NewEvent, Db> extends SchemaOptions {
  /** Applies an event through `db`, which is inside the page's transaction. */
  handler: (db: Db, event: Exclude<Event<E>, { name: "$erased" }>) => unknown;
  filter?: Filter;
  /** Receives the erasures and trims of the selected streams. Adding it changes the filter. */
  onDeletion?: (db: Db, tombstone: Deletion) => unknown;
  /** Skips expired events instead of throwing `ExpiredError`. */
  allowExpired?: boolean;
  /** If false, a missing table `sierradb_read_models` is an error. The default is true. */
  createTable?: boolean;
  /** Returns once the read model has reached the end of the feed. Can throw `SupersededError`. */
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
  private readonly probeArguments: Command;
  private readonly version: bigint;
  private expiry: ExpiryDetector;
  private hasTable = false;
  private hasLoggedStart = false;
  /** The higher filter version that the checkpoint has had. */
  private supersededBy?: bigint;
  private isCaughtUp = false;
  private warnedAt = -Infinity;

  constructor(
    private readonly poller: Poller<NewEvent>,
    private readonly name: string,
    db: Database,
    private readonly options: ProjectOptions<E, never>,
    private readonly stop: AbortSignal,
    private readonly tracer?: Tracer,
  ) {
    const { handler, onDeletion, filter = {}, createTable = true } = options;
    checkKeys("the options", options, [
      "handler",
      "filter",
      "onDeletion",
      "allowExpired",
      "schema",
      "createTable",
      "untilCaughtUp",
      "signal",
    ]);
    checkKeys("the filter", filter, ["prefixes", "names", "filterVersion"]);
    checkHandler("handler", handler);
    if (onDeletion) checkHandler("onDeletion", onDeletion);
    if (typeof createTable !== "boolean") throw new TypeError("createTable must be true or false");
    this.checkpoint = checkpointOf(name, db, options, this.cancel.signal);
    checkSynchronous(this.checkpoint, [handler, onDeletion]);
    this.filter = filter;
    this.version = versionOf(filter);
    const selection = onDeletion ? withDeletions(filter) : filter;
    this.pollArguments = followArguments({ ...selection, name });
    this.probeArguments = [...filterArguments(selection), "COUNT", "1", ...FEED_FIELDS];
    this.expiry = new ExpiryDetector(filter.prefixes);
  }

  async run(): Promise<void> {
    const unsubscribe = abortAfter(this.stop, limits.graceMs, this.cancel);
    const endReservation = this.checkpoint.reserveConnection();
    try {
      await this.applyPages();
    } finally {
      endReservation();
      unsubscribe();
      this.poller.disconnect();
    }
    if (this.supersededBy !== undefined) await this.standBy(this.supersededBy);
  }

  private get isFinished(): boolean {
    if (this.stop.aborted || this.supersededBy !== undefined) return true;
    return this.isCaughtUp && Boolean(this.options.untilCaughtUp);
  }

  private async applyPages(): Promise<void> {
    const backoff = new Backoff();
    let token: string | undefined;
    while (!this.isFinished) {
      try {
        if (!this.hasTable) await this.openTable();
        token ??= await this.readToken();
        if (token !== undefined && !this.isFinished) token = await this.continueAfter(token);
        backoff.restart();
      } catch (error) {
        if (!(error instanceof RetryableError)) throw error;
        token = undefined;
        this.warn(error);
        await backoff.pause(this.stop);
      }
    }
  }

  /** Only the start of a call creates the table. Later, a new table would repeat all events. */
  private async openTable(): Promise<void> {
    const { createTable = true, schema } = this.options;
    let location = await this.checkpoint.findTable();
    if (!location && createTable) {
      await this.checkpoint.createTable();
      location = await this.checkpoint.findTable();
    }
    if (!location) throw messages.tableRequired(this.name, schema);
    messages.warnIfShared(this.name, location);
    this.hasTable = true;
  }

  /** Returns the stored token. Every read passes here, so that no higher version goes unnoticed. */
  private async readToken(): Promise<string | undefined> {
    const token = await this.checkpoint.read();
    if (token === undefined) await this.checkpoint.insert();
    else if (filterVersionOf(token) > this.version) this.supersededBy = filterVersionOf(token);
    return token;
  }

  /** Returns the stored token, or undefined if it must be read again. */
  private async continueAfter(token: string): Promise<string | undefined> {
    if (isIncomplete(token)) throw messages.incomplete(this.name);
    if (isAtStart(token)) return this.startFromFirstEvent(token);
    this.hasLoggedStart = false;
    if (filterVersionOf(token) === this.version) return this.applyPageAfter(token);
    await this.storeVersion(token);
    return undefined;
  }

  private startFromFirstEvent(token: string): Promise<string | undefined> {
    if (!this.hasLoggedStart) messages.logStart(this.name);
    this.hasLoggedStart = true;
    this.expiry = new ExpiryDetector(this.filter.prefixes);
    return this.applyPageAfter(token);
  }

  private async applyPageAfter(token: string): Promise<string | undefined> {
    const page = await this.fetch(token, async () => {
      const page = await this.poll(token, this.pollArguments);
      if (page?.expired && !this.options.allowExpired) await this.checkExpiry(token, page);
      return page;
    });
    if (!page) return undefined;
    const isStored =
      page.token === token
        ? (await this.readToken()) === token // the database may have been restored
        : await this.checkpoint.advance(token, page.token, this.changesOf(page));
    this.isCaughtUp = isStored && page.caughtUp;
    return isStored ? page.token : undefined;
  }

  /**
   * Supersedes the older instances. A page could lose every race against a busy instance, so this
   * transaction converts whichever token it finds. The poll only supplies the filter's hash.
   */
  private async storeVersion(token: string): Promise<void> {
    const page = await this.fetch(token, () => this.poll(token, this.probeArguments));
    if (!page) return;
    await this.checkpoint.replace((current) =>
      hasPosition(current) && filterVersionOf(current) < this.version
        ? withFilterOf(page.token, current)
        : current,
    );
  }

  /** Waits for the stop. Continuing would skip the events that only the newer release knows. */
  private async standBy(storedVersion: bigint): Promise<void> {
    if (this.options.untilCaughtUp) {
      throw messages.superseded(this.name, this.version, storedVersion);
    }
    let warnedAt = -Infinity;
    while (!this.stop.aborted) {
      this.checkpoint.checkOpen();
      if (performance.now() - warnedAt >= limits.supersededWarningIntervalMs) {
        warnedAt = performance.now();
        messages.warnSuperseded(this.name, this.version, storedVersion);
      }
      await sleep(limits.closedCheckIntervalMs, this.stop);
    }
  }

  private poll(token: string, words: Command): Promise<Page | undefined> {
    return this.poller.pollAfter(isAtStart(token) ? "" : token, words, this.stop);
  }

  /** Runs a request for the page after a token. An error counts only if the token is still stored. */
  private async fetch(
    token: string,
    request: () => Promise<Page | undefined>,
  ): Promise<Page | undefined> {
    try {
      return await request();
    } catch (error) {
      if (error instanceof RetryTimeoutError) return undefined; // the projection has stopped
      this.expiry = new ExpiryDetector(this.filter.prefixes); // the store may have been restored
      // For example, another instance has applied the events before they expired.
      if ((await this.readToken()) !== token) return undefined;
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

  /** Yields the changes one by one, so that a stop rolls the page back before the next event. */
  private *changesOf(page: Page): Generator<Change> {
    for (const event of page.events) {
      const handler = this.handlerOf(event);
      if (!handler) continue;
      if (this.stop.aborted) throw new RetryableError("the projection has stopped");
      yield { event, handler: this.withSpan(handler as Change["handler"]) };
    }
  }

  private withSpan(handler: Change["handler"]): Change["handler"] {
    const { tracer, name } = this;
    if (!tracer) return handler;
    return this.checkpoint.awaitsHandlers
      ? (db, event) => tracer.process(name, event, () => handler(db, event))
      : (db, event) => tracer.processSynchronously(name, event, () => handler(db, event));
  }

  private handlerOf(event: Event): unknown {
    const { handler, onDeletion } = this.options;
    if (isApplicationEvent(event, this.filter)) return handler;
    return onDeletion && isDeletion(event) ? onDeletion : undefined;
  }

  private withRemedy(cause: unknown): unknown {
    if (hasCode(cause, "DIVERGED")) return messages.diverged(this.name, cause);
    if (hasCode(cause, "INVALIDARG") && cause.message.includes("another filter")) {
      return messages.anotherFilter(this.name, cause);
    }
    return cause;
  }

  private warn(error: RetryableError): void {
    if (this.stop.aborted) return;
    if (performance.now() - this.warnedAt < WARNING_INTERVAL_MS) return;
    this.warnedAt = performance.now();
    console.warn("sierradb: retrying the read model %j after: %s", this.name, error.message);
  }
}

function versionOf({ filterVersion }: Filter): bigint {
  const text = String(filterVersion || 0);
  if (/^\d+$/.test(text)) return BigInt(text);
  throw new SierraError(`INVALIDARG filterVersion must be a whole number, but is ${text}`);
}
