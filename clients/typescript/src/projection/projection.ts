import { checkHandler, checkKeys } from "../arguments.js";
import { type Event, FIELDS_WITH_ERASED, type NewEvent } from "../events.js";
import { blockArguments, type Page, type Poller } from "../feed.js";
import { checkAllowExpired } from "../gaps.js";
import type { Command } from "../protocol.js";
import { abortAfter, sleep } from "../signals.js";
import type { Tracer } from "../tracing.js";
import { Backoff } from "./backoff.js";
import { type Change, type Checkpoint, RetryableError } from "./checkpoint.js";
import { checkpointOf, checkSynchronous, type Database } from "./database.js";
import { CheckpointGuard } from "./guard.js";
import { checkReceivesDeletions, pollReadModel, type Reader } from "./history.js";
import { limits } from "./limits.js";
import { checkTables } from "./location.js";
import * as messages from "./messages.js";
import { PageSpan } from "./page-span.js";
import {
  type Deletion,
  type Filter,
  filterOf,
  isApplicationEvent,
  isDeletion,
  type Selection,
  selectionOf,
} from "./selection.js";

const WARNING_INTERVAL_MS = 10_000;

export interface ProjectOptions<E extends NewEvent, Db> {
  /** Applies an event through `db`, which is inside the page's transaction. */
  handler: (db: Db, event: Exclude<Event<E>, { name: "$erased" }>) => unknown;
  filter: Filter;
  /**
   * The tables that only this read model changes, written as in SQL. They must be in one schema,
   * which also holds the checkpoint.
   */
  tables: readonly string[];
  /**
   * Receives the erasures and trims of the selected streams. With this handler, erased events and
   * deleted streams are no gap. Adding it changes the filter.
   */
  onDeletion?: (db: Db, tombstone: Deletion) => unknown;
  /** Accepts the gaps up to the time that an `ExpiredError` names. `true` accepts every gap. */
  allowExpired?: boolean | Date;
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
  private readonly selection: Selection;
  private readonly reader: Reader;
  private readonly pollArguments: Command;
  private guard?: CheckpointGuard;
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
    checkOptions(options);
    const { handler, onDeletion, filter, allowExpired } = options;
    this.selection = selectionOf("project", filter, Boolean(onDeletion));
    this.checkpoint = checkpointOf(name, db, this.cancel.signal);
    checkSynchronous(this.checkpoint, [handler, onDeletion]);
    this.reader = { poller, name, allowExpired };
    const words = filterOf(this.selection);
    this.pollArguments = [...words, ...blockArguments(), ...FIELDS_WITH_ERASED, "NAME", name];
  }

  async run(): Promise<void> {
    const unsubscribe = abortAfter(this.stop, limits.graceMs, this.cancel);
    const endReservation = this.checkpoint.reserveConnection();
    try {
      await checkReceivesDeletions(this.reader, this.selection, this.stop);
      await this.applyPages();
    } finally {
      endReservation();
      unsubscribe();
      this.poller.disconnect();
    }
    if (this.guard?.supersededBy !== undefined) await this.standBy(this.guard.supersededBy);
  }

  private get isFinished(): boolean {
    if (this.stop.aborted || this.guard?.supersededBy !== undefined) return true;
    return this.isCaughtUp && Boolean(this.options.untilCaughtUp);
  }

  private async applyPages(): Promise<void> {
    const { checkpoint, reader, selection, options, stop } = this;
    const backoff = new Backoff();
    let token: string | undefined;
    while (!this.isFinished) {
      try {
        this.guard ??= await CheckpointGuard.create(
          checkpoint,
          reader,
          selection,
          options.tables,
          stop,
        );
        token ??= await this.guard.findToken();
        if (token !== undefined) token = await this.applyPageAfter(token, this.guard);
        backoff.restart();
      } catch (error) {
        if (!(error instanceof RetryableError)) throw error;
        token = undefined;
        this.warn(error);
        await backoff.pause(stop);
      }
    }
  }

  /** Returns the stored token, or undefined if it must be found again. */
  private async applyPageAfter(token: string, guard: CheckpointGuard): Promise<string | undefined> {
    const page = await guard.fetch(token, () =>
      pollReadModel(this.reader, this.selection, token, this.pollArguments, this.stop),
    );
    if (!page) return undefined;
    const isStored =
      page.token === token
        ? await guard.isStored(token) // the database may have been restored
        : await this.commit(token, page, guard);
    this.isCaughtUp = isStored && page.caughtUp;
    return isStored ? page.token : undefined;
  }

  private async commit(token: string, page: Page, guard: CheckpointGuard): Promise<boolean> {
    const { tracer, name, checkpoint } = this;
    const changes = page.events.flatMap((event) => {
      const handler = this.handlerOf(event) as Change["handler"] | undefined;
      return handler ? [{ event, handler }] : [];
    });
    const span = tracer && new PageSpan(tracer, name, changes, checkpoint.awaitsHandlers);
    try {
      return await guard.advance(token, page.token, this.untilStopped(span?.changes ?? changes));
    } catch (error) {
      if (!this.stop.aborted) span?.recordFailure(error);
      throw error;
    } finally {
      span?.end();
    }
  }

  /** Yields the changes one by one, so that a stop rolls the page back before the next event. */
  private *untilStopped(changes: readonly Change[]): Generator<Change> {
    for (const change of changes) {
      if (this.stop.aborted) throw new RetryableError("the projection has stopped");
      yield change;
    }
  }

  private handlerOf(event: Event): unknown {
    const { handler, onDeletion } = this.options;
    if (isApplicationEvent(event, this.selection)) return handler;
    return onDeletion && isDeletion(event) ? onDeletion : undefined;
  }

  /** Waits for the stop. Continuing would skip the events that only the newer release knows. */
  private async standBy(storedVersion: bigint): Promise<void> {
    const { version } = this.selection;
    if (this.options.untilCaughtUp) throw messages.superseded(this.name, version, storedVersion);
    let warnedAt = -Infinity;
    while (!this.stop.aborted) {
      this.checkpoint.checkOpen();
      if (performance.now() - warnedAt >= limits.supersededWarningIntervalMs) {
        warnedAt = performance.now();
        messages.warnSuperseded(this.name, version, storedVersion);
      }
      await sleep(limits.closedCheckIntervalMs, this.stop);
    }
  }

  private warn(error: RetryableError): void {
    if (this.stop.aborted) return;
    if (performance.now() - this.warnedAt < WARNING_INTERVAL_MS) return;
    this.warnedAt = performance.now();
    console.warn("sierradb: retrying the read model %j after: %s", this.name, error.message);
  }
}

function checkOptions<E extends NewEvent>(options: ProjectOptions<E, never>): void {
  checkTables("project", options, true);
  checkKeys("the options", options, [
    "handler",
    "filter",
    "tables",
    "onDeletion",
    "allowExpired",
    "untilCaughtUp",
    "signal",
  ]);
  checkHandler("handler", options.handler);
  if (options.onDeletion) checkHandler("onDeletion", options.onDeletion);
  checkAllowExpired(options.allowExpired);
}
