import type { Connection } from "../connection.js";

/** The time between two calls of `observe`. */
export const CHECK_INTERVAL_MS = 50;
const FIRST_LIMIT_MS = 500;
/** A node that has not been slow for this time gets the first limit again. */
const MEMORY_MS = 15_000;

/**
 * Decides when a shared connection has been silent for too long. A node's limit doubles with each
 * connection that is given up, so that a slow disk does not close them in a loop.
 */
export class StallDetector {
  private silences = new Map<Connection, number>();
  private observedAt = 0;
  /** By the name of the node's address. */
  private readonly slowNodes = new Map<string, { limitMs: number; slowAt: number }>();

  /** Each call adds at most one interval to a silence, because a busy process reads no replies. */
  observe(connections: Iterable<Connection>): void {
    const now = performance.now();
    for (const [name, { slowAt }] of this.slowNodes) {
      if (now - slowAt >= MEMORY_MS) this.slowNodes.delete(name);
    }
    const earlier = this.silences;
    this.silences = new Map();
    for (const connection of connections) {
      const hasAnswered = connection.hasAnsweredWithin(now - this.observedAt);
      const earlierMs = hasAnswered ? 0 : (earlier.get(connection) ?? 0);
      const silentMs = Math.min(connection.stalledMs, earlierMs + CHECK_INTERVAL_MS);
      this.silences.set(connection, silentMs);
      const slowNode = this.slowNodes.get(connection.endpoint.name);
      if (slowNode && silentMs >= FIRST_LIMIT_MS) slowNode.slowAt = now;
    }
    this.observedAt = now;
  }

  isStalled(connection: Connection): boolean {
    return (this.silences.get(connection) ?? 0) >= this.limitOf(connection);
  }

  onGivenUp(connection: Connection): void {
    const limitMs = 2 * this.limitOf(connection);
    this.slowNodes.set(connection.endpoint.name, { limitMs, slowAt: performance.now() });
  }

  private limitOf({ endpoint }: Connection): number {
    return this.slowNodes.get(endpoint.name)?.limitMs ?? FIRST_LIMIT_MS;
  }
}
