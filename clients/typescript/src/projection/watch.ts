import { sleep } from "../signals.js";
import type { Checkpoint } from "./checkpoint.js";
import { checkpointOf, type Database } from "./database.js";
import { findCheckpoint } from "./location.js";
import { positionsOf } from "./token.js";

const FIRST_PAUSE_MS = 2;
const MAX_PAUSE_MS = 50;

/** Asks a store whether a token has diverged. */
export type DivergenceCheck = (token: string) => Promise<boolean>;

/** The token that one poll has read. */
export class Reading {
  readonly positions: readonly bigint[];
  private readonly verdicts = new Map<DivergenceCheck, Promise<boolean>>();

  constructor(readonly token: string) {
    this.positions = positionsOf(token);
  }

  /** Asks each store only once, however many waiters have received the reading. */
  isDiverged(check: DivergenceCheck): Promise<boolean> {
    const verdict = this.verdicts.get(check) ?? check(this.token);
    this.verdicts.set(check, verdict);
    return verdict;
  }
}

const watchesOfDatabases = new WeakMap<Database, Map<string, Watch>>();

/** Polls a checkpoint, one poll at a time, for all calls that wait for the read model. */
export class Watch {
  private waiters = 0;
  /** Where the checkpoint was found. */
  private schema?: string;
  private pauseMs = 0;
  private pause?: AbortController;
  /** The poll that has not begun yet. */
  private upcoming?: Promise<Reading | undefined>;
  /** Resolves when all requested polls have ended. */
  private polled: Promise<unknown> = Promise.resolve();

  private constructor(
    private readonly checkpoint: Checkpoint,
    private readonly tables: readonly string[] | undefined,
    private readonly forget: () => void,
  ) {}

  /** Adds a waiter, which must call `leave`. */
  static join(name: string, db: Database, tables?: readonly string[]): Watch {
    // No waiter may interrupt a poll, which has its own time limits.
    const checkpoint = checkpointOf(name, db, new AbortController().signal);
    const watches = watchesOfDatabases.get(db) ?? new Map<string, Watch>();
    watchesOfDatabases.set(db, watches);
    const key = JSON.stringify([name, tables]);
    const watch: Watch =
      watches.get(key) ??
      new Watch(checkpoint, tables, () => watches.get(key) === watch && watches.delete(key));
    watches.set(key, watch);
    watch.waiters++;
    watch.hurry();
    return watch;
  }

  leave(): void {
    if (--this.waiters > 0) return;
    this.schema = undefined;
    this.hurry();
    void this.polled.then(() => this.waiters === 0 && this.forget());
  }

  /** Returns the result of a poll that begins after this call, or undefined without a checkpoint. */
  next(): Promise<Reading | undefined> {
    if (!this.upcoming) {
      this.upcoming = this.polled.then(() => this.poll());
      this.polled = this.upcoming.catch(() => {});
    }
    return this.upcoming;
  }

  private hurry(): void {
    this.pauseMs = 0;
    this.pause?.abort();
  }

  private async poll(): Promise<Reading | undefined> {
    if (this.pauseMs > 0) {
      this.pause = new AbortController();
      await sleep(this.pauseMs, this.pause.signal);
    }
    this.pauseMs = Math.min(Math.max(2 * this.pauseMs, FIRST_PAUSE_MS), MAX_PAUSE_MS);
    this.upcoming = undefined;
    const token = this.waiters > 0 ? await this.readToken() : undefined;
    return token === undefined ? undefined : new Reading(token);
  }

  private async readToken(): Promise<string | undefined> {
    if (this.schema !== undefined) return (await this.checkpoint.read(this.schema))?.token;
    const found = await findCheckpoint(this.checkpoint, this.tables);
    // The next waiter looks again.
    if (this.waiters > 0) this.schema = found?.location.schema;
    return found?.stored.token;
  }
}
