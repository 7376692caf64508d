import { checkHandler, checkKeys } from "../arguments.js";
import { ExpiredError, RetryTimeoutError } from "../errors.js";
import type { NewEvent } from "../events.js";
import type { Poller } from "../feed.js";
import { checkAllowExpired } from "../gaps.js";
import { LinkedController } from "../signals.js";
import { Backoff } from "./backoff.js";
import { type Checkpoint, type Location, RetryableError, type Stored } from "./checkpoint.js";
import { checkpointOf, checkSynchronous, type Database } from "./database.js";
import { type Reader, Scan } from "./history.js";
import { limits } from "./limits.js";
import { checkTables, findCheckpoint, locateTables, type TableOptions } from "./location.js";
import { nothingToReset, superseded } from "./messages.js";
import {
  type Filter,
  filterOf,
  isSameSelection,
  type Selection,
  selectionOf,
} from "./selection.js";
import { filterVersionOf, startOf } from "./token.js";

/** What a read model may need if its checkpoint has no definition. */
const ALL_EVENTS: Selection = { names: [], prefixes: [], version: 0n, hasOnDeletion: false };

export interface ResetOptions extends TableOptions {
  /** Replaces the stored filter. With `tables`, also creates a checkpoint that was lost. */
  filter?: Filter;
  /** Accepts the gaps up to a time, or all with `true`. `project` then needs the same value. */
  allowExpired?: boolean | Date;
  /** Cancels the call. By default, each step retries for 30 seconds, and `clear` has no limit. */
  signal?: AbortSignal;
}

/** Rewinds a read model, unless the store lacks events to rebuild it. */
export class Reset {
  private readonly checkpoint: Checkpoint;
  private readonly reader: Reader;
  private readonly given?: Selection;
  private mayBeCommitted = false;

  /** `closing` ends the check of the store's history. */
  constructor(
    poller: Poller<NewEvent>,
    private readonly name: string,
    db: Database,
    private readonly clear: (db: unknown) => unknown,
    private readonly options: ResetOptions,
    private readonly closing: AbortSignal,
  ) {
    checkTables("reset", options);
    checkKeys("the options", options, ["tables", "filter", "allowExpired", "signal"]);
    checkHandler("clear", clear);
    const { filter, allowExpired, signal = new AbortController().signal } = options;
    checkAllowExpired(allowExpired);
    this.given = filter === undefined ? undefined : selectionOf("reset", filter);
    this.checkpoint = checkpointOf(name, db, signal);
    checkSynchronous(this.checkpoint, [clear]);
    this.reader = { poller, name, allowExpired };
  }

  async run(): Promise<void> {
    for (;;) {
      const { location, stored } = await this.retry(() => this.find());
      const selection = this.selectionAfter(stored);
      const checkToken = await this.checkHistory(selection ?? ALL_EVENTS);
      if (await this.retry(() => this.rewind(location, selection, checkToken))) return;
    }
  }

  private async find(): Promise<{ location: Location; stored?: Stored }> {
    const { checkpoint } = this;
    const { tables } = this.options;
    if (tables) {
      const location = await locateTables(checkpoint, tables);
      return { location, stored: await checkpoint.read(location.schema) };
    }
    const found = await findCheckpoint(checkpoint, undefined);
    if (!found) throw nothingToReset(this.name);
    return found;
  }

  /** Returns the filter of the rebuild, if it is known. Throws if the reset is not possible. */
  private selectionAfter(stored: Stored | undefined): Selection | undefined {
    const { given, name } = this;
    if (!stored && !(given && this.options.tables)) throw nothingToReset(name);
    if (!given) return stored?.definition;
    const version = filterVersionOf(stored?.token ?? "");
    if (version > given.version) throw superseded(name, given.version, version);
    return { ...given, hasOnDeletion: stored?.definition?.hasOnDeletion ?? false };
  }

  /** Returns the check's token. The rebuild takes its start, and thus receives later trims. */
  private async checkHistory(selection: Selection): Promise<string> {
    if (this.options.allowExpired === true) return "";
    const scan = new Scan(this.reader, selection, [...filterOf(selection), "DRYRUN"]);
    try {
      for (;;) {
        const limit = new LinkedController(this.closing, this.newLimit());
        const page = await scan.next(limit.signal).finally(() => limit.unlink());
        if (!page) throw new RetryTimeoutError(this.mayBeCommitted, limit.signal.reason);
        if (page.caughtUp) return page.token;
      }
    } catch (error) {
      if (!(error instanceof ExpiredError)) throw error;
      const advice = ". The checkpoint records no filter, so pass filter to check only its events";
      throw new ExpiredError(
        `${error.message}. Nothing was cleared${selection === ALL_EVENTS ? advice : ""}`,
      );
    } finally {
      this.reader.poller.disconnect();
    }
  }

  /** Returns false if a deployment has changed the filter since its history was checked. */
  private async rewind(
    location: Location,
    checked: Selection | undefined,
    checkToken: string,
  ): Promise<boolean> {
    const token = await this.checkpoint.replace(
      location,
      ({ stored }) => {
        const selection = this.selectionAfter(stored);
        if (!isSameSelection(selection, checked)) return undefined;
        const version = selection?.version ?? filterVersionOf(stored?.token ?? "");
        const isFixed = this.given !== undefined || stored?.definition?.isFixed;
        const isKnown = selection !== undefined && location.tables.length > 0;
        const intent = isKnown ? { ...selection, isFixed } : undefined;
        return { token: startOf(version, checkToken), intent };
      },
      (db) => {
        this.mayBeCommitted = true;
        return this.clear(db);
      },
    );
    return token !== undefined;
  }

  /** Repeats an operation after temporary failures of the database. */
  private async retry<T>(operation: () => Promise<T>): Promise<T> {
    const limit = this.newLimit();
    const backoff = new Backoff();
    let failure: unknown;
    while (!limit.aborted) {
      try {
        return await operation();
      } catch (error) {
        if (!(error instanceof RetryableError)) throw error;
        failure = error.cause;
        await backoff.pause(limit);
      }
    }
    throw new RetryTimeoutError(this.mayBeCommitted, failure ?? limit.reason);
  }

  private newLimit(): AbortSignal {
    return this.options.signal ?? AbortSignal.timeout(limits.resetMs);
  }
}
