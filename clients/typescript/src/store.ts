import { appendEvents } from "./append.js";
import { checkFlag, checkHandler, checkKeys, toStreamId } from "./arguments.js";
import { Call } from "./call.js";
import { Channel, type RedisClient } from "./channel.js";
import { type Decision, type Outcome, runDecision } from "./decision.js";
import { type ConnectionOptions, Endpoints } from "./endpoints.js";
import { SierraError } from "./errors.js";
import { decodeEvents, encodeEvent, type Event, type NewEvent, newEventId } from "./events.js";
import { type FollowOptions, type Page, Poller } from "./feed.js";
import { type Evolve, foldStream, type Initial, type TransactionFoldOptions } from "./fold.js";
import { followFeed } from "./follow.js";
import type { Handler } from "./handlers.js";
import { checkComplete, type Range, readHistory, type TrimOptions } from "./history.js";
import { StoreGuard } from "./identity/guard.js";
import { parse, type Parser, type Stored } from "./json.js";
import { MemoryTransport } from "./memory/transport.js";
import type { Database } from "./projection/database.js";
import { isDiverged } from "./projection/divergence.js";
import type { PostgresClient, PostgresPool } from "./projection/postgres-driver.js";
import { Projection, type ProjectOptions } from "./projection/projection.js";
import { Reset, type ResetOptions } from "./projection/reset.js";
import type { SqliteDatabase } from "./projection/sqlite-driver.js";
import { waitForReadModel, type WaitOptions, type WaitTarget } from "./projection/wait.js";
import { field } from "./protocol.js";
import { RequestKey } from "./receipt.js";
import { LinkedController } from "./signals.js";
import type { SnapshotContext } from "./snapshots.js";
import { Tracer } from "./tracing.js";
import type { Transport } from "./transport.js";
import { Worker, type WorkOptions } from "./worker.js";

const DEFAULT_TIMEOUT_MS = 30_000;
const SNAPSHOT_TIMEOUT_MS = 2000;

export interface CallOptions {
  /** Ends the retries. The default is `AbortSignal.timeout(30_000)`. */
  signal?: AbortSignal;
}

export interface StoreOptions {
  /** With `false`, the store uses only the given addresses, and no other nodes of their cluster. */
  discovery?: boolean;
  /** Parses `data` and `meta`. The default is JSON.parse with a bigint for integers beyond 2^53. */
  parse?: Parser;
  /**
   * Stores the current trace in the metadata of events, and runs handlers in spans. Needs the
   * package `@opentelemetry/api`.
   */
  tracing?: boolean;
}

export interface ConnectOptions extends ConnectionOptions, StoreOptions, CallOptions {}

export interface ReadOptions extends Range, TrimOptions, CallOptions {}

export interface FoldOptions extends TransactionFoldOptions, CallOptions {}

export interface WriteOptions extends CallOptions {
  /** The metadata of each event that has none of its own. */
  metadata?: unknown;
}

export interface AppendOptions extends WriteOptions {
  /** The version that the stream must have. `-1n` requires an empty stream. */
  expected?: bigint;
}

export interface ExecuteOptions extends WriteOptions {
  /** The stream for the request's receipt, with the decision's tag, such as `request-17:{ada}`. */
  key?: string;
  /**
   * The contents of the request, such as its path and body, which a key requires. Reusing the key
   * with other contents throws `KeyReusedError`.
   */
  fingerprint?: string | Uint8Array;
}

/** The result of a request with a key, as its receipt stores it. */
export type StoredResult<T> = T extends void ? null : Stored<T>;

/** An event store. `E` is the union of the application's event types. */
export class Store<E extends NewEvent = NewEvent> {
  private readonly channel: Transport;
  private readonly ownsChannel: boolean;
  private readonly parser: Parser;
  private readonly tracer?: Tracer;
  private readonly runningCalls = new Set<Call>();
  private readonly runningConsumers = new Set<Promise<void>>();
  private readonly closing = new AbortController();
  private isClosed = false;
  private readonly checkDivergence = async (token: string): Promise<boolean> =>
    !this.isClosed && isDiverged(this.channel, token);
  private readonly withShortCall: SnapshotContext["withShortCall"] = (action) =>
    this.withCall({}, action, SNAPSHOT_TIMEOUT_MS);

