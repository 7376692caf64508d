import { unlessAborted } from "../signals.js";
import { RetryableError } from "./checkpoint.js";
import { limits } from "./limits.js";
import {
  closeSocket,
  type DriverClient,
  type DriverPool,
  ignore,
  ignoreErrorEvents,
  type PostgresPool,
  withinTimeout,
} from "./postgres-driver.js";

interface Borrower {
  resolve(client: DriverClient): void;
  reject(error: unknown): void;
}

const lendersOfPools = new WeakMap<PostgresPool, Lender>();

/**
 * Lends the connections of a pool to all read models of the process. While projections run, the
 * lender keeps the last connection that is returned, because requests that wait for a read model
 * can hold all others. Before each use, that connection passes through the pool again.
 */
export class Lender {
  private readonly borrowers: Borrower[] = [];
  /** The number of unanswered calls of `pool.connect`, which cannot be cancelled. */
  private requests = 0;
  private reservations = 0;
  /** The number of connections that borrowers have. */
  private loans = 0;
  /** The idle connection that the lender keeps. */
  private reserved?: DriverClient;
  private endCheck?: NodeJS.Timeout;

  private constructor(readonly pool: DriverPool) {}

  static of(pool: PostgresPool): Lender {
    const lender = lendersOfPools.get(pool) ?? new Lender(pool as DriverPool);
    lendersOfPools.set(pool, lender);
    return lender;
  }

  /** Keeps a connection until the returned function is called. */
  reserve(): () => void {
    if (this.reservations++ === 0) {
      const check = () => this.pool.ending && this.onPoolEnding();
      this.endCheck = setInterval(check, limits.closedCheckIntervalMs).unref();
    }
    return () => {
      if (--this.reservations > 0) return;
      clearInterval(this.endCheck);
      this.takeReserved()?.release();
    };
  }

  checkOpen(): void {
    if (this.pool.ending) throw poolEnded();
  }

  /** Returns the reserved connection or another one, whichever is free first. */
  async borrow(signal: AbortSignal): Promise<DriverClient> {
    this.checkOpen();
    const lent = new Promise<DriverClient>((resolve, reject) => {
      this.borrowers.push({ resolve, reject });
    });
    const borrower = this.borrowers.at(-1)!;
    const reserved = this.takeReserved();
    if (reserved) this.exchange(reserved);
    this.requestConnections();
    try {
      return await unlessAborted(withinTimeout(lent, limits.replyMs), signal);
    } catch (error) {
      const index = this.borrowers.indexOf(borrower);
      if (index >= 0) this.borrowers.splice(index, 1);
      lent.then((client) => this.takeBack(client), ignore);
      throw error;
    }
  }

  takeBack(client: DriverClient): void {
    this.loans--;
    if (this.needsReserve && this.borrowers.length > 0) this.exchange(client);
    else this.keepOrRelease(client);
  }

  /** Closes a borrowed connection instead of returning it to the pool. */
  discard(client: DriverClient): void {
    this.loans--;
    destroy(client);
  }

  /** Whether projections run, and have no connection. A pool of one connection cannot spare it. */
  private get needsReserve(): boolean {
    if (this.reservations === 0 || this.loans > 0 || this.reserved) return false;
    return !this.pool.ending && (this.pool.options?.max ?? 1) > 1;
  }

  /**
   * Returns a used connection to the pool, and requests one ahead of all waiting requests. The pool
   * thus emits `release` and `acquire`, and applies `maxUses` and `maxLifetimeSeconds`.
   */
  private exchange(client: DriverClient): void {
    const waiting = this.pool._pendingQueue?.splice(0) ?? [];
    try {
      client.release();
      void this.requestConnection();
    } finally {
      for (const request of waiting) this.pool._pendingQueue?.push(request);
    }
  }

  private requestConnections(): void {
    for (let count = this.borrowers.length - this.requests; count > 0; count--) {
      void this.requestConnection();
    }
  }

  private async requestConnection(): Promise<void> {
    this.requests++;
    try {
      this.lendOrKeep(await this.connect());
    } catch (error) {
      // A borrower has its own timeout, which began later if the request is left from another one.
      if (!(error instanceof RetryableError)) this.borrowers.shift()?.reject(error);
    } finally {
      this.requests--;
      this.requestConnections();
    }
  }

  private async connect(): Promise<DriverClient> {
    ignoreErrorEvents(this.pool);
    const countBefore = this.pool.totalCount;
    const connecting = this.pool.connect() as Promise<DriverClient>;
    // In a full pool, the request queues behind the attempts that have already begun.
    const clients = this.pool._clients ?? [];
    const attempts = clients
      .slice(this.pool.totalCount > countBefore ? -1 : 0)
      .filter(isConnecting);
    try {
      return await withinTimeout(connecting, limits.replyMs);
    } catch (error) {
      connecting.then((client) => this.lendOrKeep(client), ignore);
      if (error instanceof RetryableError) {
        await Promise.all(attempts.filter(isConnecting).map(endAttempt));
      }
      throw error;
    }
  }

  private lendOrKeep(client: DriverClient): void {
    ignoreErrorEvents(client);
    const borrower = this.borrowers.shift();
    if (!borrower) return this.keepOrRelease(client);
    this.loans++;
    borrower.resolve(client);
  }

  private keepOrRelease(client: DriverClient): void {
    if (this.needsReserve) this.reserved = client.on("error", this.onReservedLost);
    else client.release();
  }

  private takeReserved(): DriverClient | undefined {
    const { reserved } = this;
    this.reserved = undefined;
    return reserved?.off("error", this.onReservedLost);
  }

  private readonly onReservedLost = (): void => {
    const reserved = this.takeReserved();
    if (reserved) destroy(reserved);
  };

  /** `pool.end` waits for the reserved connection, and never answers the queued requests. */
  private onPoolEnding(): void {
    this.takeReserved()?.release();
    for (const borrower of this.borrowers.splice(0)) borrower.reject(poolEnded());
  }
}

function destroy(client: DriverClient): void {
  client.release(true);
  closeSocket(client);
}

function poolEnded(): Error {
  return new Error("Cannot use a pool after calling end on the pool");
}

function isConnecting(client: DriverClient): boolean {
  return client._connecting === true && client.connection?.stream?.destroyed === false;
}

/** The pool offers no way to end a silent attempt, which would occupy its place forever. */
function endAttempt(client: DriverClient): Promise<void> {
  return new Promise((resolve) => {
    ignoreErrorEvents(client);
    client.once("end", resolve);
    closeSocket(client);
  });
}
