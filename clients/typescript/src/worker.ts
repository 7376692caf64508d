import { setMaxListeners } from "node:events";
import { checkCount, checkTimeout } from "./arguments.js";
import { Call } from "./call.js";
import { Dispatcher } from "./dispatcher.js";
import { hasCode, RetryTimeoutError } from "./errors.js";
import type { NewEvent } from "./events.js";
import type { Page, Poller } from "./feed.js";
import { checkAllowExpired } from "./gaps.js";
import { Group } from "./group.js";
import { type Delivery, type Handler, type HandlerOptions, Handlers } from "./handlers.js";
import { type Hold, MAX_HOLDS, Member, type MemberOptions } from "./member.js";
import type { Rejection } from "./rejections.js";
import { abortAfter } from "./signals.js";
import type { Tracer } from "./tracing.js";
import type { Link } from "./transport.js";

const MIN_PAGE_SIZE = 100;
const EXTENSION_INTERVAL_MS = 1000;
const EXTENSION_MS = 30_000;
/** How long a stopping worker waits for its poll, whose page it must release. */
const POLL_GRACE_MS = 2000;
const DEFAULT_GRACE_MS = 10_000;
/** How long a stopping worker polls for the events whose handlers have outlasted their page. */
const SETTLE_TIMEOUT_MS = 5000;
const LEAVE_TIMEOUT_MS = 2500;
const LEAVE_ATTEMPTS = 2;

export interface WorkOptions extends MemberOptions, HandlerOptions {
  /** How long after a stop the signal of running handlers aborts. The default is 10,000. */
  graceMs?: number;
}

/**
 * Runs a member of a consumer group. Each poll settles the previous page. If a handler outlasts
 * its page, the worker releases the event and holds its stream. Once the handler has returned, the
 * group delivers the event again, and that page reports the handler's result.
 */
export class Worker<E extends NewEvent> {
  private readonly member: Member;
  private readonly group: Group;
  private readonly handlers: Handlers<E>;
  private readonly cancel = new AbortController();
  /** The dispatcher of the page that `settlement` reports. */
  private dispatcher: Dispatcher<E>;
  private settlement?: { token: string; rejections: (Delivery<E> & Rejection)[] };
  private isSuperseded = false;

  constructor(
    private readonly poller: Poller<E>,
    group: string,
    handler: Handler<E>,
    private readonly options: WorkOptions,
    private readonly stop: AbortController,
    tracer?: Tracer,
  ) {
    checkCount("concurrency", options.concurrency);
    checkAllowExpired(options.allowExpired);
    checkTimeout("timeoutMs", options.timeoutMs);
    checkTimeout("graceMs", options.graceMs, 0);
    setMaxListeners(0, this.cancel.signal); // concurrent handlers share the signal
    this.member = new Member(group, options);
    this.group = new Group(group, poller.channel, options.filterVersion ?? 0, stop.signal);
    const inSpan = tracer?.process.bind(tracer, group);
    this.handlers = new Handlers(handler, options, stop.signal, this.cancel.signal, inSpan);
    this.dispatcher = new Dispatcher([], this.handlers, stop.signal);
  }

  async run(): Promise<void> {
    const { signal } = this.stop;
    if (signal.aborted) return;
    const unsubscribe = abortAfter(signal, this.options.graceMs ?? DEFAULT_GRACE_MS, this.cancel);
    try {
      await this.work();
    } finally {
      this.stop.abort();
      await this.dispatch();
      unsubscribe();
      this.cancel.abort(signal.reason); // ends any work that handlers have left in the background
      await this.settleResults();
      // A poll with LEAVE could roll the filter back.
      if (!this.isSuperseded) await this.leave();
      this.poller.disconnect();
    }
  }

  private async work(): Promise<void> {
    const { signal } = this.stop;
    const pollLimit = new AbortController();
    const unsubscribe = abortAfter(signal, POLL_GRACE_MS, pollLimit);
    let isIdle = true;
    let uncheckedLimit = this.options.maxDeliveries;
    try {
      while (!signal.aborted) {
        // The lookup can take seconds, during which nothing would extend a page.
        if (isIdle && uncheckedLimit !== undefined) {
          if (await this.group.checkDeliveryLimit(Number(uncheckedLimit)))
            uncheckedLimit = undefined;
        }
        const page = await this.poll([...this.handlers.running.values()], pollLimit.signal);
        if (this.isSuperseded) {
          await this.group.awaitRollback();
          continue;
        }
        isIdle = page?.events.length === 0;
        await this.dispatch(page);
      }
    } finally {
      unsubscribe();
    }
  }

