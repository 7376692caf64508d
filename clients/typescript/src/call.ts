import { setImmediate as nextTurn } from "node:timers/promises";
import {
  DiskFullError,
  DisplacedError,
  isOutcomeUnknown,
  isTransient,
  NotReadyError,
  RetryTimeoutError,
  SierraError,
  WrongVersionError,
} from "./errors.js";
import type { Destination } from "./partition-key.js";
import type { Command, Reply } from "./protocol.js";
import { onAbort } from "./signals.js";
import type { Link, Route, Transport } from "./transport.js";

const FIRST_BACKOFF_MS = 10;
const MAX_BACKOFF_MS = 500;
const MAX_LAGGING_READS = 6;

/** Awaited before each request, so that a call that is cancelled at once sends nothing. */
const CALLER_HAS_YIELDED = Promise.resolve();

/** Interrupts the waits of a call that has ended. */
class Interrupted extends Error {}

/** The requests of one operation, which are retried until the call ends. */
export class Call {
  private readonly interrupts = new Set<(error: Interrupted) => void>();
  private removeLimit?: () => void;
  /** A limit in milliseconds counts from the last advance of the queue that the call waits in. */
  private progress = { advancedAt: -Infinity };
  private ending?: { reason: unknown };
  private laggingReads = 0;
  private backoffMs = FIRST_BACKOFF_MS;

  /** The call ends at its limit: a signal, or a number of milliseconds. */
  constructor(
    private readonly channel: Transport,
    limit: AbortSignal | number,
  ) {
    if (typeof limit === "number") {
      this.endAfter(limit, limit);
    } else {
      this.removeLimit = onAbort(limit, () => this.end(limit.reason));
    }
  }

  get shortcuts(): Transport["shortcuts"] {
    return this.channel.shortcuts;
  }

  /** The causes of the warnings that the client gives only once. */
  get warnedCauses(): Set<string> {
    return this.channel.warnedCauses;
  }

  get hasEnded(): boolean {
    return this.ending !== undefined;
  }

  /** Fails the running and all later requests. The owner of a call must end the call. */
  end(reason: unknown = "the call has ended"): void {
    if (this.ending) return;
    this.ending = { reason };
    this.removeLimit?.();
    for (const interrupt of this.interrupts) interrupt(new Interrupted());
  }

  /** Waits until a node answers. It need not be ready: applications start with their cluster. */
  async connect(): Promise<void> {
    const isFinal = (error: SierraError) => error instanceof NotReadyError;
    try {
      await this.request(() => Promise.resolve(), undefined, isFinal);
    } catch (error) {
      if (!(error instanceof NotReadyError)) throw error;
    }
  }

  /** Sends commands that store no events. */
  read(commands: readonly Command[], destination?: Destination): Promise<Reply[]> {
    return this.request((connection) => connection.send(commands, this), destination);
  }

  /** Runs an exchange that stores no events. Waits while the server's disk is full. */
  async request<T>(
    exchange: (connection: Link) => Promise<T>,
    destination?: Destination,
    isFinal?: (error: SierraError) => boolean,
  ): Promise<T> {
    let failure: SierraError | undefined;
    await CALLER_HAS_YIELDED;
    const route = this.channel.route(destination);
    while (!this.ending) {
      const connection = route.tryEnter();
      if (!connection) {
        await this.unlessEnded(route.awaitTurn());
        continue;
      }
      try {
        if (!connection.isReady) await this.wait(connection.opened);
        if (this.ending || !connection.isReady) continue;
        return await this.wait(exchange(connection));
      } catch (error) {
        if (error instanceof Interrupted) {
          connection.leaveIfSilent();
          break;
        }
        if (!isTransient(error) && !(error instanceof DiskFullError)) throw error;
        if (isFinal?.(error)) throw error;
        await this.recover(route, connection, error, failure);
        failure = error;
      } finally {
        route.leave();
      }
    }
    throw new RetryTimeoutError(false, failure ?? this.ending?.reason);
  }

  /** Sends a command that has an event id, and returns its reply. */
  write(command: Command, destination: Destination): Promise<Reply> {
    return this.sendWrites([command], destination, false);
  }

  /**
   * Sends a transaction whose writes have event ids, and returns the reply to each command.
   * `mayBeStored` says that another command may have stored these writes already.
   */
  transact(
    commands: readonly Command[],
    destination: Destination,
    mayBeStored = false,
  ): Promise<Reply[]> {
    const transaction = [["MULTI"], ...commands, ["EXEC"]];
    return this.sendWrites(transaction, destination, true, mayBeStored) as Promise<Reply[]>;
  }

