import { checkFlag, toStreamId } from "./arguments.js";
import { Batch } from "./batch.js";
import { Overtaken } from "./cursor.js";
import { SierraError } from "./errors.js";
import {
  decodeEvents,
  type Event,
  type EventDefaults,
  type NewEvent,
  parseAhead,
  type Row,
} from "./events.js";
import { type Evolve, foldStream, type Initial, type TransactionFoldOptions } from "./fold.js";
import {
  checkComplete,
  checkNotErased,
  type ErasureOptions,
  type History,
  type Range,
  readHistory,
  readVersions,
  type StreamState,
  type TrimOptions,
} from "./history.js";
import type { SnapshotContext } from "./snapshots.js";
import { TrackedPromise } from "./tracked-promise.js";

export interface TransactionReadOptions extends Range, TrimOptions, ErasureOptions {}

/** One attempt of a decision. All its streams need a common tag, such as `{show-1}`. */
export interface Transaction<E extends NewEvent = NewEvent> {
  /**
   * Returns the stored events, without this attempt's appends. The decision runs again if the
   * stream changes. Concurrent reads, as in `Promise.all`, share one round trip. The decision
   * fails unless it awaits each read. Throws `ErasedEventError` at an erased event.
   */
  read(stream: string, options?: TransactionReadOptions): Promise<Event<E>[]>;
  /**
   * Applies `evolve` to each stored event, page by page, and returns the state. The decision runs
   * again if the stream changes.
   */
  fold<S>(
    stream: string,
    initial: Initial<S>,
    evolve: Evolve<S, E>,
    options?: TransactionFoldOptions,
  ): Promise<S>;
  /** Appends events when the decision returns. */
  append(stream: string, ...events: (E & NewEvent)[]): void;
  /**
   * Makes the server append an event at a time, or after a number of milliseconds, unless the
   * stream gets another event first.
   */
  setDeadline(stream: string, due: number | Date, event: E & NewEvent): void;
  /** Cancels the stream's deadline, if it has one. */
  cancelDeadline(stream: string): void;
}

/** What the attempts of one decision share. */
export interface DecisionContext extends SnapshotContext {
  readonly defaults: EventDefaults;
  /** The latest history of each range. Undecoded, because an attempt can modify its events. */
  readonly histories: Map<string, History>;
}

export class Attempt<E extends NewEvent> implements Transaction<E> {
  readonly batch: Batch;
  /** The sequence of the newest event that the attempt has read, by partition. */
  readonly readPositions: Record<number, bigint> = {};
  /** Whether a trim or a deletion has interrupted a fold, so that the decision must run again. */
  isOvertaken = false;
  private readonly reads = new Map<string, Promise<History>>();
  private readonly observed: { stream: string; version: bigint }[] = [];
  private readonly promises: { stream: string; events: TrackedPromise<unknown> }[] = [];
  private isFinished = false;

  constructor(private readonly context: DecisionContext) {
    this.batch = new Batch(context.defaults);
  }

  read(stream: string, options: TransactionReadOptions = {}): Promise<Event<E>[]> {
    const events = new TrackedPromise(this.readEvents(toStreamId(stream), options));
    this.promises.push({ stream, events });
    return events;
  }

  fold<S>(
    stream: string,
    initial: Initial<S>,
    evolve: Evolve<S, E>,
    options: TransactionFoldOptions = {},
  ): Promise<S> {
    const state = new TrackedPromise(this.foldEvents(toStreamId(stream), initial, evolve, options));
    this.promises.push({ stream, events: state });
    return state;
  }

  append(stream: string, ...events: NewEvent[]): void {
    this.checkRunning();
    this.batch.append(toStreamId(stream), events);
  }

  setDeadline(stream: string, due: number | Date, event: NewEvent): void {
    this.checkRunning();
    this.batch.setDeadline(toStreamId(stream), due, event);
  }

  cancelDeadline(stream: string): void {
    this.checkRunning();
    this.batch.cancelDeadline(toStreamId(stream));
  }

  /** Ends an attempt that has returned. Throws if the decision has not waited for a read. */
  finish(): void {
    this.isFinished = true;
    const read = this.promises.find(({ events }) => !events.isAwaited || !events.isSettled);
    if (read) throw notAwaited(read.stream);
  }

  /** Ends an attempt that has thrown, which can leave the other reads of a `Promise.all` running. */
  fail(cause: unknown): void {
    this.isFinished = true;
    const read = this.promises.find(({ events }) => !events.isAwaited);
    if (read && !(cause instanceof SierraError)) throw notAwaited(read.stream, { cause });
  }

  /** Returns whether all reads show the same instant, which otherwise the commit checks. */
  async isConsistent(): Promise<boolean> {
    if (this.observed.length < 2) return true;
    const streams = this.observed.map(({ stream }) => stream);
    const current = await readVersions(this.context.call, streams);
    return this.observed.every(({ version }, i) => version === current[i]);
  }

  private async readEvents(stream: string, options: TransactionReadOptions): Promise<Event<E>[]> {
    this.checkRunning();
    checkFlag("allowErased", options.allowErased);
    const key = `${options.after} ${options.last} ${stream}`;
    // Decoding a long stream after the read would leave time for the next conflict.
    const { parser, histories } = this.context;
    const knownRows = this.reads.has(key) ? [] : (histories.get(key)?.rows ?? []);
    const knownEvents = decodeEvents<E>(knownRows, parser, stream);
    parseAhead(knownEvents);

    const loading = this.reads.get(key) ?? this.load(key, stream, options);
    this.reads.set(key, loading);
    const history = await loading;
    checkComplete(stream, history, options);
    const { rows } = history;
    checkNotErased(stream, rows, options);
    const unchanged = knownEvents.filter((_, i) => rows[i] === knownRows[i]);
    return unchanged.concat(decodeEvents(rows.slice(unchanged.length), parser, stream));
  }

  private async foldEvents<S>(
    stream: string,
    initial: Initial<S>,
    evolve: Evolve<S, E>,
    options: TransactionFoldOptions,
  ): Promise<S> {
    this.checkRunning();
    try {
      return await foldStream(this.context, stream, initial, evolve, options, {
        onOpen: (state) => this.observe(stream, state),
        onPage: (rows) => {
          this.checkRunning();
          this.notePosition(rows);
        },
      });
    } catch (error) {
      if (error instanceof Overtaken) this.isOvertaken = true;
      throw error;
    }
  }

  private async load(key: string, stream: string, range: Range): Promise<History> {
    const { call, histories } = this.context;
    let history: History;
    try {
      history = await readHistory(call, stream, range, histories.get(key));
    } finally {
      this.checkRunning();
    }
    histories.set(key, history);
    this.observe(stream, history);
    this.notePosition(history.rows);
    return history;
  }

  private observe(stream: string, state: StreamState): void {
    this.checkRunning();
    this.observed.push({ stream, version: state.version });
    this.batch.expect(stream, state);
  }

  private notePosition(rows: readonly Row[]): void {
    const newest = rows.at(-1);
    if (!newest) return;
    const [, , , , , , partition, sequence] = newest;
    if (sequence > (this.readPositions[partition] ?? -1n)) {
      this.readPositions[partition] = BigInt(sequence);
    }
  }

  private checkRunning(): void {
    if (this.isFinished) {
      throw new SierraError(
        "INVALIDARG the transaction has finished: await all its work before the decision returns",
      );
    }
  }
}

function notAwaited(stream: string, options?: ErrorOptions): SierraError {
  return new SierraError(
    `INVALIDARG the decision has not awaited its read of ${stream}, so nothing was stored`,
    options,
  );
}
