import { type Command, fields, type Redis, Retries, send, until, watch } from "./connection.js";
import { RetryTimeoutError } from "./errors.js";
import { decode, type Event, FIELDS, type NewEvent } from "./events.js";

/** Selects events by stream prefix and name. Raise `filterVersion` when you change the filter of a token or group. */
export interface FeedOptions {
  prefixes?: string[];
  names?: string[];
  erasures?: boolean;
  filterVersion?: number;
  signal?: AbortSignal;
}

/** Events of the feed. `expired` is true if the page skips trimmed or lost events. */
export interface Page<E extends NewEvent = NewEvent> {
  events: Event<E>[];
  token: string;
  caughtUp: boolean;
  expired: boolean;
}

/** Thrown by a handler to receive its event again after a time, at most a day. */
export class Delay extends Error {
  constructor(readonly afterMs: number, reason: string) {
    super(reason);
  }
}

/** Thrown by a handler to hold back the event's stream until an operator retries or skips the event. */
export class Park extends Error {}

const GRACE_MS = 2000; // lets a cancelled poll complete, so that a worker can settle its page
const DAY_MS = 86_400_000;

/** Polls on a copy of the application's connection, because a poll blocks its connection. */
export class Poller<E extends NewEvent> {
  private connection?: Redis;
  private readonly signal: AbortSignal;
  private readonly filter: Command;

  constructor(private readonly redis: Redis, { prefixes = [], names, erasures, filterVersion, signal }: FeedOptions) {
    this.signal = signal ?? new AbortController().signal;
    this.filter = prefixes.flatMap((prefix) => ["STREAMPREFIX", prefix]);
    if (names?.length) this.filter.push("NAMES", names.length, ...names);
    if (erasures) this.filter.push("ERASURES");
    if (filterVersion) this.filter.push("FILTERVERSION", filterVersion);
  }

  private async call(words: Command): Promise<unknown> {
    const timeout = AbortSignal.timeout(15_000);
    const socket = { ...this.redis.options?.socket, reconnectStrategy: false as const };
    const connection = this.connection?.isReady ? this.connection : this.redis.duplicate({ socket });
    try {
      if (connection !== this.connection) {
        this.close();
        this.connection = connection;
        await until(timeout, watch(connection).connect());
      }
      return (await until(timeout, send(connection, [["EFEED", ...words, ...this.filter]])))[0];
    } catch (error) {
      if (connection === this.connection) this.close();
      const isRelease = (i: number): boolean => words[i] === "RELEASE" && words[i - 4] === "REJECT";
      if (String(error).includes("RELEASE") && words.some((_, i) => isRelease(i))) {
        return this.call(words.flatMap((word, i) => (isRelease(i) ? ["DELAY", 1] : [word])));
      }
      throw error;
    }
  }

  close(): void {
    if (this.connection?.isOpen) this.connection.destroy();
    this.connection = undefined;
  }

  /** Returns the next page, or undefined once the signal has aborted. */
  async poll(words: Command): Promise<Page<E> | undefined> {
    try {
      const retries = new Retries(this.signal, GRACE_MS);
      const page = fields(await retries.run(() => this.call([...words, "BLOCK", 500, ...FIELDS])));
      const [caughtUp, expired] = [page.caught_up, page.expired].map((flag) => Number(flag) === 1);
      return { events: decode(page.events), token: String(page.token), caughtUp, expired };
    } catch (error) {
      if (!(error instanceof RetryTimeoutError)) throw error;
    }
  }

  /** Runs a member of a consumer group. Each poll settles the previous page. */
  async work(group: string, name: string, handler: (event: Event<E>) => unknown): Promise<void> {
    let settlement: Command = ["GROUP", group, name];
    const warn = (error: unknown): void =>
      console.warn("sierradb: cannot extend the page, so another member may also receive it:", String(error));
    const extend = (): unknown => send(this.redis, [["EGROUP", group, "EXTEND", name, 30_000]]).catch(warn);
    try {
      for (let page; (page = await this.poll([...settlement, "COUNT", 100])); ) {
        const timer = setInterval(extend, 1000);
        const rejections = await this.handle(page.events, handler).finally(() => clearInterval(timer));
        settlement = ["GROUP", group, name, "ACK", page.token, ...rejections];
      }
    } finally {
      // If this request fails, the member times out, and its page is delivered again.
      await new Retries(AbortSignal.timeout(5000)).run(() => this.call([...settlement, "LEAVE"])).catch(() => null);
      this.close();
    }
  }

  private async handle(events: Event<E>[], handler: (event: Event<E>) => unknown): Promise<Command> {
    const rejections = new Map<string, Command>();
    for (const event of events) {
      const stream = `${event.partition} ${event.stream}`;
      if (rejections.has(stream)) continue;
      if (this.signal.aborted) {
        rejections.set(stream, ["REJECT", event.partition, event.sequence, "the worker has stopped", "RELEASE"]);
        continue;
      }
      try {
        await handler(event);
      } catch (error) {
        const words: Command = ["REJECT", event.partition, event.sequence, String(error).slice(0, 256)];
        if (error instanceof Park) words.push("PARK");
        else if (error instanceof Delay) words.push("DELAY", Math.min(Math.max(1, Math.ceil(error.afterMs) || 1), DAY_MS));
        else if (this.signal.aborted) words.push("DELAY", 1);
        else console.warn("sierradb: rejecting version %s of %j:", `${event.version}`, event.stream, error);
        rejections.set(stream, words);
      }
    }
    return [...rejections.values()].flat();
  }
}
