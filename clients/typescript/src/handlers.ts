import type { Event, NewEvent } from "./events.js";
import { Delay, Park, type Verdict } from "./rejections.js";
import { LinkedController } from "./signals.js";
import { isSnapshot } from "./snapshot-format.js";

/** For how many pages a result awaits its event, which may have been skipped or trimmed. */
const RESULT_LIFETIME_PAGES = 1000;

/** Handles an event. The signal aborts at the handler's timeout, or after a stop's grace period. */
export type Handler<E extends NewEvent = NewEvent> = (
  event: Event<E>,
  signal: AbortSignal,
) => unknown;

export interface HandlerOptions {
  /** How many streams are handled at once. Each stream stays in order. The default is 1. */
  concurrency?: number;
  /** Aborts the handler's signal after this time, and rejects the event once the handler returns. */
  timeoutMs?: number;
}

/** An event of a page. Copies the event's identity, because a handler can modify the event. */
export class Delivery<E extends NewEvent = NewEvent> {
  readonly id: string;
  readonly partition: number;
  readonly sequence: bigint;
  readonly stream: string;
  /** With explicit partition keys, several partitions can have a stream of the same id. */
  readonly streamKey: string;

  constructor(readonly event: Event<E>) {
    this.id = event.id;
    this.partition = event.partition;
    this.sequence = event.sequence;
    this.stream = event.stream;
    this.streamKey = `${event.partition} ${event.stream}`;
  }
}

type Result = Verdict | { kind: "handled" };

/** The running handlers of a worker, and their results. Both can outlast the event's page. */
export class Handlers<E extends NewEvent> {
  /** The running events by `streamKey`. */
  readonly running = new Map<string, Delivery<E>>();

  /** The results that no page has taken, by `streamKey`. */
  private readonly results = new Map<string, { result: Result; id: string; page: number }>();
  private page = 0;
  private onReturn?: () => void;

  /** `stop` begins the grace period, and `cancel` ends it. */
  constructor(
    private readonly handler: Handler<E>,
    private readonly options: HandlerOptions,
    private readonly stop: AbortSignal,
    private readonly cancel: AbortSignal,
    private readonly inSpan?: (event: Event, handle: () => unknown) => Promise<unknown>,
  ) {}

  get hasFreeSlot(): boolean {
    return this.running.size < (this.options.concurrency ?? 1);
  }

  /** Returns the keys of the streams that have a result which no page has taken. */
  unsettledStreams(): Set<string> {
    return new Set(this.results.keys());
  }

  begin(delivery: Delivery<E>): void {
    const { event, streamKey, id } = delivery;
    const finish = (result: Result): void => {
      this.running.delete(streamKey);
      if (result.kind !== "released") this.results.set(streamKey, { result, id, page: this.page });
      this.onReturn?.();
    };
    this.running.set(streamKey, delivery);
    this.handle(event).then(
      () => finish({ kind: "handled" }),
      (error) => finish(this.verdictOn(event, error)),
    );
  }

  /** Discards the result of another event, so that a stream that is repeated stays in order. */
  takeResult({ streamKey, id }: Delivery<E>): Result | undefined {
    const entry = this.results.get(streamKey);
    this.results.delete(streamKey);
    return entry?.id === id ? entry.result : undefined;
  }

  /** Forgets the results whose events the group no longer delivers. */
  onPage(): void {
    this.page++;
    for (const [streamKey, { page }] of this.results) {
      if (this.page - page <= RESULT_LIFETIME_PAGES) break;
      this.results.delete(streamKey);
    }
  }

  /** Waits until a handler returns, or the time has passed. Serves one caller at a time. */
  awaitReturn(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = ms === Infinity ? undefined : setTimeout(resolve, ms);
      this.onReturn = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  }

  private verdictOn({ stream, version }: Event<E>, error: unknown): Verdict {
    if (error instanceof Delay || error instanceof Park) return { kind: "failed", error };
    const isTimeout = error instanceof HandlerTimeout;
    if (this.cancel.aborted && !isTimeout) return { kind: "released" };
    console.warn("sierradb: rejecting version %s of %j:", `${version}`, stream, error);
    // The application's shutdown can interrupt a handler, which must not count against the event.
    return this.stop.aborted && !isTimeout ? { kind: "released" } : { kind: "failed", error };
  }

  private handle(event: Event<E>): Promise<unknown> {
    if (isSnapshot(event)) return Promise.resolve();
    const handle = () => this.handleWithinTimeout(event);
    return this.inSpan ? this.inSpan(event, handle) : handle();
  }

  private async handleWithinTimeout(event: Event<E>): Promise<unknown> {
    const { handler } = this;
    const { timeoutMs } = this.options;
    if (timeoutMs === undefined) return handler(event, this.cancel);

    const controller = new LinkedController(this.cancel);
    const deadline = performance.now() + timeoutMs;
    let isOverdue = false;
    const timer = setTimeout(() => {
      isOverdue = true;
      controller.abort(new HandlerTimeout(timeoutMs));
    }, timeoutMs);
    // A synchronous handler keeps the timer from firing.
    const isLate = () => isOverdue || performance.now() > deadline;
    try {
      await handler(event, controller.signal);
      if (!isLate()) return;
    } catch (error) {
      if (!isLate()) throw error;
    } finally {
      clearTimeout(timer);
      controller.unlink();
    }
    throw new HandlerTimeout(timeoutMs);
  }
}

class HandlerTimeout extends Error {
  override readonly name = "TimeoutError";

  constructor(timeoutMs: number) {
    super(`the handler has exceeded ${timeoutMs} ms`);
  }
}
