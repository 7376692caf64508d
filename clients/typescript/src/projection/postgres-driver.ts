import type { EventEmitter } from "node:events";
import type { Duplex } from "node:stream";
import { RetryableError } from "./checkpoint.js";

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

export interface DriverClient extends PostgresClient, EventEmitter {
  /** Emits the server's messages. Without it, a handler's mistake is found only at the commit. */
  connection?: EventEmitter & { stream?: Duplex };
  /** False while a statement awaits its reply. */
  readonly readyForQuery?: boolean;
  readonly _connecting?: boolean;
  connect(): Promise<unknown>;
  end(): Promise<void>;
  release(destroy?: boolean): void;
}

/** What `pg` offers beyond `PostgresPool`. A wrapper of a pool can lack the properties. */
export interface DriverPool extends PostgresPool, EventEmitter {
  readonly options?: { max?: number };
  readonly ending?: boolean;
  readonly Client?: new (options: unknown) => DriverClient;
  readonly _clients?: DriverClient[];
  /** The calls of `connect` that wait for a connection. */
  readonly _pendingQueue?: unknown[];
}

export function isPostgres(db: object): db is PostgresPool {
  return "connect" in db && "totalCount" in db;
}

/** Waits for the database, or throws `RetryableError`. */
export function withinTimeout<T>(result: Promise<T>, ms: number): Promise<T> {
  return new Promise((resolve, reject) => {
    const fail = () => reject(new RetryableError(`no reply for ${ms} ms`));
    const timer = setTimeout(fail, ms).unref();
    void result.then(resolve, reject).then(() => clearTimeout(timer));
  });
}

/** Without a listener, a lost connection ends the process. */
export function ignoreErrorEvents(emitter: EventEmitter): void {
  if (!emitter.listeners("error").includes(ignore)) emitter.on("error", ignore);
}

/** An orderly end of a connection would wait for a silent server. */
export function closeSocket(client: DriverClient | undefined): void {
  client?.connection?.stream?.destroy();
}

export function ignore(): void {}
