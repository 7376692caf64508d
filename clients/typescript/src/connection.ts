import { ConnectionTimeoutError, ErrorReply, type RedisClientOptions, RESP_TYPES } from "redis";
import { MAX_TIMER_MS } from "./arguments.js";
import type { Endpoint, Fault } from "./endpoints.js";
import { DisplacedError, errorOf, hasCode, isTransient, SierraError } from "./errors.js";
import { type Lineage, parseLineage } from "./identity/lineage.js";
import { loginCommand, withoutHandshake } from "./login.js";
import type { Command, Reply } from "./protocol.js";
import { newClient, type NodeRedisClient } from "./redis-clients.js";
import { connectAndIdentify, type Identity } from "./routing/identity.js";
import { type Membership, parseMembership } from "./routing/topology.js";
import { checkServerVersion } from "./server-version.js";
import type { Caller, Link } from "./transport.js";

/** A node counts as silent if a caller gives up after this time without any reply. */
const SUSPICIOUS_SILENCE_MS = 1500;
/** A silent leader is left this soon, because the current node can repeat its requests. */
const ROUTE_TIMEOUT_MS = 2000;
/** The time that a request needs for its size, on a slow network and disk, is no stall. */
const MIN_BYTES_PER_MS = 5000;

/** The caller of requests that nobody waits for, and that do not keep the process alive. */
export const BACKGROUND: Caller = { hasEnded: true };

const COMMAND_OPTIONS = {
  typeMapping: { [RESP_TYPES.BLOB_STRING]: Buffer, [RESP_TYPES.MAP]: Array },
  timeout: undefined, // would drop single commands from a transaction
};

/** Decides whether a connection leads to the client's store. */
export interface Gate {
  /** Throws unless the connection's `lineage` is that of the store. */
  admit(connection: Connection): void;
  /** Returns the error that calls get if an address cannot be used. */
  explain(endpoint: Endpoint, error: SierraError): Promise<SierraError>;
  onClosed(connection: Connection): void;
}

interface Request {
  readonly caller?: Caller;
  readonly commands: readonly Command[];
  readonly sentAt: number;
}

interface Purpose {
  /** Without a gate, the connection only learns its `lineage`, and never becomes ready. */
  gate?: Gate;
  /** How long the server may hold back a reply on purpose. */
  blockMs?: number;
  /** Whether the connection is for requests that the current node can repeat. */
  isRoute?: boolean;
  /** Whether the process can end while the connection opens. */
  isBackground?: boolean;
}

/** One socket, shared by concurrent requests. Keeps the process alive only during a request. */
export class Connection implements Link {
  /** Settles when the login has succeeded or failed. */
  readonly opened: Promise<void>;
  /** Whether writes can follow MULTI without a test that the server accepts MULTI. */
  guardsTransactions = false;
  membership?: Membership;
  lineage: Lineage = { ancestors: [] };
  readonly isRoute: boolean;

  private readonly gate?: Gate;
  private readonly blockMs: number;
  /** The caller of the requests that open the connection. */
  private readonly opener?: Caller;
  private readonly client: NodeRedisClient;
  private readonly teardown = new AbortController();
  private readonly silence: NodeJS.Timeout;
  /** The functions that reject the unanswered requests, oldest first. */
  private readonly pending = new Map<(error: SierraError) => void, Request>();
  private silentSince = 0;
  private answeredAt = -Infinity;
  /** The time of the fastest reply. */
  private roundTripMs = Infinity;
  private state: "opening" | "ready" | "draining" | "closed" = "opening";

  /** Calls `onLost` if the node fails, closes the connection or does not reply in time. */
  constructor(
    readonly endpoint: Endpoint,
    { gate, blockMs = 0, isRoute = false, isBackground = false }: Purpose,
    private readonly onLost: (fault: Fault) => void,
  ) {
    this.blockMs = blockMs;
    this.gate = gate;
    this.isRoute = isRoute;
    this.opener = isBackground ? BACKGROUND : undefined;
    const options = endpoint.identity ? withoutHandshake(endpoint.options) : endpoint.options;
    const maxTimeoutMs = isRoute ? ROUTE_TIMEOUT_MS : MAX_TIMER_MS;
    const socketTimeoutMs = Math.min(endpoint.socketTimeoutMs + blockMs, maxTimeoutMs);
    this.client = newClient({
      ...options,
      socket: {
        ...options.socket,
        reconnectStrategy: false,
        socketTimeout: undefined,
        signal: this.teardown.signal,
      },
      commandOptions: COMMAND_OPTIONS,
      maintNotifications: "disabled",
    } as RedisClientOptions);
    this.client.on("error", (error) => this.fail(error));
    this.client.unref();
    this.silence = setTimeout(() => {
      if (this.pending.size > 0)
        this.fail(new Error(`no reply for ${socketTimeoutMs} ms`), "silence");
    }, socketTimeoutMs).unref();
    this.opened = this.open();
    this.opened.catch((error) => this.fail(error));
  }

