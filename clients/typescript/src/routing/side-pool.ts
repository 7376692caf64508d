import type { Connection } from "../connection.js";
import { DisplacedError, WrongVersionError } from "../errors.js";
import type { Command, Reply } from "../protocol.js";
import type { Caller, Link } from "../transport.js";

export const MAX_SIDE_CONNECTIONS = 16;

/** The requests of one partition, which wait in the client until they have a side connection. */
export class SideLink implements Link {
  private readonly opening = Promise.withResolvers<void>();
  private connection?: Connection;
  private isOpen = false;

  /** Calls `onAnswered` for each reply that shows that the partition has a leader. */
  constructor(
    readonly partition: number,
    readonly pool: SidePool,
    private readonly onAnswered: () => void,
  ) {
    this.opening.promise.catch(() => {}); // all calls can have ended
  }

  get opened(): Promise<void> {
    const isLost = this.isOpen && !this.isReady;
    return isLost ? Promise.reject(new DisplacedError()) : this.opening.promise;
  }

  get isReady(): boolean {
    return this.isOpen && this.connection?.isReady === true;
  }

  get guardsTransactions(): boolean {
    return this.connection?.guardsTransactions ?? false;
  }

  attach(connection: Connection): void {
    this.connection = connection;
    connection.opened.then(() => {
      this.isOpen = true;
      this.opening.resolve();
    }, this.opening.reject);
  }

  fail(error: unknown): void {
    this.opening.reject(error);
  }

  async send(commands: readonly Command[], caller?: Caller): Promise<Reply[]> {
    if (!this.connection?.isReady) throw new DisplacedError();
    try {
      const replies = await this.connection.send(commands, caller);
      if (caller) this.onAnswered(); // the test of MULTI has no caller, and needs no leader
      return replies;
    } catch (error) {
      if (error instanceof WrongVersionError) this.onAnswered();
      throw error;
    }
  }

  /** The silence of a partition says nothing about its node. */
  leaveIfSilent(): void {}

  onWriteCancelled(): void {
    this.connection?.closeIfUnneeded();
  }

  close(): void {
    this.connection?.close();
  }
}

/** A bounded number of connections to one node, each of which serves one partition at a time. */
export class SidePool {
  private readonly holders = new Map<Connection, SideLink | undefined>();
  private readonly waiting = new Set<SideLink>();

  /**
   * `patienceOf` says how long another partition must have been silent before the given one takes
   * its place. The least patient partition goes first.
   */
  constructor(
    public connect: () => Connection,
    private readonly patienceOf: (partition: number) => number,
  ) {}

  add(link: SideLink): void {
    this.waiting.add(link);
    this.assign();
  }

  release(link: SideLink): void {
    this.waiting.delete(link);
    for (const [connection, holder] of this.holders) {
      if (holder === link) this.holders.set(connection, undefined);
    }
    this.assign();
  }

  /** Gives connections to the waiting partitions, as far as possible. */
  assign(): void {
    while (this.waiting.size > 0) {
      const patienceOf = ({ partition }: SideLink) => this.patienceOf(partition);
      const link = this.waiting.values().reduce((a, b) => (patienceOf(b) < patienceOf(a) ? b : a));
      const connection = this.findIdle() ?? this.openWithin(patienceOf(link));
      if (!connection) return;
      this.waiting.delete(link);
      this.holders.set(connection, link);
      link.attach(connection);
    }
  }

  /** Sends the waiting partitions back to the router. Running requests complete. */
  drain(): void {
    this.failWaiting(new DisplacedError());
    for (const connection of this.holders.keys()) connection.drain();
  }

  close(): void {
    this.drain();
    for (const connection of this.holders.keys()) connection.close();
  }

  private findIdle(): Connection | undefined {
    for (const [connection, holder] of this.holders) {
      if (connection.isClosed) this.holders.delete(connection);
      else if (!holder && connection.isReady && connection.requests === 0) return connection;
    }
    return undefined;
  }

  private openWithin(patienceMs: number): Connection | undefined {
    if (this.holders.size >= MAX_SIDE_CONNECTIONS) {
      const slowest = this.holders.keys().reduce((a, b) => (b.stalledMs > a.stalledMs ? b : a));
      if (slowest.stalledMs < patienceMs) return undefined;
      this.holders.delete(slowest);
      slowest.close(new DisplacedError());
    }
    const connection = this.connect();
    // The others would only wait for the same failure, which can take a socket timeout.
    connection.opened.catch((error: unknown) => this.failWaiting(error));
    return connection;
  }

  private failWaiting(error: unknown): void {
    for (const link of this.waiting) link.fail(error);
    this.waiting.clear();
  }
}