  /**
   * Connects to the store that most URLs lead to, and never moves to an unrelated one. After a
   * failure, it uses the next URL. In a cluster, it also finds the other nodes, and sends appends
   * and reads to the leaders.
   *
   * @example
   * const store = await Store.connect<AccountEvent>(["redis://a:9090", "redis://b:9090"]);
   */
  static async connect<E extends NewEvent = NewEvent>(
    urls: string | readonly string[],
    options: ConnectOptions = {},
  ): Promise<Store<E>> {
    const endpoints = Endpoints.fromUrls([urls].flat(), options, options.discovery ?? true);
    const store = new Store<E>(new Channel(new StoreGuard(endpoints)), options);
    try {
      await store.withCall(options, (call) => call.connect());
      return store;
    } catch (error) {
      await store.close();
      throw error;
    }
  }

  /** Copies the address, login and TLS settings of a node-redis client, and connects on demand. */
  constructor(redis: RedisClient, options?: StoreOptions);
  /** @internal */
  constructor(transport: Transport, options: StoreOptions);
  constructor(source: RedisClient | Transport, options: StoreOptions = {}) {
    checkFlag("discovery", options.discovery);
    checkFlag("tracing", options.tracing);
    this.tracer = options.tracing ? new Tracer() : undefined;
    const isTransport = source instanceof Channel || source instanceof MemoryTransport;
    this.channel = isTransport
      ? source
      : Channel.of(source as RedisClient, options.discovery ?? true);
    this.ownsChannel = isTransport;
    this.parser = options.parse ?? parse;
  }

  /** Appends events atomically and exactly once, and returns the last version. */
  async append(
    stream: string,
    events: readonly (E & NewEvent)[],
    options: AppendOptions = {},
  ): Promise<bigint> {
    if (!events.length) {
      throw new SierraError("INVALIDARG append needs an array of at least one event");
    }
    const defaults = { metadata: options.metadata, trace: this.tracer?.capture() };
    const encoded = events.map((event) => encodeEvent(event, defaults));
    const expected = options.expected === undefined ? undefined : BigInt(options.expected);
    return this.withCall(options, (call) =>
      appendEvents(call, toStreamId(stream), encoded, expected),
    );
  }

  /** Returns the events of a stream, or of a range. Throws `TrimmedError` if any is missing. */
  async read(stream: string, options: ReadOptions = {}): Promise<Event<E>[]> {
    const id = toStreamId(stream);
    checkFlag("allowTrimmed", options.allowTrimmed);
    const history = await this.withCall(options, (call) => readHistory(call, id, options));
    checkComplete(id, { isComplete: !history.omitsEvents }, options);
    return decodeEvents(history.rows, this.parser, id);
  }

  /**
   * Applies `evolve` to each event of a stream, page by page, and returns the state. Throws
   * `TrimmedError` if the stream lacks events, and `ErasedEventError` at an erased event. In a
   * decision, use the transaction's `fold`.
   */
  async fold<S>(
    stream: string,
    initial: Initial<S>,
    evolve: Evolve<S, E>,
    options: FoldOptions = {},
  ): Promise<S> {
    checkKeys("the options of fold", options, [
      "snapshots",
      "allowTrimmed",
      "allowErased",
      "signal",
    ]);
    const { signal, ...foldOptions } = options;
    const { parser, withShortCall } = this;
    return this.withCall({ signal }, (call) =>
      foldStream({ call, parser, withShortCall }, toStreamId(stream), initial, evolve, foldOptions),
    );
  }

  /**
   * Runs a decision, stores its events exactly once, and returns its result. The decision runs
   * again if a stream that it has read changes first. If the decision throws, nothing is stored.
   */
  async decide<T>(decision: Decision<E, T>, options: WriteOptions = {}): Promise<T> {
    const { signal, metadata, key } = options as ExecuteOptions;
    if (key !== undefined) throw new TypeError("decide takes no request key: use execute");
    const { result } = await this.execute(decision, { signal, metadata });
    return result;
  }

