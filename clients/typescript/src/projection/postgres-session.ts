import { unlessAborted } from "../signals.js";
import { causesOf, type DriverError, RetryableError } from "./checkpoint.js";
import { limits } from "./limits.js";
import { type DriverClient, type PostgresClient, withinTimeout } from "./postgres-driver.js";
import type { Lender } from "./postgres-lender.js";

const QUERY_CANCELED = "57014";
/** The SQLSTATEs of a serialization failure, a deadlock and a lock timeout. */
const CONTENTION = /^(40001|40P01|55P03)$/;
/**
 * The SQLSTATEs of a server that is read-only, as after a failover, stopping or unreachable. 08P01
 * is absent, because it also reports a statement with the wrong number of parameters.
 */
const LOST = /^(25006|57P0.|080..)$/;
/** The SQLSTATE classes of a server that is unreachable, overloaded, starting or stopping. */
const UNAVAILABLE = /^(08|53|57)/;
const NETWORK_ERROR = /^E(?!RR_)[A-Z_]+$/;

export type Result = Awaited<ReturnType<PostgresClient["query"]>>;

/** One use of a pooled connection. */
export class Session {
  isInTransaction = false;

  private replies = 0;
  /** The server's first error during a handler's call, even if the handler has caught it. */
  private serverError?: unknown;
  private isInHandler = false;
  /** Set if a handler has ended the transaction. */
  private mistake?: Error;
  /** Why the connection was given up. */
  private loss?: unknown;
  private isReleased = false;

  private constructor(
    private readonly lender: Lender,
    readonly client: DriverClient,
  ) {
    client.connection?.prependListener("readyForQuery", this.onReady);
    client.connection?.prependListener("errorMessage", this.onServerError);
  }

  /** Runs an action, and rolls back if it fails. The signal closes the connection. */
  static async run<T>(
    lender: Lender,
    signal: AbortSignal,
    action: (session: Session) => Promise<T>,
  ): Promise<T> {
    const session = new Session(lender, await borrow(lender, signal));
    try {
      return await unlessAborted(action(session), signal);
    } catch (error) {
      throw await session.recover(error, signal);
    } finally {
      if (session.detach()) lender.takeBack(session.client);
    }
  }

  /** The serial number of the statement that awaits its reply, if there is one. */
  get pendingStatement(): number | undefined {
    return this.client.readyForQuery === false ? this.replies : undefined;
  }

  /**
   * Runs statements of the checkpoint in one round trip, and returns their results. Unlike a
   * handler's statements, they have a time limit.
   */
  async query(statements: readonly string[], timeoutMs = limits.replyMs): Promise<Result[]> {
    try {
      return [await withinTimeout(this.client.query(statements.join(";\n")), timeoutMs)].flat();
    } catch (error) {
      const { code, severity } = error as DriverError;
      // A statement timeout can end the wait for another instance's page.
      if (code === QUERY_CANCELED) throw new RetryableError(error);
      if (!severity) this.abandon(error); // the server has not replied
      throw error;
    }
  }

  /** Runs the application's code, which must leave the transaction open and usable. */
  async callHandler(handler: (client: PostgresClient) => unknown): Promise<void> {
    this.serverError = undefined;
    this.isInHandler = true;
    try {
      await handler(this.client);
      if (this.serverError) await this.requireRecovery();
      if (this.mistake) throw this.mistake;
    } catch (error) {
      throw this.mistake ?? error;
    } finally {
      this.isInHandler = false;
    }
  }

  /** Closes a connection that is lost. The action's failure is then retryable. */
  abandon(reason: unknown): void {
    if (this.isReleased) return;
    this.loss = reason;
    this.destroy();
  }

  /** Ends the transaction of a failed action, and returns the error to throw. */
  private async recover(error: unknown, signal: AbortSignal): Promise<unknown> {
    // A handler may have replaced the server's error with its own.
    if (hasState(error, LOST) || hasState(this.serverError, LOST)) this.abandon(error);
    // Other errors cannot show whether this connection has failed, or one of the handler's own.
    if (!this.isReleased && !(await this.rollBack(signal))) this.loss = error;
    const cause = this.loss ?? error;
    if (cause instanceof RetryableError) return cause;
    return this.loss || hasState(error, CONTENTION) ? new RetryableError(cause) : error;
  }

  private async rollBack(signal: AbortSignal): Promise<boolean> {
    try {
      signal.throwIfAborted();
      await unlessAborted(this.query(["ROLLBACK"]), signal);
      return true;
    } catch {
      this.destroy();
      return false;
    }
  }

  /** Throws the error that a handler has caught, unless the handler has returned to a savepoint. */
  private async requireRecovery(): Promise<void> {
    try {
      await this.client.query("SELECT 1");
      this.serverError = undefined;
    } catch {
      throw this.serverError;
    }
  }

  /** Closes the connection, so that further statements fail. */
  private destroy(): void {
    if (this.detach()) this.lender.discard(this.client);
  }

  /** Ends the use of the connection. Returns false if the use has already ended. */
  private detach(): boolean {
    if (this.isReleased) return false;
    this.isReleased = true;
    this.client.connection?.off("readyForQuery", this.onReady);
    this.client.connection?.off("errorMessage", this.onServerError);
    return true;
  }

  /** Runs before a handler's next statement could be sent outside the transaction. */
  private readonly onReady = ({ status }: { status: string }): void => {
    this.replies++;
    this.isInTransaction = status !== "I";
    if (this.isInTransaction || !this.isInHandler) return;
    this.mistake = new Error("a handler must not commit or roll back", { cause: this.serverError });
    this.destroy();
  };

  private readonly onServerError = (error: unknown): void => {
    this.serverError ??= error;
  };
}

async function borrow(lender: Lender, signal: AbortSignal): Promise<DriverClient> {
  try {
    return await lender.borrow(signal);
  } catch (error) {
    if (error instanceof RetryableError) throw error;
    throw signal.aborted || isUnavailable(error as DriverError) ? new RetryableError(error) : error;
  }
}

function isUnavailable({ code, severity, message = "" }: DriverError): boolean {
  if (severity) return UNAVAILABLE.test(String(code)) || LOST.test(String(code));
  return NETWORK_ERROR.test(String(code)) || /terminated|timeout/.test(message);
}

function hasState(error: unknown, states: RegExp): boolean {
  return causesOf(error).some(({ code }) => states.test(String(code)));
}
