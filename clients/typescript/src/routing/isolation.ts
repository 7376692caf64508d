import { Connection, type Gate } from "../connection.js";
import { DisplacedError } from "../errors.js";
import { type Link, placeholderUntil } from "../transport.js";
import type { Discovery } from "./discovery.js";
import type { Lane } from "./lane.js";
import { SideLink, SidePool } from "./side-pool.js";
import { CHECK_INTERVAL_MS, StallDetector } from "./stall-detector.js";

/** A partition's patience doubles with each of its failures. See `SidePool`. */
const MIN_PATIENCE_MS = 250;
const MAX_PATIENCE_MS = 8000;
/** After this time without a side link, all partitions share connections again. */
const CALM_MS = 15_000;

/**
 * Keeps partitions without a leader off the shared connections. A node holds their requests for
 * seconds, and replies in order, so they would delay all others.
 *
 * A stall does not show which partitions lack a leader. After a stall, each partition therefore
 * uses a side connection until it has been answered there.
 */
export class Isolation {
  private isAlert = false;
  private lastNeededAt = 0;
  /** The partitions that were answered on a side connection, and have not failed since. */
  private readonly proven = new Set<number>();
  private readonly failures = new Map<number, number>();
  private readonly links = new Map<number, SideLink>();
  /** By the name of the node's address. */
  private readonly pools = new Map<string, SidePool>();
  private readonly stalls = new StallDetector();
  private timer?: NodeJS.Timeout;

  constructor(
    private readonly lanes: readonly Lane[],
    private readonly discovery: Discovery,
    private readonly gate: Gate,
  ) {}

  /**
   * Returns the link for a partition whose requests go to the node of a shared connection. Returns
   * undefined if earlier attempts must end first.
   */
  linkFor(partition: number, shared: Link): Link | undefined {
    // The check follows the event loop's poll, which reads the replies that have arrived.
    this.timer ??= setInterval(() => setImmediate(() => this.check()), CHECK_INTERVAL_MS).unref();
    const isSuspect = this.isAlert || this.discovery.isLeaderless(partition);
    if (!isSuspect || this.proven.has(partition)) return shared;
    const { isEmpty } = this.lanes[partition];
    return isEmpty ? this.openLink(partition, shared) : this.links.get(partition);
  }

  /** Takes note that a node could not serve a partition, or has kept it waiting. */
  onFailure(partition: number, failed: Link): void {
    this.alert();
    this.proven.delete(partition);
    if (failed !== this.links.get(partition)) return;
    this.failures.set(partition, (this.failures.get(partition) ?? 0) + 1);
    this.release(partition);
  }

  /** Frees the side connection of a partition that has no more use for it. */
  release(partition: number): void {
    const link = this.links.get(partition);
    if (!link) return;
    this.links.delete(partition);
    link.pool.release(link);
  }

  drain(): void {
    this.stopChecks();
    for (const pool of this.pools.values()) pool.drain();
  }

  close(): void {
    this.stopChecks();
    for (const pool of this.pools.values()) pool.close();
  }

  private openLink(partition: number, shared: Link): Link {
    // A node that has not accepted the shared connection needs no further ones.
    if (!(shared instanceof Connection) || !shared.isReady) return placeholderUntil(shared.opened);
    const { endpoint, isRoute } = shared;
    const purpose = { gate: this.gate, isRoute };
    const connect = () => new Connection({ ...endpoint, silentMs: 0 }, purpose, () => {});
    const patienceOf = (each: number) => this.patienceOf(each);
    const pool = this.pools.get(endpoint.name) ?? new SidePool(connect, patienceOf);
    this.pools.set(endpoint.name, pool);
    pool.connect = connect; // a restarted node has a new identity
    const link = new SideLink(partition, pool, () => {
      this.proven.add(partition);
      this.failures.delete(partition);
    });
    this.links.set(partition, link);
    this.lastNeededAt = performance.now();
    pool.add(link);
    return link;
  }

  private patienceOf(partition: number): number {
    if (this.discovery.isLeaderless(partition)) return MAX_PATIENCE_MS;
    return Math.min(MIN_PATIENCE_MS * 2 ** (this.failures.get(partition) ?? 0), MAX_PATIENCE_MS);
  }

  private alert(): void {
    this.isAlert = true;
    this.lastNeededAt = performance.now();
  }

  private check(): void {
    if (!this.timer) return;
    const busy = this.lanes.filter((lane) => lane.attempts > 0);
    this.closeStalledConnections(busy);
    // The failures before an election must not count against the new leader.
    for (const partition of this.failures.keys()) {
      if (this.discovery.isLeaderless(partition)) this.failures.delete(partition);
    }
    for (const pool of this.pools.values()) pool.assign();

    if (this.links.size > 0) {
      this.lastNeededAt = performance.now();
      this.discovery.refreshSoon();
    }
    const isActive = this.isAlert || this.pools.size > 0;
    if (isActive && performance.now() - this.lastNeededAt >= CALM_MS) this.calmDown();
    if (!isActive && busy.length === 0) this.stopChecks();
  }

  private closeStalledConnections(busy: readonly Lane[]): void {
    const shared = busy.map(({ link }) => link).filter((link) => link instanceof Connection);
    this.stalls.observe(new Set(shared));
    for (const { link, attempts } of busy) {
      if (!(link instanceof Connection) || !this.stalls.isStalled(link)) continue;
      if (link.requests <= attempts) continue; // the partition delays only itself
      this.alert();
      this.proven.clear();
      this.stalls.onGivenUp(link);
      link.close(new DisplacedError());
    }
  }

  private calmDown(): void {
    this.isAlert = false;
    this.proven.clear();
    this.failures.clear();
    for (const pool of this.pools.values()) pool.drain();
    this.pools.clear();
  }

  private stopChecks(): void {
    clearInterval(this.timer);
    this.timer = undefined;
  }
}
