import type { Connection } from "../connection.js";
import type { Endpoints } from "../endpoints.js";
import { type Destination, partitionOf } from "../partition-key.js";
import { type Command, field, type Reply } from "../protocol.js";
import type { Route } from "../transport.js";
import { Discovery } from "./discovery.js";
import { Lane } from "./lane.js";

/** Sends the requests of a partition to its leader, which saves the cluster a round trip. */
export class Router {
  /** Absent for a single server, and until the channel has connected. */
  private cluster?: { discovery: Discovery; partitions: number };
  private readonly lanes: Lane[] = [];
  private requests = 0;

  /** `current` takes the requests whose leader is unknown or unreachable. */
  constructor(
    private readonly endpoints: Endpoints,
    private readonly current: Route,
  ) {}

  onConnected(connection: Connection): void {
    const { membership } = connection;
    if (!membership) {
      this.drain();
      this.endpoints.adopt("", connection.endpoint);
      return;
    }
    const discovery = this.cluster?.discovery ?? new Discovery(this.endpoints);
    this.cluster = { discovery, partitions: membership.partitions };
    discovery.onConnected(connection, membership);
  }

  refreshSoon(): void {
    this.cluster?.discovery.refreshSoon();
  }

  /** Returns the route for all attempts of one request. */
  route(destination: Destination): Route {
    if (!this.cluster) return this.current;
    const partition = partitionOf(destination, this.cluster.partitions);
    const lane = (this.lanes[partition] ??= new Lane());
    const position = this.requests++;
    return {
      tryEnter: () => {
        const link = this.cluster?.discovery.routeTo(partition) ?? this.current.tryEnter();
        return link && lane.tryEnter(link) ? link : undefined;
      },
      awaitTurn: () => lane.awaitEmpty(position),
      leave: () => lane.leave(),
      onWritten: (commands, reply) => {
        const leader = leaderIn(commands, reply);
        if (typeof leader === "number") this.cluster?.discovery.onLeader(partition, leader);
      },
      onFailure: (failed) => {
        lane.block();
        this.cluster?.discovery.onFailure(failed.membership?.node);
        this.current.onFailure(failed);
      },
    };
  }

  /** Stops routing until the channel connects again. Running requests complete. */
  drain(): void {
    this.cluster?.discovery.drain();
    this.cluster = undefined;
  }

  close(): void {
    this.cluster?.discovery.close();
    this.cluster = undefined;
  }
}

/** Returns the leader that a node names if it has forwarded an append or a transaction. */
function leaderIn(commands: readonly Command[], reply: Reply): Reply {
  const index = commands.findIndex(([name]) => name === "EAPPEND" || name === "EMAPPEND");
  if (index < 0) return null;
  // The reply to EXEC has no entry for MULTI.
  return field(index === 0 ? reply : (reply as Reply[])[index - 1], "leader");
}