  /** Waits before a further attempt. Throws with the given cause if the call ends first. */
  async pause(cause: string): Promise<void> {
    await this.backOff();
    if (this.ending) throw new RetryTimeoutError(false, cause);
  }

  /** Waits for a decision's turn. Each advance of the queue restarts a limit in milliseconds. */
  async awaitTurn(turn: Promise<void>, queue = this.progress): Promise<void> {
    this.progress = queue;
    try {
      await this.wait(turn);
    } catch {
      throw new RetryTimeoutError(false, "the decision has waited for others on the same stream");
    } finally {
      this.progress = { advancedAt: queue.advancedAt };
    }
  }

  /** Waits for work that continues without this call. Returns undefined once this call has ended. */
  async unlessEnded<T>(work: Promise<T>): Promise<T | undefined> {
    try {
      return await this.wait(work);
    } catch (error) {
      if (error instanceof Interrupted) return undefined;
      throw error;
    }
  }

  /** Waits for a lagging node, and leaves the node if the lag persists. */
  awaitReplica(): Promise<void> {
    if (++this.laggingReads % MAX_LAGGING_READS === 0) this.channel.failOver();
    return this.pause("the node lags, or the stream's last event is lost");
  }

  private endAfter(ms: number, limitMs: number): void {
    const timer = setTimeout(() => {
      const remainingMs = this.progress.advancedAt + limitMs - performance.now();
      if (remainingMs > 0) this.endAfter(remainingMs, limitMs);
      else this.end(new Error(`${limitMs} ms have passed`));
    }, ms);
    this.removeLimit = () => clearTimeout(timer);
  }

  private async sendWrites(
    commands: readonly Command[],
    destination: Destination,
    isTransaction: boolean,
    mayBeStored = false,
  ): Promise<Reply> {
    let failure: SierraError | undefined;
    await CALLER_HAS_YIELDED;
    const route = this.channel.route(destination);
    while (!this.ending) {
      const connection = route.tryEnter();
      if (!connection) {
        await this.unlessEnded(route.awaitTurn());
        continue;
      }
      let isSent = false;
      try {
        if (!connection.isReady) await this.wait(connection.opened);
        if (isTransaction && connection.isReady && !connection.guardsTransactions) {
          // The server could execute the writes behind a rejected MULTI one by one.
          await this.wait(connection.send([["MULTI"], ["EXEC"]]));
        }
        if (this.ending || !connection.isReady) continue;
        isSent = true;
        const replies = await this.wait(connection.send(commands, this));
        const reply = replies[replies.length - 1];
        route.onWritten(commands, reply);
        return reply;
      } catch (error) {
        if (error instanceof Interrupted) {
          if (isSent) {
            connection.onWriteCancelled();
            await nextTurn(); // node-redis writes in this turn, which must precede the call's error
          }
          mayBeStored ||= isSent;
          break;
        }
        if (!isTransient(error)) {
          // Only a conflict proves that an earlier attempt has stored nothing.
          const isInDoubt = mayBeStored && !(error instanceof WrongVersionError);
          throw isInDoubt ? new RetryTimeoutError(true, error) : error;
        }
        mayBeStored ||= isSent && isOutcomeUnknown(error);
        await this.recover(route, connection, error, failure);
        failure = error;
      } finally {
        route.leave(); // only after the pause, so that no later request overtakes the retry
      }
    }
    throw new RetryTimeoutError(mayBeStored, failure ?? this.ending?.reason);
  }

  private async recover(
    route: Route,
    failed: Link,
    error: SierraError,
    previous?: SierraError,
  ): Promise<void> {
    const nextNode = route.onFailure(failed, error);
    if (error instanceof DisplacedError) return;
    if (!previous || previous instanceof DisplacedError) {
      console.warn("sierradb: retrying after", error.message);
    }
    await this.backOff();
    if (nextNode) await this.unlessEnded(nextNode);
  }

  /** Waits for a random, growing time, or until the call ends. */
  private async backOff(): Promise<void> {
    if (this.ending) return;
    await new Promise<void>((resolve) => {
      const wake = (): void => {
        clearTimeout(timer);
        this.interrupts.delete(wake);
        resolve();
      };
      const timer = setTimeout(wake, Math.random() * this.backoffMs);
      this.interrupts.add(wake);
    });
    this.backoffMs = Math.min(2 * this.backoffMs, MAX_BACKOFF_MS);
  }

  /** Waits for a result, or throws `Interrupted` when the call ends. */
  private wait<T>(result: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      if (this.ending) reject(new Interrupted());
      this.interrupts.add(reject);
      void result.then(resolve, reject).then(() => this.interrupts.delete(reject));
    });
  }
}