  /** Like `decide`, but also returns the versions that the decision has written. */
  execute<T>(
    decision: Decision<E, T>,
    options?: WriteOptions & { key?: undefined },
  ): Promise<Outcome<T>>;
  /**
   * Runs a decision once for each key: a repetition gets the first outcome, and stores nothing.
   * The result passes through JSON, also the first time.
   */
  execute<T>(
    decision: Decision<E, T>,
    options: ExecuteOptions & { key: string },
  ): Promise<Outcome<StoredResult<T>>>;
  /** Runs a decision with an optional key. */
  execute<T>(
    decision: Decision<E, T>,
    options: ExecuteOptions,
  ): Promise<Outcome<T | StoredResult<T>>>;
  async execute(
    decision: Decision<E, unknown>,
    options: ExecuteOptions = {},
  ): Promise<Outcome<unknown>> {
    checkHandler("a decision", decision);
    const { key, fingerprint, metadata } = options;
    if (key === undefined && fingerprint !== undefined) {
      throw new TypeError("the option fingerprint needs a key");
    }
    const requestKey = key === undefined ? undefined : new RequestKey(key, fingerprint);
    const defaults = { metadata, trace: this.tracer?.capture() };
    return this.withCall(options, (call) => {
      const { parser, withShortCall } = this;
      const context = { call, parser, withShortCall, defaults, histories: new Map() };
      return runDecision(context, this.channel.queues, decision, requestKey);
    });
  }

  /** Permanently erases a stream's contents, snapshots and receipts. Returns the number of events. */
  async erase(stream: string, options: CallOptions = {}): Promise<number> {
    const id = toStreamId(stream);
    const command = ["EERASE", id, "-", "+", "EVENT_ID", newEventId()];
    const reply = await this.withCall(options, (call) => call.write(command, { stream: id }));
    const unchecked = Number(field(reply, "unchecked_events"));
    if (unchecked > 0) {
      console.warn(
        "sierradb: the receipts of %d events of %j may remain after the erasure: search for the stream id, and erase them",
        unchecked,
        id,
      );
    }
    return Number(field(reply, "events"));
  }

  /**
   * Yields the pages after a token, until the signal aborts or the store closes. An idle store
   * yields empty pages. Throws `ExpiredError` instead of skipping expired events.
   */
  async *follow(token = "", options: FollowOptions = {}): AsyncGenerator<Page<E>, void> {
    this.checkOpen();
    const stop = new LinkedController(this.closing.signal, options.signal);
    try {
      yield* followFeed(this.newPoller("follow"), String(token ?? ""), options, stop.signal);
    } finally {
      stop.unlink();
    }
  }

  /**
   * Builds a read model in SQLite, until the signal aborts or the store closes. Each event is
   * applied once, however many instances run. The handlers must be synchronous.
   */
  project<Db extends SqliteDatabase>(
    name: string,
    db: Db,
    options: ProjectOptions<E, Db>,
  ): Promise<void>;
  /** Builds a read model in PostgreSQL. The handlers receive a client of the pool. */
  project<Client extends PostgresClient = PostgresClient>(
    name: string,
    db: PostgresPool,
    options: ProjectOptions<E, Client>,
  ): Promise<void>;
  async project(name: string, db: Database, options: ProjectOptions<E, never>): Promise<void> {
    return this.runConsumer(options.signal, ({ signal }) =>
      new Projection(
        this.newPoller<NewEvent>("project"),
        name,
        db,
        options,
        signal,
        this.tracer,
      ).run(),
    );
  }

  /**
   * Waits until a read model shows the outcome of `execute`, or throws `ReadModelTimeoutError`. The
   * projection can run in another process. After a decision that has appended nothing, waits for
   * the events that the decision has read. Throws `DivergedError` after a restore of the store.
   */
  async waitFor(
    name: string,
    db: Database,
    outcome: WaitTarget,
    options: WaitOptions = {},
  ): Promise<void> {
    this.channel.requireServer("waitFor");
    return waitForReadModel(this.checkDivergence, name, db, outcome, options);
  }

