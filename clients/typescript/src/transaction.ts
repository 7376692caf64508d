import { type Command, fields, type Redis, type Retries, send, versionOf } from "./connection.js";
import { TrimmedError } from "./errors.js";
import { decode, encode, type Event, FIELDS, type NewEvent } from "./events.js";

/** One attempt of a decision. All its streams need a common tag, such as `{show-1}`. */
export interface Transaction<E extends NewEvent = NewEvent> {
  /** Returns the stored events, without this attempt's appends. The decision runs again if the stream changes. */
  read(stream: string, options?: { allowTrimmed?: boolean }): Promise<Event<E>[]>;
  /** Appends events when the decision returns. */
  append(stream: string, ...events: (E & NewEvent)[]): void;
  /** Makes the server append an event later, unless the stream gets another event first. */
  setDeadline(stream: string, afterMs: number, event: E & NewEvent): void;
}

interface History<E extends NewEvent> {
  events: Event<E>[];
  version: bigint;
  isComplete: boolean;
}

/** Reads a stream up to the version that the partition's leader reports. */
async function load<E extends NewEvent>(redis: Redis, retries: Retries, stream: string): Promise<History<E>> {
  let version: bigint | undefined;
  for (const all: Event<E>[] = []; ; ) {
    const scan = ["ESCAN", stream, (all.at(-1)?.version ?? -1n) + 1n, "+", "COUNT", 1000, ...FIELDS];
    const replies = await retries.run(() => send(redis, [["ESVER", stream], ["ESLIFE", stream], scan]));
    const [life, page] = replies.slice(1).map(fields);
    const last = (version ??= versionOf(replies[0])); // a node may never reach the latest version of a busy stream
    all.push(...decode<E>(page.events));
    const first = versionOf(life.first_version);
    const isShort = 0 <= first && first <= last && (all.at(-1)?.version ?? -1n) < last;
    if (versionOf(life.last_version) < last || (isShort && !Number(page.has_more))) {
      await retries.pause("the node lags, or the stream's last event is lost");
    } else if (!Number(page.has_more)) {
      const begins = versionOf(life.begins);
      const events = all.filter((event) => begins <= event.version && event.version <= last);
      return { events, version, isComplete: events.length > version - begins };
    }
  }
}

const expected = (version: bigint): bigint | string => (version < 0 ? "empty" : version);

export class Attempt<E extends NewEvent> implements Transaction<E> {
  /** The versions that the streams must have, and further conditions. */
  readonly versions = new Map<string, bigint>();
  readonly checks: Command[] = [];
  readonly writes: [stream: string, command: Command][] = [];
  private readonly reads = new Map<string, Promise<History<E>>>();

  constructor(private readonly redis: Redis, private readonly retries: Retries) {}

  async read(stream: string, { allowTrimmed = false } = {}): Promise<Event<E>[]> {
    const history = this.reads.get(stream) ?? load<E>(this.redis, this.retries, stream);
    this.reads.set(stream, history);
    const { events, version, isComplete } = await history;
    this.versions.set(stream, version);
    this.checks.push(["ECHECK", stream, expected(version)]);
    if (events.length) this.checks.push(["ECHECK", stream, "exists"]); // a deletion does not change the version
    if (isComplete || allowTrimmed) return [...events];
    throw new TrimmedError(`TRIMMED ${stream} lacks events: pass allowTrimmed to decide without them`);
  }

  append(stream: string, ...events: NewEvent[]): void {
    for (const event of events) this.writes.push([stream, ["EAPPEND", stream, ...encode(event)]]);
  }

  setDeadline(stream: string, afterMs: number, event: NewEvent): void {
    this.writes.push([stream, ["ELATER", `+${Math.max(0, Math.ceil(afterMs))}ms`, stream, ...encode(event)]]);
  }

  async latest(streams: string[]): Promise<bigint[]> {
    return (await this.retries.run(() => send(this.redis, streams.map((stream) => ["ESVER", stream])))).map(versionOf);
  }

  /** Returns whether all reads show the same instant, which a decision without writes must check itself. */
  async isCurrent(): Promise<boolean> {
    const read = [...this.versions.values()];
    return read.length < 2 || (await this.latest([...this.versions.keys()])).every((each, i) => each === read[i]);
  }

  /** Returns the reply to the last write. */
  async commit(): Promise<unknown> {
    await this.retries.run(() => send(this.redis, [], true)); // writes behind a rejected MULTI could run one by one
    const writes = this.writes.map(([stream, command]) => {
      const version = this.versions.get(stream);
      if (version === undefined) return command;
      if (command[0] === "EAPPEND") this.versions.set(stream, version + 1n);
      return [...command, "EXPECTED_VERSION", expected(version)];
    });
    return (await this.retries.run(() => send(this.redis, [...this.checks, ...writes], true), true)).at(-1);
  }
}
