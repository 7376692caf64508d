import type { RedisClientType } from "redis";
import { Connection } from "./connection.js";
import { type Endpoint, Endpoints } from "./endpoints.js";
import type { Destination } from "./partition-key.js";
import { Router } from "./routing/router.js";
import { Shortcut } from "./shortcut.js";
import { directRoute, type Link, type Route, type Transport } from "./transport.js";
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
  private current?: Connection;

  /** `blockMs` is how long the server may hold back a reply on purpose. */
  constructor(
    readonly endpoints: Endpoints,
    private readonly blockMs = 0,
  ) {
    if (blockMs === 0) this.router = new Router(endpoints, this.direct);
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
    const channel = new Channel(Endpoints.fromClient(client.options, discovers));
    // Applications rely on this listener: without one, a lost connection ends the process.
    client.on("error", () => {});
    client.on("end", () => channel.drain());
    channelsOfClients.set(redis, channel);
    return channel;
  }

  requireServer(): Endpoints {
    return this.endpoints;
  }

  /** Returns the connection, which may still be opening. */
  connection(): Connection {
    if (this.current && this.endpoints.isOutdated(this.current.endpoint)) this.drainCurrent();
    if (!this.current?.takesRequests) this.current = this.connect(this.endpoints.current);
    return this.current;
  }

  route(destination?: Destination): Route {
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

  /** Gives up the connections, and lets their requests complete. */
  drain(): void {
    this.drainCurrent();
    this.router?.drain();
  }

  disconnect(): void {
    this.current?.abandon();
    this.router?.close();
  }

  private connect(endpoint: Endpoint): Connection {
    const connection = new Connection(endpoint, { blockMs: this.blockMs }, (fault) => {
      this.endpoints.leave(endpoint, fault);
      this.router?.refreshSoon();
    });
    const onOpened = (): void => {
      if (!connection.isReady || this.endpoints.isOutdated(endpoint)) return;
      this.router?.onConnected(connection);
    };
    connection.opened.then(onOpened, () => {}); // the waiting calls handle a failure
    return connection;
  }

  private drainCurrent(): void {
    this.current?.drain();
    this.current = undefined;
  }
}