  /**
   * Runs `clear` and rewinds a read model in SQLite to the first event, in one transaction. Running
   * instances then rebuild the read model. `clear` must be synchronous. Throws `ExpiredError`
   * without running `clear` if the store lacks events for the rebuild.
   */
  reset<Db extends SqliteDatabase>(
    name: string,
    db: Db,
    clear: (db: Db) => unknown,
    options?: ResetOptions,
  ): Promise<void>;
  /** Resets a read model in PostgreSQL. `clear` receives a client of the pool. */
  reset<Client extends PostgresClient = PostgresClient>(
    name: string,
    db: PostgresPool,
    clear: (db: Client) => unknown,
    options?: ResetOptions,
  ): Promise<void>;
  async reset(
    name: string,
    db: Database,
    clear: (db: never) => unknown,
    options: ResetOptions = {},
  ): Promise<void> {
    const poller = this.newPoller<NewEvent>("reset");
    this.checkOpen();
    const action = clear as (db: unknown) => unknown;
    return new Reset(poller, name, db, action, options, this.closing.signal).run();
  }

  /**
   * Handles a group's events at least once, until the signal aborts or the store closes. An
   * exception rejects the event, and the later events of its stream wait. See `Delay` and `Park`.
   * Throws `ExpiredError` instead of skipping expired events.
   */
  work(group: string, handler: Handler<E>, options?: WorkOptions): Promise<void>;
  /** Works as the member `name`, with a handler that can time out. */
  work(
    group: string,
    name: string,
    handler: Handler<E>,
    options: WorkOptions & { timeoutMs: number },
  ): Promise<void>;
  /** Works as the member `name`, with a handler that receives only the event. */
  work(
    group: string,
    name: string,
    handler: (event: Event<E>) => unknown,
    options?: WorkOptions,
  ): Promise<void>;
  async work(
    group: string,
    nameOrHandler: string | Handler<E>,
    handlerOrOptions?: Handler<E> | WorkOptions,
    options: WorkOptions = {},
  ): Promise<void> {
    if (typeof nameOrHandler === "function") {
      checkHandler("a handler", nameOrHandler);
      return this.runWorker(group, nameOrHandler, handlerOrOptions as WorkOptions | undefined);
    }
    if (typeof handlerOrOptions !== "function") throw new TypeError("work needs a handler");
    checkHandler("a handler", handlerOrOptions);
    // Such a handler can have an optional second parameter of its own.
    const withoutSignal = (event: Event<E>) =>
      (handlerOrOptions as (event: Event<E>) => unknown)(event);
    const handler = options.timeoutMs === undefined ? withoutSignal : handlerOrOptions;
    return this.runWorker(group, handler, { ...options, name: nameOrHandler });
  }

  /**
   * Stops all consumers, waits for the running handlers, cancels the remaining calls,
   * and closes the connections. A handler must therefore not await this method.
   */
  async close(): Promise<void> {
    this.closing.abort();
    await Promise.allSettled(this.runningConsumers);
    this.isClosed = true;
    for (const call of this.runningCalls) call.end(new Error("the store was closed"));
    if (this.ownsChannel) this.channel.disconnect();
    else this.channel.drain();
  }

  private async runWorker(
    group: string,
    handler: Handler<E>,
    options: WorkOptions = {},
  ): Promise<void> {
    return this.runConsumer(options.signal, (stop) =>
      new Worker(this.newPoller("work"), String(group), handler, options, stop, this.tracer).run(),
    );
  }

  /** Runs a consumer that `close` stops and awaits. */
  private async runConsumer(
    signal: AbortSignal | undefined,
    run: (stop: AbortController) => Promise<void>,
  ): Promise<void> {
    this.checkOpen();
    const stop = new LinkedController(this.closing.signal, signal);
    const running = new Promise<void>((resolve) => resolve(run(stop)));
    this.runningConsumers.add(running);
    try {
      await running;
    } finally {
      this.runningConsumers.delete(running);
      stop.unlink();
    }
  }

  private async withCall<T>(
    { signal }: CallOptions,
    action: (call: Call) => Promise<T>,
    timeoutMs = DEFAULT_TIMEOUT_MS,
  ): Promise<T> {
    this.checkOpen();
    const call = new Call(this.channel, signal ?? timeoutMs);
    this.runningCalls.add(call);
    try {
      return await action(call);
    } finally {
      this.runningCalls.delete(call);
      call.end();
    }
  }

  private newPoller<T extends NewEvent = E>(method: string): Poller<T> {
    return new Poller(this.channel.requireServer(method), this.parser);
  }

  private checkOpen(): void {
    if (this.isClosed) throw new SierraError("CLOSED the store is closed");
  }
}
