import type { Event, NewEvent } from "./events.js";
import { Delay, Park, type Rejection, type Verdict } from "./rejections.js";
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
  private readonly overdue = new Set<Event<E>>();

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
    return this.overdue.size > 0;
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
        this.rejections.push({ partition, sequence, ...this.verdictOn(event, error) });
      }
    }
  }

  private verdictOn({ stream, version }: Event<E>, error: unknown): Verdict {
    if (error instanceof Delay || error instanceof Park) return { kind: "failed", error };
    // An interruption must not count against the event.
    if (this.stop.aborted && !(error instanceof HandlerTimeout)) return { kind: "released" };
    console.warn("sierradb: rejecting version %s of %j:", `${version}`, stream, error);
    return { kind: "failed", error };
  }

  private async handleWithinTimeout(event: Event<E>): Promise<unknown> {
    const { handler } = this;
    const { timeoutMs } = this.options;
    if (timeoutMs === undefined) return handler(event, this.stop);

    const controller = new LinkedController(this.stop);
    const deadline = performance.now() + timeoutMs;
    const timer = setTimeout(() => {
      this.overdue.add(event);
      controller.abort(new HandlerTimeout(timeoutMs));
    }, timeoutMs);
    // A synchronous handler keeps the timer from firing.
    const isLate = () => this.overdue.has(event) || performance.now() > deadline;
    try {
      await handler(event, controller.signal);
      if (!isLate()) return;
    } catch (error) {
      if (!isLate()) throw error;
    } finally {
      clearTimeout(timer);
      controller.unlink();
      this.overdue.delete(event);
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
