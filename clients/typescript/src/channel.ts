import type { RedisClientType } from "redis";
import { Connection } from "./connection.js";
import { type Endpoint, Endpoints } from "./endpoints.js";
import { StoreGuard } from "./identity/guard.js";
import type { Destination } from "./partition-key.js";
import { Router } from "./routing/router.js";
import { Shortcut } from "./shortcut.js";
import {
  directRoute,
  type Link,
  placeholderUntil,
  type Route,
  type Transport,
} from "./transport.js";
import type { Queues } from "./turns.js";

/** A client from `createClient` of node-redis, with any version, options and modules. */
export interface RedisClient {
  duplicate: unknown;
  withTypeMapping: unknown;
}

const channelsWithDiscovery = new WeakMap<RedisClient, Channel>();
const channelsWithoutDiscovery = new WeakMap<RedisClient, Channel>();

/**
 * A connection to the current node, which is opened on demand and replaced after a failure. In a
 * cluster, the requests of a partition bypass that node on their way to the leader.
 */
export class Channel implements Transport {
  readonly shortcuts = {
    appendMany: new Shortcut(),
    divergenceCheck: new Shortcut(),
  };
  readonly queues: Queues = new Map();
  readonly warnedCauses = new Set<string>();

  private readonly direct = directRoute(this);
  /** Absent if the channel is for polls, which stay on the current node. */
  private readonly router?: Router;
  private readonly endpoints: Endpoints;
  private current?: Connection;
  private search?: Promise<void>;

  /** `blockMs` is how long the server may hold back a reply on purpose. */
  constructor(
    private readonly guard: StoreGuard,
    private readonly blockMs = 0,
  ) {
    this.endpoints = guard.endpoints;
    if (blockMs === 0) this.router = new Router(guard, this);
  }

  /** Returns the channel that all stores of a client share, since such stores need no closing. */
  static of(redis: RedisClient, discovers: boolean): Channel {
    const channelsOfClients = discovers ? channelsWithDiscovery : channelsWithoutDiscovery;
    const existing = channelsOfClients.get(redis);
    if (existing) return existing;
    if (typeof redis?.duplicate !== "function" || !("options" in redis)) {
      throw new TypeError("expected a client from createClient; for URLs, use Store.connect");
    }
    const client = redis as RedisClientType;
    const channel = new Channel(new StoreGuard(Endpoints.fromClient(client.options, discovers)));
    // Applications rely on this listener: without one, a lost connection ends the process.
    client.on("error", () => {});
    client.on("end", () => channel.drain());
    channelsOfClients.set(redis, channel);
    return channel;
  }

  requireServer(): StoreGuard {
    return this.guard;
  }

  /** Returns the connection, which may still be opening. */
  connection(): Link {
    const starting = this.guard.start();
    if (starting) return placeholderUntil(starting);
    this.guard.onUse();
    if (!this.current?.takesRequests) this.current = this.connect(this.endpoints.current);
    return this.current;
  }

  route(destination?: Destination): Route {
    this.guard.onUse();
    return destination && this.router ? this.router.route(destination) : this.direct;
  }

  /** Sends later requests to the next node, if there is another one. */
  failOver(failed: Link | undefined = this.current): void {
    if (!this.current || failed !== this.current) return;
    const { endpoint } = this.current;
    this.router?.refreshSoon();
    this.endpoints.leave(endpoint, "refusal");
    if (this.endpoints.current !== endpoint) this.drainCurrent();
  }

  /** Like `failOver`, but the other requests stay on the current node until the next has answered. */
  async failOverToWorkingNode(failed: Link): Promise<void> {
    if (failed !== this.current) return;
    await (this.search ??= this.findWorkingNode(failed).finally(() => (this.search = undefined)));
  }

  /** Gives up the connections, and lets their requests complete. */
  drain(): void {
    this.drainCurrent();
    this.router?.drain();
    if (this.router) this.guard.stop();
  }

  disconnect(): void {
    this.current?.abandon();
    this.current = undefined;
    this.router?.close();
    if (this.router) this.guard.stop();
  }

  private connect(endpoint: Endpoint): Connection {
    const purpose = { gate: this.guard, blockMs: this.blockMs };
    const connection = new Connection(endpoint, purpose, (fault) => {
      this.endpoints.leave(endpoint, fault);
      this.router?.refreshSoon();
    });
    const onOpened = (): void => {
      if (connection.isReady) this.router?.onConnected(connection);
    };
    connection.opened.then(onOpened, () => {}); // the waiting calls handle a failure
    return connection;
  }

  private async findWorkingNode(failed: Link): Promise<void> {
    for (const endpoint of this.endpoints.alternativesAfterRefusal()) {
      const isWorking = await this.guard.findsOwnNode([endpoint]);
      if (failed !== this.current) return;
      if (!isWorking) continue;
      this.endpoints.choose(endpoint);
      return this.drainCurrent();
    }
  }

  private drainCurrent(): void {
    this.current?.drain();
    this.current = undefined;
  }
}