  get isReady(): boolean {
    return this.state === "ready";
  }

  get takesRequests(): boolean {
    return this.state === "opening" || this.state === "ready";
  }

  get isClosed(): boolean {
    return this.state === "closed";
  }

  /** The number of unanswered requests. */
  get requests(): number {
    return this.pending.size;
  }

  /** How long the node has held back the reply to the oldest request. */
  get stalledMs(): number {
    const oldest = this.pending.values().next().value;
    if (!oldest || this.state === "opening") return 0;
    const bytes = oldest.commands.flat().reduce((sum, word) => sum + word.length, 0);
    const transferMs = this.roundTripMs + bytes / MIN_BYTES_PER_MS;
    return Math.max(0, performance.now() - this.silentSince - transferMs);
  }

  hasAnsweredWithin(ms: number): boolean {
    return performance.now() - this.answeredAt < ms;
  }

  /** Asks again, because a node can be fenced. Closes a connection that the gate now rejects. */
  async leadsToOwnStore(): Promise<boolean> {
    try {
      await this.greet(BACKGROUND);
      if (!this.isClosed) this.gate?.admit(this);
    } catch (error) {
      this.fail(error);
    }
    return !this.isClosed;
  }

  /** Sends commands in one round trip. Returns their replies, or throws the first error. */
  send(commands: readonly Command[], caller?: Caller): Promise<Reply[]> {
    const replies = commands.map((command) =>
      this.client.sendCommand<Reply>(command, COMMAND_OPTIONS),
    );
    return this.watch(Promise.all(replies), caller, commands);
  }

  /** Closes the connection once all requests have their replies. */
  drain(): void {
    if (this.pending.size === 0 || this.state === "opening") this.close();
    else this.state = "draining";
  }

  /** Sends later requests elsewhere if the node seems silent. Running requests keep waiting. */
  leaveIfSilent(): void {
    if (!this.isReady || this.silentMs() < SUSPICIOUS_SILENCE_MS) return;
    this.drain();
    this.reportSilence();
  }

  /** Discards what remains unsent of a cancelled write, unless other calls need the connection. */
  onWriteCancelled(): void {
    if (this.isNeeded()) this.leaveIfSilent();
    else this.abandon();
  }

  /** Like `onWriteCancelled`, but does not count the silence against the node. */
  closeIfUnneeded(): void {
    if (!this.isNeeded()) this.close(new DisplacedError());
  }

  /** Closes the connection. The node's next connection continues to count the silence. */
  abandon(): void {
    if (this.pending.size > 0) this.endpoint.silentMs = this.silentMs();
    this.close();
    if (this.endpoint.silentMs >= SUSPICIOUS_SILENCE_MS) this.reportSilence();
  }

  /** Closes the connection now, and discards the commands that are not yet sent. */
  close(reason: unknown = new Error("the client has closed the connection")): void {
    if (this.isClosed) return;
    this.state = "closed";
    this.gate?.onClosed(this);
    clearTimeout(this.silence);
    for (const reject of this.pending.keys()) reject(translate(reason));
    this.pending.clear();
    if (this.client.isOpen) this.client.destroy();
    this.teardown.abort(); // destroy() misses a socket that is still connecting
  }

  private async open(): Promise<void> {
    const { gate, endpoint } = this;
    if (!gate) return this.connect().then(() => this.greet(this.opener));
    let checks: Promise<[void, boolean]>;
    try {
      await this.connect();
      checks = Promise.all([checkServerVersion(this, this.opener), this.permitsMulti()]);
      checks.catch(() => {}); // matters only for a node of the store
      await this.greet(this.opener);
      if (!this.isClosed) gate.admit(this);
    } catch (error) {
      this.fail(error);
      throw await gate.explain(endpoint, translate(error));
    }
    [, this.guardsTransactions] = await checks;
    if (this.state === "opening") this.state = "ready";
  }

