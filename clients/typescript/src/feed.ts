import { Call } from "./call.js";
import { Channel } from "./channel.js";
import { RetryTimeoutError } from "./errors.js";
import { decodeEvents, type Event, FEED_FIELDS, type NewEvent, type Row } from "./events.js";
import type { StoreGuard } from "./identity/guard.js";
import type { Parser } from "./json.js";
import { type Command, field, type Reply } from "./protocol.js";
import type { Link } from "./transport.js";

const BLOCK_MS = 500;

export function blockArguments(blockMs = BLOCK_MS): Command {
  return ["BLOCK", `${blockMs}`];
}

export type Start = "start" | "latest" | Date;

/** Selects events of the feed. An event must match one prefix and one name. */
export interface FeedOptions {
  /** The prefixes of the stream ids. */
  prefixes?: readonly string[];
  /** The event names. */
  names?: readonly string[];
  /** Adds the tombstones of erased and trimmed streams. */
  erasures?: boolean;
  /** Raise this number when you change the filter of a token or group. */
  filterVersion?: number;
  /** Accepts the gaps up to the time that an `ExpiredError` names. `true` accepts every gap. */
  allowExpired?: boolean | Date;
  /** Stops the consumer, which then returns normally. */
  signal?: AbortSignal;
}

export interface FollowOptions extends FeedOptions {
  /** Lists the consumer and its lag under this name in the metrics and the console. */
  name?: string;
  /** Where an empty token starts. The default is `"start"`, the first event. */
  start?: Start;
}

/** Events of the feed. */
export interface Page<E extends NewEvent = NewEvent> {
  events: Event<E>[];
  /** The position after this page. Store the token even if the page is empty. */
  token: string;
  /** Whether the page reaches the end of the feed. */
  caughtUp: boolean;
  /** Whether the page skips expired or lost events. Unless allowed, these are no gap. */
  expired: boolean;
}

export function filterArguments(options: FeedOptions): Command {
  const { prefixes = [], names, erasures, filterVersion } = options;
  const words = prefixes.flatMap((prefix) => ["STREAMPREFIX", String(prefix)]);
  if (names?.length) words.push("NAMES", `${names.length}`, ...names.map(String));
  if (erasures) words.push("ERASURES");
  if (filterVersion) words.push("FILTERVERSION", `${filterVersion}`);
  return words;
}

export function startArguments(start?: Start): Command {
  if (start === undefined) return [];
  if (typeof start === "string") return ["FROM", start.toUpperCase()];
  return ["FROM", "TIME", start.toISOString()];
}

export function followArguments(options: FollowOptions): Command {
  const words = [
    ...startArguments(options.start),
    ...filterArguments(options),
    ...blockArguments(),
    ...FEED_FIELDS,
  ];
  if (options.name !== undefined) words.push("NAME", String(options.name));
  return words;
}

/** Polls on a connection of its own, because a poll blocks its connection. */
export class Poller<E extends NewEvent> {
  readonly channel: Channel;

  constructor(
    guard: StoreGuard,
    private readonly parser: Parser,
  ) {
    this.channel = new Channel(guard, BLOCK_MS);
  }

  /** Repeats an EFEED until it returns a page. Returns undefined once the signal has aborted. */
  async poll(
    signal: AbortSignal,
    send: (connection: Link) => Promise<Reply[]>,
  ): Promise<Page<E> | undefined> {
    const call = new Call(this.channel, signal);
    try {
      const [page] = await call.request((connection) =>
        send(connection).catch((error: unknown) => {
          connection.close(); // lets a load balancer choose another node
          throw error;
        }),
      );
      return {
        events: decodeEvents(field(page, "events") as Row[], this.parser),
        token: String(field(page, "token")),
        caughtUp: Boolean(field(page, "caught_up")),
        expired: Boolean(field(page, "expired")),
      };
    } catch (error) {
      if (!(error instanceof RetryTimeoutError)) throw error;
      this.disconnect();
      return undefined;
    } finally {
      call.end();
    }
  }

  disconnect(): void {
    this.channel.disconnect();
  }
}
