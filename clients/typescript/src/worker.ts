import { setMaxListeners } from "node:events";
import { checkCount, checkTimeout } from "./arguments.js";
import { Call } from "./call.js";
import type { Connection } from "./connection.js";
import { Dispatcher, type DispatchOptions, type Handler } from "./dispatcher.js";
import { RetryTimeoutError } from "./errors.js";
import type { NewEvent } from "./events.js";
import type { Page, Poller } from "./feed.js";
import { Member, type MemberOptions, type Settlement } from "./member.js";
import { onAbort } from "./signals.js";

const MIN_PAGE_SIZE = 100;
const EXTENSION_INTERVAL_MS = 1000;
const EXTENSION_MS = 30_000;
/** How long a stopping worker waits for its poll, whose page it must release. */
const POLL_GRACE_MS = 2000;
const LEAVE_TIMEOUT_MS = 2500;
const LEAVE_ATTEMPTS = 2;

export interface WorkOptions extends MemberOptions, DispatchOptions {}

/** Runs a member of a consumer group. Each poll settles the previous page. */
export class Worker<E extends NewEvent> {
  private readonly member: Member;
  private settlement?: Settlement;

  constructor(
    private readonly poller: Poller<E>,
    group: string,
    private readonly handler: Handler<E>,
    private readonly options: WorkOptions,
  ) {
    checkCount("concurrency", options.concurrency);
    checkTimeout("timeoutMs", options.timeoutMs);
    this.member = new Member(group, options);
  }

  async run(stop: AbortSignal): Promise<void> {
    if (stop.aborted) return;
    setMaxListeners(0, stop); // concurrent handlers share the signal
    try {
      while (!stop.aborted) {
        const page = await this.poll(stop);
        if (page) this.settlement = await this.handle(page, stop);
      }
    } finally {
      await this.leave();
    }
  }

  private async poll(stop: AbortSignal): Promise<Page<E> | undefined> {
    const count = Math.max(MIN_PAGE_SIZE, this.options.concurrency ?? 1);
    const grace = new AbortController();
    const unsubscribe = onAbort(stop, () => setTimeout(() => grace.abort(), POLL_GRACE_MS).unref());
    try {
      return await this.poller.poll(grace.signal, (connection) =>
        this.member.poll(connection, count, this.settlement),
      );
    } finally {
      unsubscribe();
    }
  }

  private async handle(page: Page<E>, stop: AbortSignal): Promise<Settlement> {
    const dispatcher = new Dispatcher(page.events, this.handler, this.options, stop);
    let extension: Call | undefined;
    const timer = setInterval(async () => {
      if (dispatcher.isOverdue) {
        extension?.end();
      } else if (!extension) {
        // The idle connection of the polls is open, whereas a new login could take too long.
        extension = new Call(this.poller.channel, EXTENSION_MS);
        await this.extend(extension, dispatcher);
        extension = undefined;
      }
    }, EXTENSION_INTERVAL_MS);
    try {
      return { token: page.token, rejections: await dispatcher.run() };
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
    const send = (connection: Connection) => this.member.leave(connection, this.settlement);
    let cause = "no node has answered";
    try {
      for (let attempt = 0; attempt < LEAVE_ATTEMPTS; attempt++) {
        if (await this.poller.poll(AbortSignal.timeout(LEAVE_TIMEOUT_MS), send)) return;
      }
    } catch (error) {
      cause = String(error);
    } finally {
      this.poller.disconnect();
    }
    if (this.settlement) {
      console.warn("sierradb: cannot leave the group, which may repeat the last page:", cause);
    }
  }
}
