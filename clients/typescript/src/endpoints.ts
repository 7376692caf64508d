import { isIP } from "node:net";
import { type ConnectionOptions as TlsOptions, createSecureContext } from "node:tls";
import type { RedisClientOptions } from "redis";
import { checkTimeout } from "./arguments.js";
import { canLogInLater } from "./login.js";
import type { Identity } from "./routing/identity.js";
import type { Address } from "./routing/topology.js";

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
  /** The host and port, or the path of a socket. */
  readonly name: string;
  readonly options: RedisClientOptions;
  readonly socketTimeoutMs: number;
  /** What the node at a discovered address must prove before the login. Absent if it is listed. */
  readonly identity?: Identity;
  /** How long abandoned connections have waited since the node last answered a request. */
  silentMs: number;
}

/** Why a node is left. After a refusal, its connection still works. */
export type Fault = "refusal" | "disconnection" | "silence";

/** The nodes of a store, and the one that new connections use. */
export class Endpoints {
  private chosen: Endpoint;
  private stayUntil = 0;
  private readonly quarantineEnds = new WeakMap<Endpoint, number>();
  /** The advertised addresses that have worked, by node index. */
  private readonly discovered = new Map<number, Endpoint>();

  /** `template` has the login and the TLS settings for discovered nodes. */
  private constructor(
    readonly listed: readonly Endpoint[],
    private readonly template: Endpoint,
    readonly discovers: boolean,
  ) {
    this.chosen = listed[0];
  }

  static fromUrls(
    urls: readonly string[],
    options: ConnectionOptions,
    discovers: boolean,
  ): Endpoints {
    if (urls.length === 0) throw new TypeError("connect needs at least one URL");
    checkTimeout("socketTimeoutMs", options.socketTimeoutMs);
    let tls: TlsOptions | undefined;
    const sharedTls = () => (tls ??= withSecureContext(options.tls ?? {}));
    const endpoints = urls.map((url) => parseEndpoint(url, options, sharedTls));
    const template = endpoints.find(({ options }) => options.socket?.tls) ?? endpoints[0];
    const listed = endpoints.map((endpoint) => withServerName(endpoint));
    return new Endpoints(listed, template, discovers);
  }

  /** Copies the address, login and protocol of a node-redis client. */
  static fromClient(client: RedisClientOptions = {}, discovers: boolean): Endpoints {
    const { url, username, password, credentialsProvider, name, RESP } = client;
    const socket = client.socket?.tls ? withSecureContext(client.socket) : client.socket;
    const options = { url, socket, username, password, credentialsProvider, name, RESP };
    const socketTimeoutMs = DEFAULT_SOCKET_TIMEOUT_MS;
    const endpoint = { name: nameOf(options), options, socketTimeoutMs, silentMs: 0 };
    return new Endpoints([endpoint], endpoint, discovers && canLogInLater(options));
  }

  get current(): Endpoint {
    return this.chosen;
  }

  get all(): Endpoint[] {
    return [...this.listed, ...this.discovered.values()];
  }

  get usesTls(): boolean {
    return this.template.options.socket?.tls === true;
  }

  /** Returns the way to an advertised address. It serves for failover only after `onVerified`. */
  endpointAt(address: Address, identity: Identity): Endpoint {
    const { options, socketTimeoutMs } = this.template;
    const socket = { ...options.socket, ...address, connectTimeout: CONNECT_TIMEOUT_MS };
    if ("path" in socket) delete socket.path;
    const moved = { ...options, url: undefined, socket } as RedisClientOptions;
    const name = nameOf(moved);
    return withServerName({ name, options: moved, socketTimeoutMs, identity, silentMs: 0 });
  }

  onVerified(endpoint: Endpoint): void {
    this.quarantineEnds.delete(endpoint);
    if (endpoint.identity) this.discovered.set(endpoint.identity.node, endpoint);
  }

  retainDiscovered(isRetained: (identity: Identity) => boolean): void {
    for (const [node, { identity }] of this.discovered) {
      if (identity && !isRetained(identity)) this.discovered.delete(node);
    }
  }

  /** Makes a node the current one. */
  choose(endpoint: Endpoint): void {
    this.quarantineEnds.delete(endpoint);
    this.chosen = endpoint;
  }

  /** Prefers the other nodes for a while. */
  avoid(endpoint: Endpoint): void {
    this.quarantineEnds.set(endpoint, performance.now() + QUARANTINE_MS);
  }

  /** Moves to the next node, unless an earlier failure has already left this one. */
  leave(failed: Endpoint, fault: Fault): void {
    if (fault === "silence") this.avoid(failed);
    if (failed !== this.current) return;
    if (fault === "refusal") {
      this.chosen = this.alternativesAfterRefusal().at(0) ?? failed;
    } else {
      const others = this.others();
      this.chosen = others.find((other) => !this.isAvoided(other)) ?? others.at(0) ?? failed;
    }
  }

  /** Returns the nodes to try instead of the current one, or none if that was done just now. */
  alternativesAfterRefusal(): Endpoint[] {
    const now = performance.now();
    if (now < this.stayUntil) return [];
    this.stayUntil = now + MIN_STAY_MS;
    return this.others().filter((other) => !this.isAvoided(other));
  }

  /** Begins with the node after the current one. */
  private others(): Endpoint[] {
    const { all } = this;
    const index = all.indexOf(this.chosen);
    return index < 0 ? all : [...all.slice(index + 1), ...all.slice(0, index)];
  }

  private isAvoided(endpoint: Endpoint): boolean {
    return (this.quarantineEnds.get(endpoint) ?? 0) > performance.now();
  }
}

function nameOf({ url, socket }: RedisClientOptions): string {
  const {
    host = "localhost",
    port = 6379,
    path,
  } = (socket ?? {}) as Partial<Address> & {
    path?: string;
  };
  const parsed = url ? URL.parse(url) : null;
  if (parsed?.hostname) return `${parsed.hostname}:${parsed.port || 6379}`;
  return path ?? `${isIP(host) === 6 ? `[${host}]` : host}:${port}`;
}

/** Parses the certificates once, instead of for each connection. */
function withSecureContext<T extends TlsOptions>(tls: T): T {
  return { ...tls, secureContext: tls.secureContext ?? createSecureContext(tls) };
}

/** Names the host in the TLS handshake, unless the application has chosen another name. */
function withServerName(endpoint: Endpoint): Endpoint {
  const { socket } = endpoint.options;
  if (!socket?.tls || !socket.host || isIP(socket.host)) return endpoint;
  const options = { ...endpoint.options, socket: { servername: socket.host, ...socket } };
  return { ...endpoint, options };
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
  const tcp = { host, port: Number(url.port || 6379), connectTimeout: CONNECT_TIMEOUT_MS };
  return {
    name: nameOf({ socket: tcp }),
    options: {
      socket: isSecure ? { ...sharedTls(), ...tcp, tls: true } : tcp,
      username: decodeURIComponent(url.username) || username,
      password: decodeURIComponent(url.password) || password,
    },
    socketTimeoutMs,
    silentMs: 0,
  };
}
