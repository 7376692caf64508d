import type { Event, NewEvent } from "./events.js";
import { Delay, Park, type Rejection } from "./rejections.js";
import { LinkedController } from "./signals.js";

/** After this time, no further event of a page begins, so that other members get their share. */
const PAGE_TIME_MS = 5000;

/** Handles an event. The signal aborts when the handler times out or the worker stops. */
export type Handler<E extends NewEvent = NewEvent> = (
  event: Event<E>,
  signal: AbortSignal,
) => unknown;

export interface DispatchOptions {
  /** How many streams are handled at once. Each stream stays in order. The default is 1. */
  concurrency?: number;
  /** Aborts the handler's signal after this time, and rejects the event once the handler returns. */
  timeoutMs?: number;
}

/** Passes the events of one page to a handler. */
export class Dispatcher<E extends NewEvent> {
  /** The events that have not begun, in the order of the page. */
  private readonly waiting: { event: Event<E>; stream: string }[];
  /** The streams whose event is running or rejected. */
  private readonly blocked = new Set<string>();
  private readonly rejections: Rejection[] = [];
  private readonly deadline = performance.now() + PAGE_TIME_MS;
  private isAbandoned = false;
  private overdueHandlers = 0;

  constructor(
    events: readonly Event<E>[],
    private readonly handler: Handler<E>,
    private readonly options: DispatchOptions,
    private readonly stop: AbortSignal,
  ) {
    // With explicit partition keys, several partitions can have a stream of the same id.
    this.waiting = events.map((event) => ({ event, stream: `${event.partition} ${event.stream}` }));
  }

  /** Whether a handler is still running after its timeout. */
  get isOverdue(): boolean {
    return this.overdueHandlers > 0;
  }

  /** Begins no further events. */
  abandon(): void {
    this.isAbandoned = true;
  }

  /** Waits for all handlers, and returns the first failed or unbegun event of each stream. */
  async run(): Promise<Rejection[]> {
    const length = Math.min(this.options.concurrency ?? 1, this.waiting.length);
    await Promise.all(Array.from({ length }, () => this.handleWaitingEvents()));
    for (const { event, stream } of this.waiting) {
      if (this.blocked.has(stream)) continue;
      this.blocked.add(stream);
      this.rejections.push({
        kind: "released",
        partition: event.partition,
        sequence: event.sequence,
      });
    }
    return this.rejections;
  }

  private async handleWaitingEvents(): Promise<void> {
    while (!this.stop.aborted && !this.isAbandoned && performance.now() < this.deadline) {
      const index = this.waiting.findIndex(({ stream }) => !this.blocked.has(stream));
      if (index < 0) return;
      const [{ event, stream }] = this.waiting.splice(index, 1);
      const { partition, sequence } = event;
      this.blocked.add(stream);
      try {
        await this.handleWithinTimeout(event);
        this.blocked.delete(stream);
      } catch (error) {
        if (!isRequested(error)) {
          console.warn(
            "sierradb: rejecting version %s of %j:",
            `${event.version}`,
            event.stream,
            error,
          );
        }
        this.rejections.push({ kind: "failed", partition, sequence, error });
      }
    }
  }

  private async handleWithinTimeout(event: Event<E>): Promise<void> {
    const { timeoutMs } = this.options;
    if (timeoutMs === undefined) return this.handle(event, this.stop);

    const controller = new LinkedController(this.stop);
    let timeout: Error | undefined;
    const timer = setTimeout(() => {
      timeout = new DOMException(`the handler has exceeded ${timeoutMs} ms`, "TimeoutError");
      this.overdueHandlers++;
      controller.abort(timeout);
    }, timeoutMs);
    const [outcome] = await Promise.allSettled([this.handle(event, controller.signal)]);
    clearTimeout(timer);
    controller.unlink();

    if (timeout) {
      this.overdueHandlers--;
      throw timeout;
    }
    if (outcome.status === "rejected") throw outcome.reason;
  }

  private async handle(event: Event<E>, signal: AbortSignal): Promise<void> {
    try {
      await this.handler(event, signal);
    } catch (error) {
      // An interruption must not count against the event.
      if (this.stop.aborted && !isRequested(error)) throw new Delay(1, "the worker has stopped");
      throw error;
    }
  }
}

function isRequested(error: unknown): boolean {
  return error instanceof Delay || error instanceof Park;
}
