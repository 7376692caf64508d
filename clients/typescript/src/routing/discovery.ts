import { BACKGROUND, Connection, type Gate } from "../connection.js";
import type { Endpoint, Endpoints } from "../endpoints.js";
import { Schedule } from "./schedule.js";
import { parseTopology, type Topology } from "./topology.js";

const NO_LEADER = -1;

/**
 * Finds the nodes and leaders of a cluster, and connects to the nodes, all in the background. Only
 * open connections are handed out, so no call waits for an address that is unreachable from here.
 */
export class Discovery {
  /** The index of each partition's leader. Only a hint, because any node answers any command. */
  private leaders = new Map<number, number>();
  /** The connections for routed requests, by node index. */
  private readonly routes = new Map<number, Connection>();
  /** Also contains the connections that are opening or draining. */
  private readonly connections = new Set<Connection>();
  private readonly schedule = new Schedule(() => this.refresh());
  private current?: Connection;
  private isStopped = false;

  constructor(
    private readonly endpoints: Endpoints,
    private readonly gate: Gate,
    private readonly clusterId: string,
  ) {}

  /** Takes note of the channel's new connection. */
  onConnected(current: Connection): void {
    this.current = current;
    this.refreshSoon();
  }

  /** Whether the cluster has reported that the partition has no leader. */
  isLeaderless(partition: number): boolean {
    return this.leaders.get(partition) === NO_LEADER;
  }

  /** Returns an open connection to the leader, unless the current connection is the best choice. */
  routeTo(partition: number): Connection | undefined {
    const leader = this.leaders.get(partition);
    if (leader === undefined || this.isCurrent(leader)) return undefined;
    const route = this.routes.get(leader);
    if (!route || route.isReady) return route;
    this.routes.delete(leader);
    this.refreshSoon();
    return undefined;
  }

  onLeader(partition: number, leader: number): void {
    if (this.leaders.get(partition) === leader) return;
    this.leaders.set(partition, leader);
    this.refreshSoon();
  }

  /** Sends a partition's requests to the current node until the cluster names its leader again. */
  forgetLeader(partition: number): void {
    if (!this.isLeaderless(partition)) this.leaders.delete(partition);
    this.refreshSoon();
  }

  /** Routes nothing to a node until the cluster names it as a leader again. */
  onFailure(node: number | undefined): void {
    for (const [partition, leader] of this.leaders) {
      if (leader === node) this.leaders.delete(partition);
    }
    this.refreshSoon();
  }

  refreshSoon(): void {
    this.schedule.hurry();
  }

  /** Ends the background work, and closes each connection once its requests have their replies. */
  drain(): void {
    this.isStopped = true;
    this.schedule.stop();
    for (const connection of this.connections) connection.drain();
  }

  close(): void {
    this.drain();
    for (const connection of this.connections) connection.close();
  }

  private async refresh(): Promise<void> {
    const topology = await this.readTopology();
    if (this.isStopped) return;
    if (topology) {
      this.leaders = topology.leaders;
      this.endpoints.retainDiscovered(({ node }) => topology.nodes.has(node));
    }
    this.retainRoutes((node) => this.isWanted(node, topology));
    await Promise.all(this.unusedListed().map((endpoint) => this.connect(endpoint, topology)));
    if (!topology) return;
    await Promise.all(this.advertised(topology).map((each) => this.connect(each, topology)));
  }

  /** Returns undefined if no node answers, or if the client may use only the listed addresses. */
  private async readTopology(): Promise<Topology | undefined> {
    if (!this.endpoints.discovers) return undefined;
    for (const source of [this.current, ...this.routes.values()]) {
      if (!source?.isReady || this.isStopped || !(await source.leadsToOwnStore())) continue;
      try {
        const [info] = await source.send([["INFO", "cluster"]], BACKGROUND);
        const topology = parseTopology(String(info), this.endpoints.usesTls);
        if (topology.nodes.size > 0) return topology;
      } catch {
        // The node has failed, or the user may not run INFO.
      }
    }
    return undefined;
  }

  private retainRoutes(isRetained: (node: number) => boolean): void {
    for (const [node, route] of this.routes) {
      if (route.isReady && isRetained(node)) continue;
      this.routes.delete(node);
      route.drain();
    }
    for (const connection of this.connections) {
      if (connection.isClosed) this.connections.delete(connection);
    }
  }

  private unusedListed(): Endpoint[] {
    const open = [this.current, ...this.routes.values()].filter((each) => each?.isReady);
    return this.endpoints.listed.filter((listed) => !open.some((it) => it?.endpoint === listed));
  }

  /** Returns the advertised addresses of the nodes that have no connection yet. */
  private advertised(topology: Topology): Endpoint[] {
    const { clusterId } = this;
    return [...topology.nodes].flatMap(([node, { address, upSinceMillis }]) =>
      address && this.isWanted(node, topology) && !this.routes.has(node)
        ? [this.endpoints.endpointAt(address, { clusterId, node, upSinceMillis })]
        : [],
    );
  }

  /** Opens a connection, and keeps it if it is the best way to a node of the cluster. */
  private async connect(endpoint: Endpoint, topology?: Topology): Promise<void> {
    if (this.isStopped) return;
    const purpose = { gate: this.gate, isRoute: true, isBackground: true };
    const connection = new Connection(endpoint, purpose, (fault) => {
      if (![...this.routes.values()].includes(connection)) return;
      this.endpoints.leave(endpoint, fault);
      this.onFailure(connection.membership?.node);
    });
    this.connections.add(connection);
    await connection.opened.catch(() => {}); // the next refresh tries again
    const { membership } = connection;
    if (!connection.isReady || membership?.clusterId !== this.clusterId) return connection.close();

    const other = this.routes.get(membership.node);
    const hasListedRoute = other?.isReady && !other.endpoint.identity;
    if (hasListedRoute || !this.isWanted(membership.node, topology)) return connection.close();
    other?.drain();
    this.routes.set(membership.node, connection);
    this.endpoints.onVerified(endpoint);
  }

  private isWanted(node: number, topology?: Topology): boolean {
    return !this.isCurrent(node) && (!topology || topology.nodes.get(node)?.isUp === true);
  }

  private isCurrent(node: number): boolean {
    return this.current?.isReady === true && this.current.membership?.node === node;
  }
}