  /** Fetches and settles the events whose handlers have returned after their page was settled. */
  private async settleResults(): Promise<void> {
    const limit = AbortSignal.timeout(SETTLE_TIMEOUT_MS);
    // Without holds, the events that this worker keeps releasing could fill every page.
    const holds = new Map<string, Hold>();
    try {
      while (!limit.aborted && !this.isSuperseded) {
        const unsettled = this.handlers.unsettledStreams();
        if (unsettled.size === 0) return;
        for (const rejection of this.settlement?.rejections ?? []) {
          const { streamKey } = rejection;
          if (!unsettled.has(streamKey) && holds.size < MAX_HOLDS) holds.set(streamKey, rejection);
        }
        await this.dispatch(await this.poll([...holds.values()], limit));
      }
    } catch (error) {
      console.warn(
        "sierradb: cannot acknowledge events, which the group will repeat:",
        String(error),
      );
    }
  }

  /** Returns undefined at the limit, or if the worker is superseded. */
  private async poll(holds: readonly Hold[], limit: AbortSignal): Promise<Page<E> | undefined> {
    const count = Math.max(MIN_PAGE_SIZE, this.options.concurrency ?? 1);
    this.isSuperseded = false;
    try {
      return await this.poller.poll(limit, (connection) =>
        this.member.poll(connection, count, holds, this.settlement),
      );
    } catch (error) {
      if (!this.group.hasSuperseded(error)) throw error;
      this.isSuperseded = true;
      this.dispatcher.abandon();
      return undefined;
    }
  }

  /** Handles a new page, or continues the current one, and extends the page meanwhile. */
  private async dispatch(page?: Page<E>): Promise<void> {
    if (page) {
      this.handlers.onPage();
      this.dispatcher = new Dispatcher(page.events, this.handlers, this.stop.signal);
    }
    const { dispatcher } = this;
    const token = page?.token ?? this.settlement?.token;
    let extension: Call | undefined;
    const timer = setInterval(async () => {
      if (extension || this.isSuperseded) return;
      // The idle connection of the polls is open, whereas a new login could take too long.
      extension = new Call(this.poller.channel, EXTENSION_MS);
      await this.extend(extension, dispatcher);
      extension = undefined;
    }, EXTENSION_INTERVAL_MS);
    try {
      const rejections = await dispatcher.run();
      if (token !== undefined) this.settlement = { token, rejections };
    } finally {
      clearInterval(timer);
      extension?.end();
    }
  }

  private async extend(call: Call, dispatcher: Dispatcher<E>): Promise<void> {
    try {
      const isMember = await call.request((connection) =>
        this.member.extend(connection, EXTENSION_MS),
      );
      if (!isMember) dispatcher.abandon();
    } catch (error) {
      if (error instanceof RetryTimeoutError) return; // the call has already reported its retries
      console.warn(
        "sierradb: cannot extend the page, so another member may also receive it:",
        String(error),
      );
    } finally {
      call.end();
    }
  }

  private async leave(): Promise<void> {
    const send = (connection: Link) =>
      this.member.leave(connection, this.settlement).catch((error: unknown) => {
        if (!this.settlement || !hasCode(error, "INVALIDARG", "READERR")) throw error;
        console.warn("sierradb: leaving the group without settling the last page:", error.message);
        return this.member.leave(connection);
      });
    let cause = "no node has answered";
    try {
      for (let attempt = 0; attempt < LEAVE_ATTEMPTS; attempt++) {
        if (await this.poller.poll(AbortSignal.timeout(LEAVE_TIMEOUT_MS), send)) return;
      }
    } catch (error) {
      cause = String(error);
    }
    if (this.settlement) {
      console.warn("sierradb: cannot leave the group, which may repeat the last page:", cause);
    }
  }
}