  private connect(): Promise<unknown> {
    const { identity } = this.endpoint;
    const connected = identity ? this.connectToDiscovered(identity) : this.client.connect();
    return this.watch<unknown>(connected, this.opener);
  }

  /** Logs in only after the node has proved its identity on this socket, which never reconnects. */
  private async connectToDiscovered(identity: Identity): Promise<void> {
    const connect = () => this.client.connect();
    const send = (command: Command) => this.client.sendCommand<Reply>(command, COMMAND_OPTIONS);
    try {
      await connectAndIdentify({ connect, send }, identity);
      await send(await loginCommand(this.endpoint.options));
    } catch (error) {
      // An error reply from an address that the application has not chosen must not end a call.
      throw error instanceof ErrorReply ? new Error(error.message, { cause: error }) : error;
    }
  }

  private async greet(caller?: Caller): Promise<void> {
    try {
      const [hello] = await this.send([["HELLO"]], caller);
      this.membership = parseMembership(hello);
      this.lineage = parseLineage(hello);
    } catch (error) {
      // A proxy can reject HELLO. The node then counts as one without an id.
      if (isTransient(error) || hasCode(error, "NOAUTH")) throw error;
    }
  }

  /** A proxy may split a pipeline, so the server cannot reject all writes behind a rejected MULTI. */
  private async permitsMulti(): Promise<boolean> {
    try {
      await this.send([["MULTI"], ["EXEC"]], this.opener);
      return true;
    } catch (error) {
      if (!isTransient(error) && hasCode(error, "NOPERM", "INVALIDARG", "ERR")) return false;
      throw error;
    }
  }

  private isNeeded(): boolean {
    return this.pending.values().some(({ caller }) => !caller?.hasEnded);
  }

  private silentMs(): number {
    if (this.pending.size === 0) return 0;
    const expectedMs = this.state === "opening" ? 0 : this.blockMs;
    return this.endpoint.silentMs + Math.max(0, performance.now() - this.silentSince - expectedMs);
  }

  private reportSilence(): void {
    this.endpoint.silentMs = 0;
    this.onLost("silence");
  }

  private fail(cause: unknown, fault: Fault = "disconnection"): void {
    if (this.isClosed) return;
    this.close(cause);
    this.onLost(cause instanceof ConnectionTimeoutError ? "silence" : fault);
  }

  /** Applies the socket timeout to a request. */
  private watch<T>(
    request: Promise<T>,
    caller?: Caller,
    commands: readonly Command[] = [],
  ): Promise<T> {
    return new Promise((resolve, reject) => {
      if (this.pending.size === 0) this.restartTimeout();
      if (caller !== BACKGROUND) this.silence.ref();
      this.pending.set(reject, { caller, commands, sentAt: performance.now() });
      request.then(
        (reply) => {
          resolve(reply);
          this.onAnswered(reject);
        },
        (error) => {
          reject(translate(error));
          if (error instanceof ErrorReply) this.onAnswered(reject);
          else this.fail(error);
        },
      );
    });
  }

  private restartTimeout(): void {
    this.silentSince = performance.now();
    this.silence.refresh();
  }

  private onAnswered(request: (error: SierraError) => void): void {
    const sentAt = this.pending.get(request)?.sentAt ?? -Infinity;
    this.pending.delete(request);
    this.answeredAt = performance.now();
    this.roundTripMs = Math.min(this.roundTripMs, this.answeredAt - sentAt);
    if (this.isReady) this.endpoint.silentMs = 0;
    if (this.pending.size > 0) this.restartTimeout();
    else if (this.state === "draining") this.close();
    else this.silence.unref();
  }
}

function translate(cause: unknown): SierraError {
  if (cause instanceof SierraError) return cause;
  if (cause instanceof ErrorReply) return errorOf(cause);
  // A host with several addresses fails with an AggregateError, which has no message.
  const details = cause instanceof AggregateError ? cause.errors.join(", ") : String(cause);
  return new SierraError(`CONNECTION ${details}`, { cause });
}
