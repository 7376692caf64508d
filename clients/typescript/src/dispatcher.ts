import type { Event, NewEvent } from "./events.js";
import { Delivery, type Handlers } from "./handlers.js";
import { MAX_HOLDS } from "./member.js";
import type { Rejection, Verdict } from "./rejections.js";

/** After this time, no further event of a page begins, so that other members get their share. */
const PAGE_TIME_MS = 5000;
/** How long free slots wait for the last handlers of a page. Holding a stream costs a write. */
const PATIENCE_MS = 250;

/** Passes the events of one page to the handlers. */
export class Dispatcher<E extends NewEvent> {
  /** The events without a result, in the order of the page. */
  private readonly open: Set<Delivery<E>>;
  /** The rejections that handlers have caused, by `streamKey`. */
  private readonly rejected = new Map<string, Delivery<E> & Verdict>();
  private readonly deadline = performance.now() + PAGE_TIME_MS;
  private lastBegunAt = performance.now();
  private isAbandoned = false;

  constructor(
    events: readonly Event<E>[],
    private readonly handlers: Handlers<E>,
    private readonly stop: AbortSignal,
  ) {
    this.open = new Set(events.map((event) => new Delivery(event)));
  }

  /** Begins no further events. */
  abandon(): void {
    this.isAbandoned = true;
  }

  /**
   * Handles events until the worker should poll, and returns the first failed or unfinished event
   * of each stream. Handlers can still be running. Another call continues.
   */
  async run(): Promise<(Delivery<E> & Rejection)[]> {
    for (;;) {
      this.advance();
      const waitMs = this.timeUntilPoll();
      if (waitMs <= 0) break;
      await this.handlers.awaitReturn(waitMs);
    }
    const rejections = new Map(this.rejected);
    for (const delivery of this.open) {
      if (rejections.has(delivery.streamKey)) continue;
      rejections.set(delivery.streamKey, { ...delivery, kind: "released" });
    }
    return [...rejections.values()];
  }

  /** Takes results and begins events, until all slots are busy or no event can begin. */
  private advance(): void {
    const { handlers, rejected } = this;
    const unbegun = new Set<string>();
    for (const delivery of this.open) {
      const { streamKey } = delivery;
      if (!handlers.hasFreeSlot) return;
      if (handlers.running.has(streamKey) || rejected.has(streamKey) || unbegun.has(streamKey)) {
        continue;
      }
      const result = handlers.takeResult(delivery);
      if (result) {
        this.open.delete(delivery);
        if (result.kind !== "handled") rejected.set(streamKey, { ...delivery, ...result });
      } else if (this.stop.aborted || this.isAbandoned || performance.now() >= this.deadline) {
        unbegun.add(streamKey);
      } else {
        handlers.begin(delivery);
        this.lastBegunAt = performance.now();
      }
    }
  }

  private timeUntilPoll(): number {
    const { running, hasFreeSlot } = this.handlers;
    if (running.size === 0) return 0;
    if (this.stop.aborted || !hasFreeSlot || running.size > MAX_HOLDS) return Infinity;
    const isPageRunning = [...this.open].some(({ streamKey }) => running.has(streamKey));
    return isPageRunning ? this.lastBegunAt + PATIENCE_MS - performance.now() : 0;
  }
}
