import {
  ConnectionTimeoutError,
  createClient,
  ErrorReply,
  type RedisClientOptions,
  RESP_TYPES,
} from "redis";
import { MAX_TIMER_MS } from "./arguments.js";
import type { Endpoint, Fault } from "./endpoints.js";
import { errorOf, hasCode, isTransient, SierraError } from "./errors.js";
import { loginCommand, withoutHandshake } from "./login.js";
import type { Command, Reply } from "./protocol.js";
import { connectAndIdentify, type Identity } from "./routing/identity.js";
import { type Membership, parseMembership } from "./routing/topology.js";
import { checkServerVersion } from "./server-version.js";
import type { Caller, Link } from "./transport.js";

/** A node counts as silent if a caller gives up after this time without any reply. */
const SUSPICIOUS_SILENCE_MS = 1500;
/** A silent leader is left this soon, because the current node can repeat its requests. */
const ROUTE_TIMEOUT_MS = 2000;

/** The caller of requests that nobody waits for, and that do not keep the process alive. */
export const BACKGROUND: Caller = { hasEnded: true };

const COMMAND_OPTIONS = {
  typeMapping: { [RESP_TYPES.BLOB_STRING]: Buffer, [RESP_TYPES.MAP]: Array },
  timeout: undefined, // would drop single commands from a transaction
};

interface Purpose {
  /** How long the server may hold back a reply on purpose. */
  blockMs?: number;
  /** Whether the connection is for routed requests. It then opens in the background. */
  isRoute?: boolean;
}

/** One socket, shared by concurrent requests. Keeps the process alive only during a request. */
export class Connection implements Link {
  /** Settles when the login has succeeded or failed. */
  readonly opened: Promise<void>;
  /** Whether writes can follow MULTI without a test that the server accepts MULTI. */
  guardsTransactions = false;
  membership?: Membership;

  private readonly blockMs: number;
  /** The caller of the requests that open the connection. */
  private readonly opener?: Caller;
  private readonly client: ReturnType<typeof createClient>;
  private readonly teardown = new AbortController();
  private readonly silence: NodeJS.Timeout;
  /** The functions that reject the unanswered requests, and the callers of these requests. */
  private readonly pending = new Map<(error: SierraError) => void, Caller | undefined>();
  private silentSince = 0;
  private state: "opening" | "ready" | "draining" | "closed" = "opening";

  /** Calls `onLost` if the node fails, closes the connection or does not reply in time. */
  constructor(
    readonly endpoint: Endpoint,
    { blockMs = 0, isRoute = false }: Purpose,
    private readonly onLost: (fault: Fault) => void,
  ) {
    this.blockMs = blockMs;
    this.opener = isRoute ? BACKGROUND : undefined;
    const options = endpoint.identity ? withoutHandshake(endpoint.options) : endpoint.options;
    const maxTimeoutMs = isRoute ? ROUTE_TIMEOUT_MS : MAX_TIMER_MS;
    const socketTimeoutMs = Math.min(endpoint.socketTimeoutMs + blockMs, maxTimeoutMs);
    this.client = createClient({
      ...options,
      socket: {
        ...options.socket,
        reconnectStrategy: false,
        socketTimeout: undefined,
        signal: this.teardown.signal,
      },
      commandOptions: COMMAND_OPTIONS,
      maintNotifications: "disabled",
    } as RedisClientOptions) as typeof this.client;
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

  /** Sends commands in one round trip. Returns their replies, or throws the first error. */
  send(commands: readonly Command[], caller?: Caller): Promise<Reply[]> {
    const replies = commands.map((command) =>
      this.client.sendCommand<Reply>(command, COMMAND_OPTIONS),
    );
    return this.watch(Promise.all(replies), caller);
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
    for (const caller of this.pending.values()) {
      if (!caller?.hasEnded) return this.leaveIfSilent();
    }
    this.abandon();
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
    clearTimeout(this.silence);
    for (const reject of this.pending.keys()) reject(translate(reason));
    this.pending.clear();
    if (this.client.isOpen) this.client.destroy();
    this.teardown.abort(); // destroy() misses a socket that is still connecting
  }

  private async open(): Promise<void> {
    const { identity } = this.endpoint;
    const connected = identity ? this.connectToDiscovered(identity) : this.client.connect();
    await this.watch<unknown>(connected, this.opener);
    [, this.guardsTransactions, this.membership] = await Promise.all([
      checkServerVersion(this, this.opener),
      this.permitsMulti(),
      this.readMembership(),
    ]);
    if (this.state === "opening") this.state = "ready";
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

  private async readMembership(): Promise<Membership | undefined> {
    try {
      const [hello] = await this.send([["HELLO"]], this.opener);
      return parseMembership(hello);
    } catch (error) {
      if (isTransient(error)) throw error;
      return undefined; // a proxy can reject HELLO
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
  private watch<T>(request: Promise<T>, caller?: Caller): Promise<T> {
    return new Promise((resolve, reject) => {
      if (this.pending.size === 0) this.restartTimeout();
      if (caller !== BACKGROUND) this.silence.ref();
      this.pending.set(reject, caller);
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
    this.pending.delete(request);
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
