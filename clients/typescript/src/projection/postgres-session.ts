import type { EventEmitter } from "node:events";
import { ProjectionError } from "../errors.js";
import { unlessAborted } from "../signals.js";
import { causesOf, type DriverError, RetryableError } from "./checkpoint.js";

/** The SQLSTATEs of a serialization failure, a deadlock and a lock timeout. */
const CONTENTION = ["40001", "40P01", "55P03"];
const QUERY_CANCELED = "57014";
/** The SQLSTATE classes of a server that is unreachable, overloaded, starting or stopping. */
const UNAVAILABLE = /^(08|53|57)/;
const NETWORK_ERROR = /^E(?!RR_)[A-Z_]+$/;
/** Detects a silent database. Exceeds the time for which a frozen instance locks a checkpoint. */
const TIMEOUT_MS = 45_000;

/** A client of `pg`. For all its methods, declare the handler's parameter as a `PoolClient`. */
export interface PostgresClient {
  query(
    sql: string,
    values?: unknown[],
  ): Promise<{ rows: Record<string, unknown>[]; rowCount: number | null }>;
}

/** A `Pool` of `pg`. */
export interface PostgresPool {
  readonly totalCount: number;
  connect(): Promise<PostgresClient>;
}

interface PooledClient extends PostgresClient, EventEmitter {
  /** Emits the server's messages. Without it, a handler's mistake is found only at the commit. */
  connection?: EventEmitter;
  release(destroy?: boolean): void;
}

export function isPostgres(db: object): db is PostgresPool {
  return "connect" in db && "totalCount" in db;
}

/** One use of a pooled connection. */
export class Session {
  /** The server's first error since this field was cleared, even if a handler has caught it. */
  serverError?: unknown;
  isInTransaction = false;
  /** Called before a statement can run outside a transaction. */
  onTransactionEnd?: () => void;

  private isReleased = false;

  private constructor(readonly client: PooledClient) {
    ignoreErrorEvents(client);
    client.connection?.prependListener("readyForQuery", this.onReady);
    client.connection?.prependListener("errorMessage", this.onServerError);
  }

  /** Runs an action, and rolls back if it fails. The signal closes the connection. */
  static async run<T>(
    pool: PostgresPool,
    signal: AbortSignal,
    action: (session: Session) => Promise<T>,
  ): Promise<T> {
    const session = new Session(await connect(pool, signal));
    try {
      return await unlessAborted(action(session), signal);
    } catch (error) {
      // An error cannot show whether this connection has failed, or one of the handler's own.
      const isLost = !session.isReleased && !(await session.rollBack(signal));
      throw isLost || isContention(error) ? new RetryableError(error) : error;
    } finally {
      session.release(false);
    }
  }

  /** Runs a statement of the checkpoint. Unlike a handler's statement, it has a time limit. */
  async query(sql: string, values?: unknown[]): ReturnType<PostgresClient["query"]> {
    try {
      return await withinTimeout(this.client.query(sql, values));
    } catch (error) {
      if (error instanceof RetryableError) this.destroy();
      throw error;
    }
  }

  /** Closes the connection, so that further statements fail. */
  destroy(): void {
    this.release(true);
  }

  private async rollBack(signal: AbortSignal): Promise<boolean> {
    try {
      signal.throwIfAborted();
      await unlessAborted(this.query("ROLLBACK"), signal);
      return true;
    } catch {
      this.destroy();
      return false;
    }
  }

  private release(destroy: boolean): void {
    if (this.isReleased) return;
    this.isReleased = true;
    this.client.connection?.off("readyForQuery", this.onReady);
    this.client.connection?.off("errorMessage", this.onServerError);
    this.client.release(destroy);
  }

  private readonly onReady = ({ status }: { status: string }): void => {
    this.isInTransaction = status !== "I";
    if (!this.isInTransaction) this.onTransactionEnd?.();
  };

  private readonly onServerError = (error: unknown): void => {
    this.serverError ??= error;
  };
}

async function connect(pool: PostgresPool, signal: AbortSignal): Promise<PooledClient> {
  ignoreErrorEvents(pool as PostgresPool & EventEmitter);
  const connecting = pool.connect() as Promise<PooledClient>;
  try {
    return await unlessAborted(withinTimeout(connecting), signal);
  } catch (error) {
    connecting.then((client) => client.release(), ignore);
    throw signal.aborted || isUnavailable(error as DriverError) ? new RetryableError(error) : error;
  }
}

function withinTimeout<T>(result: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const fail = () => reject(new RetryableError(`no reply for ${TIMEOUT_MS} ms`));
    const timer = setTimeout(fail, TIMEOUT_MS).unref();
    void result.then(resolve, reject).then(() => clearTimeout(timer));
  });
}

/** Without a listener, a lost connection ends the process. */
function ignoreErrorEvents(emitter: EventEmitter): void {
  if (!emitter.listeners("error").includes(ignore)) emitter.on("error", ignore);
}

function ignore(): void {}

function isUnavailable({ code, severity, message = "" }: DriverError): boolean {
  if (severity) return UNAVAILABLE.test(String(code));
  return NETWORK_ERROR.test(String(code)) || /terminated|timeout/.test(message);
}

function isContention(error: unknown): boolean {
  const codes = causesOf(error).map(({ code }) => String(code));
  // A statement timeout can end the wait for another instance's page.
  if (codes.includes(QUERY_CANCELED)) return !(error instanceof ProjectionError);
  return codes.some((code) => CONTENTION.includes(code));
}
