import { setTimeout as sleep } from "node:timers/promises";
import { ErrorReply, RESP_TYPES, type RedisClientType } from "redis";
import { errorOf, RetryTimeoutError, WrongVersionError } from "./errors.js";

export type Redis = RedisClientType;
export type Command = (string | number | bigint | Buffer)[];

const TEMPORARY = /^(CONNECTION|UNKNOWN|WRITEERR|TRYAGAIN|CLUSTERDOWN|MAILBOXFULL|ACTORSTOPPED|ERR max number) /;
const FULL_DISK = /^DBOPFAILED .* appends resume when /; // fails a write, but only pauses a worker
const EXACT = { [RESP_TYPES.BLOB_STRING]: Buffer, [RESP_TYPES.NUMBER]: String, [RESP_TYPES.MAP]: Array };

const failures = new WeakMap<Redis, unknown>();

/** Remembers why a connection is down. Without a listener, a lost connection would end the process. */
export function watch(redis: Redis): Redis {
  if (failures.has(redis)) return redis;
  const remember = (error?: unknown): unknown => failures.set(redis, error);
  remember();
  return redis.on("error", remember).on("ready", remember);
}

/** Pipelines commands on one connection. Returns their undecoded replies, or throws the first error. */
export async function send(redis: Redis, commands: Command[], isTransaction = false): Promise<unknown[]> {
  // node-redis would queue the commands, and send them after the caller's deadline or after a failed login.
  if (!redis.isReady) throw failures.get(redis) ?? new Error("the client is not connected");
  const batch = redis.withTypeMapping(EXACT).multi();
  for (const command of commands) batch.addCommand(command.map((word) => (Buffer.isBuffer(word) ? word : `${word}`)));
  return await (isTransaction ? batch.exec() : batch.execAsPipeline());
}

/** Reads a map from its flat array. */
export function fields(reply: unknown): Record<string, unknown> {
  const flat = reply as unknown[];
  return Object.fromEntries(flat.flatMap((key, i) => (i % 2 ? [] : [[String(key), flat[i + 1]]])));
}

/** Reads a version, which is null for a stream without events. */
export function versionOf(reply: unknown): bigint {
  return BigInt((reply as string | null) ?? -1);
}

/** Stops waiting for a result `graceMs` after the signal aborts. */
export function until<T>(signal: AbortSignal, result: Promise<T>, graceMs = 0): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = (): unknown => setTimeout(reject, graceMs, new Error("no reply", { cause: signal.reason })).unref();
    signal.addEventListener("abort", abort);
    void result.then(resolve, reject).finally(() => signal.removeEventListener("abort", abort));
  });
}

/** Repeats requests with a random backoff, until the signal aborts. */
export class Retries {
  private backoffMs = 5;

  /** A running request may outlast the signal by `graceMs`. */
  constructor(private readonly signal = AbortSignal.timeout(30_000), private readonly graceMs = 0) {}

  async pause(cause: unknown, writes = false): Promise<void> {
    this.backoffMs = Math.min(2 * this.backoffMs, 500);
    await sleep(Math.random() * this.backoffMs, null, { signal: this.signal }).catch(() => null);
    if (this.signal.aborted) throw new RetryTimeoutError(writes, cause);
  }

  async run<T>(request: () => Promise<T>, writes = false): Promise<T> {
    if (this.signal.aborted) throw new RetryTimeoutError(false, this.signal.reason);
    for (let hasFailed = false; ; hasFailed = true) {
      try {
        return await until(this.signal, request(), this.graceMs);
      } catch (cause) {
        const error = errorOf(cause instanceof ErrorReply ? cause.message : `CONNECTION ${String(cause)}`, cause);
        // After a write with an unknown outcome, only a conflict proves that nothing was stored.
        const isInDoubt = writes && hasFailed && !(error instanceof WrongVersionError);
        const isTemporary = TEMPORARY.test(error.message) || (!writes && FULL_DISK.test(error.message));
        if (!isTemporary) throw isInDoubt ? new RetryTimeoutError(true, error) : error;
        if (!hasFailed && !this.signal.aborted) console.warn("sierradb: retrying after", error.message);
        await this.pause(error, writes);
      }
    }
  }
}
