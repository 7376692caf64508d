import type { RedisClientType } from "redis";
import { Connection } from "./connection.js";
import { Endpoints } from "./endpoints.js";
import { Shortcut } from "./shortcut.js";
import type { Link, Transport } from "./transport.js";
import type { Queues } from "./turns.js";

/** A client from `createClient` of node-redis, with any version, options and modules. */
export interface RedisClient {
  duplicate: unknown;
  withTypeMapping: unknown;
}

const channelsOfClients = new WeakMap<RedisClient, Channel>();

/** A connection that is opened on demand, and replaced after a failure. */
export class Channel implements Transport {
  readonly shortcuts = {
    appendMany: new Shortcut(),
    divergenceCheck: new Shortcut(),
  };
  readonly queues: Queues = new Map();
  readonly warnedCauses = new Set<string>();

  private current?: Connection;

  /** `blockMs` is how long the server may hold back a reply on purpose. */
  constructor(
    readonly endpoints: Endpoints,
    private readonly blockMs = 0,
  ) {}

  /** Returns the channel that all stores of a client share, since such stores need no closing. */
  static of(redis: RedisClient): Channel {
    const existing = channelsOfClients.get(redis);
    if (existing) return existing;
    if (typeof redis?.duplicate !== "function" || !("options" in redis)) {
      throw new TypeError("expected a client from createClient; for URLs, use Store.connect");
    }
    const client = redis as RedisClientType;
    const channel = new Channel(Endpoints.fromClient(client.options));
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
    if (!this.current?.takesRequests) {
      const endpoint = this.endpoints.current;
      this.current = new Connection(endpoint, this.blockMs, (fault) =>
        this.endpoints.leave(endpoint, fault),
      );
    }
    return this.current;
  }

  /** Sends later requests to the next node, if there is another one. */
  failOver(failed: Link | undefined = this.current): void {
    if (!this.current || failed !== this.current) return;
    const { endpoint } = this.current;
    this.endpoints.leave(endpoint, "refusal");
    if (this.endpoints.current !== endpoint) this.drain();
  }

  /** Gives up the connection, and lets its requests complete. */
  drain(): void {
    this.current?.drain();
    this.current = undefined;
  }

  disconnect(): void {
    this.current?.abandon();
  }
}
