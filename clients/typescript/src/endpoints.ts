import { isIP } from "node:net";
import { type ConnectionOptions as TlsOptions, createSecureContext } from "node:tls";
import type { RedisClientOptions } from "redis";
import { checkTimeout } from "./arguments.js";

const DEFAULT_SOCKET_TIMEOUT_MS = 10_000;
const CONNECT_TIMEOUT_MS = 2000;
/** How long a silent node is avoided, since each try costs a socket timeout. */
const QUARANTINE_MS = 30_000;
/** Limits the reconnections while all nodes refuse a request, as for an offline partition. */
const MIN_STAY_MS = 1000;

export interface ConnectionOptions {
  /** The user for URLs without credentials. */
  username?: string;
  /** The password for URLs without credentials. */
  password?: string;
  /** Options for `rediss://` URLs, such as `ca`, `cert` and `key`. */
  tls?: TlsOptions;
  /** How long a node may be silent before the store moves to the next. The default is 10,000. */
  socketTimeoutMs?: number;
}

/** How to connect to one node. */
export interface Endpoint {
  readonly options: RedisClientOptions;
  readonly socketTimeoutMs: number;
  /** How long abandoned connections have waited since the node last answered a request. */
  silentMs: number;
}

/** Why a node is left. After a refusal, its connection still works. */
export type Fault = "refusal" | "disconnection" | "silence";

/** The nodes of a store, and the one that new connections use. */
export class Endpoints {
  private index = 0;
  private stayUntil = 0;
  private readonly quarantineEnds = new Map<Endpoint, number>();

  private constructor(private readonly all: readonly Endpoint[]) {}

  static fromUrls(urls: readonly string[], options: ConnectionOptions): Endpoints {
    if (urls.length === 0) throw new TypeError("connect needs at least one URL");
    checkTimeout("socketTimeoutMs", options.socketTimeoutMs);
    let tls: TlsOptions | undefined;
    const sharedTls = () => (tls ??= withSecureContext(options.tls ?? {}));
    return new Endpoints(urls.map((url) => parseEndpoint(url, options, sharedTls)));
  }

  /** Copies the address, login and protocol of a node-redis client. */
  static fromClient(client: RedisClientOptions = {}): Endpoints {
    const { url, username, password, credentialsProvider, name, RESP } = client;
    const socket = client.socket?.tls ? withSecureContext(client.socket) : client.socket;
    const options = { url, socket, username, password, credentialsProvider, name, RESP };
    return new Endpoints([{ options, socketTimeoutMs: DEFAULT_SOCKET_TIMEOUT_MS, silentMs: 0 }]);
  }

  get current(): Endpoint {
    return this.all[this.index];
  }

  /** Moves to the next node, unless an earlier failure has already left this one. */
  leave(failed: Endpoint, fault: Fault): void {
    const now = performance.now();
    if (fault === "silence") this.quarantineEnds.set(failed, now + QUARANTINE_MS);
    if (failed !== this.current) return;
    if (fault === "refusal") {
      if (now < this.stayUntil) return;
      this.stayUntil = now + MIN_STAY_MS;
    }
    const others = [...this.all.slice(this.index + 1), ...this.all.slice(0, this.index)];
    const responsive = others.find((other) => (this.quarantineEnds.get(other) ?? 0) <= now);
    const next = fault === "refusal" ? responsive : (responsive ?? others.at(0));
    if (next) this.index = this.all.indexOf(next);
  }
}

/** Parses the certificates once, instead of for each connection. */
function withSecureContext<T extends TlsOptions>(tls: T): T {
  return { ...tls, secureContext: tls.secureContext ?? createSecureContext(tls) };
}

function parseEndpoint(
  text: string,
  options: ConnectionOptions,
  sharedTls: () => TlsOptions,
): Endpoint {
  const { username, password, tls, socketTimeoutMs = DEFAULT_SOCKET_TIMEOUT_MS } = options;
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (!url?.hostname || !/^rediss?:$/.test(url.protocol) || !/^(\/0?)?$/.test(url.pathname)) {
    // The message omits the URL, which can contain a password.
    throw new TypeError("expected redis[s]://[user:password@]host:port, or an array of such URLs");
  }
  const isSecure = url.protocol === "rediss:";
  if (tls && !isSecure) throw new TypeError("the option tls needs URLs that begin with rediss://");

  const host = url.hostname.replace(/^\[|\]$/g, "");
  const servername = isIP(host) ? undefined : host;
  const tcp = { host, port: Number(url.port || 6379), connectTimeout: CONNECT_TIMEOUT_MS };
  return {
    options: {
      socket: isSecure ? { servername, ...sharedTls(), ...tcp, tls: true } : tcp,
      username: decodeURIComponent(url.username) || username,
      password: decodeURIComponent(url.password) || password,
    },
    socketTimeoutMs,
    silentMs: 0,
  };
}
