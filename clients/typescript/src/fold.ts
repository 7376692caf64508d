import { inspect, types } from "node:util";
import { checkCount, checkHandler, checkKeys } from "./arguments.js";
import { Cursor } from "./cursor.js";
import { TrimmedError } from "./errors.js";
import { decodeEvents, type Event, type NewEvent, type Row } from "./events.js";
import type { StreamState } from "./history.js";
import { type SnapshotContext, type SnapshotOptions, Snapshots } from "./snapshots.js";

/** Returns the state after an event. Can modify and return its first argument. */
export type Evolve<S, E extends NewEvent = NewEvent> = (state: S, event: Event<E>) => S;

export interface TransactionFoldOptions {
  /** Caches the state in the stream `<stream>~`. `evolve` must depend only on its arguments. */
  snapshots?: SnapshotOptions;
  /** Folds the remaining events instead of throwing `TrimmedError`. */
  allowTrimmed?: boolean;
}

/** Tells a decision what its fold depends on. A method that throws ends the fold. */
export interface FoldObserver {
  onOpen(state: StreamState): void;
  onPage(rows: readonly Row[]): void;
}

/** Returns the state after all events of a stream. Holds a constant number of pages in memory. */
export async function foldStream<S, E extends NewEvent>(
  context: SnapshotContext,
  stream: string,
  initial: S,
  evolve: Evolve<S, E>,
  options: TransactionFoldOptions,
  observer?: FoldObserver,
): Promise<S> {
  checkArguments(evolve, options);
  let snapshots =
    options.snapshots &&
    (await Snapshots.open(context, stream, initial, evolve, options.snapshots));
  const base = await snapshots?.restore();
  let cursor = base?.cursor ?? (await Cursor.open(context.call, stream, 0n, snapshots?.limit));
  if (snapshots && !base && !cursor.isComplete) {
    // A trim may have removed all events up to the limit.
    snapshots = undefined;
    cursor = await Cursor.open(context.call, stream);
  }
  observer?.onOpen(cursor);
  checkComplete(stream, cursor, options);

  let state = base ? (base.state as S) : initial;
  let count = 0;
  let lastRow: Row | undefined;
  for await (const page of cursor.pages()) {
    observer?.onPage(page);
    checkComplete(stream, cursor, options);
    const rows = base && page[0] === cursor.firstRow ? page.slice(1) : page;
    for (const event of decodeEvents<E>(rows, context.parser, stream)) {
      state = evolve(state, event);
      checkState(state, initial, event);
    }
    count += rows.length;
    lastRow = rows.at(-1);
  }
  if (lastRow && cursor.isComplete) await snapshots?.storeIfDue(state, count, lastRow);
  return state;
}

function checkArguments(evolve: unknown, options: TransactionFoldOptions): void {
  checkHandler("evolve", evolve);
  if (types.isAsyncFunction(evolve)) throw new TypeError("evolve must be synchronous");
  checkKeys("the options of fold", options, ["snapshots", "allowTrimmed"]);
  const { snapshots, allowTrimmed = false } = options;
  if (typeof allowTrimmed !== "boolean") throw new TypeError("allowTrimmed must be true or false");
  if (snapshots === undefined) return;
  checkKeys("snapshots", snapshots, ["every", "version"]);
  checkCount("snapshots.every", snapshots.every);
  const { version = 1 } = snapshots;
  if (!Number.isSafeInteger(version) || version < 0) {
    throw new RangeError(`snapshots.version must be a whole number, but is ${inspect(version)}`);
  }
}

function checkComplete(stream: string, cursor: Cursor, options: TransactionFoldOptions): void {
  if (!cursor.isComplete && !options.allowTrimmed) {
    throw new TrimmedError(
      `TRIMMED ${stream} lacks events: pass allowTrimmed to fold without them`,
    );
  }
}

function checkState(state: unknown, initial: unknown, { name, version, stream }: Event): void {
  if (types.isPromise(state)) {
    state.catch(() => {}); // an unhandled rejection would end the process
    throw new TypeError("evolve must be synchronous, but has returned a promise");
  }
  if (state === undefined && initial !== undefined) {
    throw new TypeError(
      `evolve has returned undefined for ${name}, version ${version} of ${stream}: return the state, or null for no state`,
    );
  }
}
