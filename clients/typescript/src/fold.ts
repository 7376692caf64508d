import { inspect, types } from "node:util";
import { checkCount, checkFlag, checkHandler, checkKeys } from "./arguments.js";
import { Cursor } from "./cursor.js";
import { decodeEvents, type Event, type NewEvent, type Row } from "./events.js";
import {
  checkComplete,
  checkNotErased,
  type ErasureOptions,
  type StreamState,
  type TrimOptions,
} from "./history.js";
import { SnapshotFormat } from "./snapshot-format.js";
import { type SnapshotContext, type SnapshotOptions, Snapshots } from "./snapshots.js";

/** Returns the state after an event. Can modify and return its first argument. */
export type Evolve<S, E extends NewEvent = NewEvent> = (state: S, event: Event<E>) => S;

/** A function that returns a new initial state. A primitive value needs no function. */
export type Initial<S> = (() => S) | (S extends object ? never : S);

export interface TransactionFoldOptions extends TrimOptions, ErasureOptions {
  /** Caches the state in the stream `<stream>~`. `evolve` must depend only on its arguments. */
  snapshots?: SnapshotOptions;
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
  initial: Initial<S>,
  evolve: Evolve<S, E>,
  options: TransactionFoldOptions,
  observer?: FoldObserver,
): Promise<S> {
  checkArguments(evolve, options);
  const initialState = createState(initial);
  const format =
    options.snapshots &&
    new SnapshotFormat(
      options.snapshots,
      initialState,
      options.allowErased ?? false,
      context.parser,
    );
  let snapshots =
    format && (await Snapshots.open(context, stream, format, options.snapshots?.every));
  const base = await snapshots?.restore();
  let cursor = base?.cursor ?? (await Cursor.open(context.call, stream, 0n, snapshots?.limit));
  if (snapshots && !base && !cursor.isComplete) {
    // A trim may have removed all events up to the limit.
    snapshots = undefined;
    cursor = await Cursor.open(context.call, stream);
  }
  observer?.onOpen(cursor);
  checkComplete(stream, cursor, options);

  let state = base ? (base.state as S) : initialState;
  let count = 0;
  let lastRow: Row | undefined;
  for await (const page of cursor.pages()) {
    observer?.onPage(page);
    checkComplete(stream, cursor, options);
    checkNotErased(stream, page, options);
    const rows = base && page[0] === cursor.firstRow ? page.slice(1) : page;
    for (const event of decodeEvents<E>(rows, context.parser, stream)) {
      state = evolve(state, event);
      checkState(state, initialState, event);
    }
    count += rows.length;
    lastRow = rows.at(-1);
  }
  if (lastRow && cursor.isComplete) await snapshots?.storeIfDue(state, count, lastRow);
  return format && (!base || count > 0) ? format.readBack(state) : state;
}

function createState<S>(initial: Initial<S>): S {
  if (typeof initial === "object" && initial !== null) {
    throw new TypeError(
      "fold needs a function that returns a new initial state: replace { ... } with " +
        "() => ({ ... }), because calls would otherwise share one object",
    );
  }
  if (typeof initial !== "function") return initial as S;
  checkHandler("the initial state's factory", initial);
  const state = (initial as () => S)();
  rejectPromise("the initial state's factory", state);
  return state;
}

function checkArguments(evolve: unknown, options: TransactionFoldOptions): void {
  checkHandler("evolve", evolve);
  if (types.isAsyncFunction(evolve)) throw new TypeError("evolve must be synchronous");
  checkKeys("the options of fold", options, ["snapshots", "allowTrimmed", "allowErased"]);
  const { snapshots, allowTrimmed, allowErased } = options;
  checkFlag("allowTrimmed", allowTrimmed);
  checkFlag("allowErased", allowErased);
  if (snapshots === undefined) return;
  checkKeys("snapshots", snapshots, ["name", "every", "version"]);
  if (typeof snapshots.name !== "string" || snapshots.name === "") {
    throw new TypeError(
      'snapshots need a name: pass snapshots: { name: "..." }, with a name for each fold that ' +
        "includes any parameter that evolve captures",
    );
  }
  checkCount("snapshots.every", snapshots.every);
  const { version = 1 } = snapshots;
  if (!Number.isSafeInteger(version) || version < 0) {
    throw new RangeError(`snapshots.version must be a whole number, but is ${inspect(version)}`);
  }
}

function rejectPromise(source: string, state: unknown): void {
  if (!types.isPromise(state)) return;
  state.catch(() => {}); // an unhandled rejection would end the process
  throw new TypeError(`${source} must be synchronous, but has returned a promise`);
}

function checkState(state: unknown, initial: unknown, { name, version, stream }: Event): void {
  rejectPromise("evolve", state);
  if (state === undefined && initial !== undefined) {
    throw new TypeError(
      `evolve has returned undefined for ${name}, version ${version} of ${stream}: return the state, or null for no state`,
    );
  }
}
