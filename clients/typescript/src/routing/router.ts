import type { Channel } from "../channel.js";
import type { Connection } from "../connection.js";
import { DisplacedError, hasCode, type SierraError } from "../errors.js";
import type { StoreGuard } from "../identity/guard.js";
import { type Destination, partitionOf } from "../partition-key.js";
import { type Command, field, type Reply } from "../protocol.js";
import { directRoute, type Link, placeholderUntil, type Route } from "../transport.js";
import { Discovery } from "./discovery.js";
import { Isolation } from "./isolation.js";
import { Lane } from "./lane.js";
import { SideLink } from "./side-pool.js";

interface Cluster {
  readonly id: string;
  /** The guard's count of moves when the channel connected. */
  readonly moves: number;
  readonly partitions: number;
  readonly discovery: Discovery;
  readonly isolation: Isolation;
}

/** Sends the requests of a partition to its leader, which saves the cluster a round trip. */
export class Router {
  /** Absent for a single server, and until the channel has connected. */
  private cluster?: Cluster;
  private isSingleServer = false;
  private readonly lanes: Lane[] = [];
  private readonly direct: Route;
  private requests = 0;

  /** The channel's current node takes the requests whose leader is unknown or unreachable. */
  constructor(
    private readonly guard: StoreGuard,
    private readonly channel: Channel,
  ) {
    this.direct = directRoute(channel);
  }

  onConnected(connection: Connection): void {
    const { membership } = connection;
    const { guard, cluster } = this;
    if (cluster?.id !== membership?.clusterId || cluster?.moves !== guard.moves) this.drain();
    this.isSingleServer = !membership;
    if (!membership) return;
    if (!this.cluster) {
      const { clusterId: id, partitions } = membership;
      const discovery = new Discovery(guard.endpoints, guard, id);
      const isolation = new Isolation(this.lanes, discovery, guard);
      this.cluster = { id, moves: guard.moves, partitions, discovery, isolation };
    }
    this.cluster.discovery.onConnected(connection);
  }

  refreshSoon(): void {
    this.cluster?.discovery.refreshSoon();
  }

  /** Returns the route for all attempts of one request. */
  route(destination: Destination): Route {
    if (this.isSingleServer) return this.direct;
    const position = this.requests++;
    if (this.cluster) return this.routeIn(this.cluster, destination, position);

    // The partition is unknown until the channel has connected.
    let route = this.direct;
    return {
      tryEnter: () => {
        if (route === this.direct && this.cluster) {
          route = this.routeIn(this.cluster, destination, position);
        }
        const link = route.tryEnter();
        return link && !link.isReady && route === this.direct
          ? placeholderUntil(link.opened)
          : link;
      },
      awaitTurn: () => route.awaitTurn(),
      leave: () => route.leave(),
      onWritten: (commands, reply) => route.onWritten(commands, reply),
      onFailure: (failed, error) => route.onFailure(failed, error),
    };
  }

  /** Stops routing until the channel connects again. Running requests complete. */
  drain(): void {
    this.cluster?.discovery.drain();
    this.cluster?.isolation.drain();
    this.cluster = undefined;
  }

  close(): void {
    this.cluster?.discovery.close();
    this.cluster?.isolation.close();
    this.cluster = undefined;
  }

  private routeIn({ partitions }: Cluster, destination: Destination, position: number): Route {
    const partition = partitionOf(destination, partitions);
    const lane = (this.lanes[partition] ??= new Lane());
    let shared: Link;
    return {
      tryEnter: () => {
        shared = this.cluster?.discovery.routeTo(partition) ?? this.channel.connection();
        const link = this.cluster ? this.cluster.isolation.linkFor(partition, shared) : shared;
        return link && lane.tryEnter(link) ? link : undefined;
      },
      awaitTurn: () => lane.awaitEmpty(position),
      leave: () => {
        lane.leave();
        if (lane.attempts === 0) this.cluster?.isolation.release(partition);
      },
      onWritten: (commands, reply) => {
        const leader = leaderIn(commands, reply);
        if (typeof leader === "number") this.cluster?.discovery.onLeader(partition, leader);
      },
      onFailure: (failed, error) => {
        lane.block();
        const isOfPartition =
          failed instanceof SideLink ||
          error instanceof DisplacedError ||
          hasCode(error, "TRYAGAIN");
        if (isOfPartition) return this.onPartitionFailure(partition, failed, shared, error);
        this.cluster?.discovery.onFailure(failed.membership?.node);
        this.channel.failOver(failed);
      },
    };
  }

  /** Lets a partition try another node, in a way that delays no other partition. */
  private async onPartitionFailure(
    partition: number,
    failed: Link,
    shared: Link,
    error: SierraError,
  ): Promise<void> {
    if (!this.cluster) return;
    const { discovery, isolation } = this.cluster;
    isolation.onFailure(partition, failed);
    if (error instanceof DisplacedError) return;
    discovery.forgetLeader(partition);
    await this.channel.failOverToWorkingNode(shared);
  }
}

/** Returns the leader that a node names if it has forwarded an append or a transaction. */
function leaderIn(commands: readonly Command[], reply: Reply): Reply {
  const index = commands.findIndex(([name]) => name === "EAPPEND" || name === "EMAPPEND");
  if (index < 0) return null;
  // The reply to EXEC has no entry for MULTI.
  return field(index === 0 ? reply : (reply as Reply[])[index - 1], "leader");
}
