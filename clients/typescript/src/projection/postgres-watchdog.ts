import { type DriverError, RetryableError } from "./checkpoint.js";
import { limits } from "./limits.js";
import {
  closeSocket,
  type DriverClient,
  type DriverPool,
  ignore,
  ignoreErrorEvents,
  withinTimeout,
} from "./postgres-driver.js";
import type { Session } from "./postgres-session.js";

const NO_ROUTE = /^(EHOSTUNREACH|ENETUNREACH|ETIMEDOUT)$/;

type BackendState = "ended" | "idle" | "busy" | "unreachable" | "unknown";

/**
 * Abandons a session whose connection is silent, until the returned function is called. A handler's
 * statement has no time limit, so only the server can tell a slow statement from a lost one.
 */
export function watchBackend(pool: DriverPool, session: Session, pid: string): () => void {
  let watched: number | undefined;
  let durationMs = 0;
  let lastState: BackendState | undefined;

  async function check(): Promise<void> {
    const statement = session.pendingStatement;
    const isSame = statement !== undefined && statement === watched;
    durationMs = isSame ? durationMs + limits.backendCheckIntervalMs : 0;
    watched = statement;
    if (!isSame) lastState = undefined;
    if (durationMs < limits.slowStatementMs) return;
    const state = await stateOf(pool, pid);
    // One attempt to connect can also time out on a server that is only overloaded.
    const isFrozen = state === "unreachable" && lastState === "unreachable";
    lastState = state;
    if (
      (state === "ended" || state === "idle" || isFrozen) &&
      session.pendingStatement === statement
    ) {
      session.abandon(`the connection is silent, and the state of its backend is "${state}"`);
    }
  }

  const timer = setInterval(check, limits.backendCheckIntervalMs).unref();
  return () => clearInterval(timer);
}

/** Connects outside the pool, whose connections can all be busy or silent. */
async function stateOf(pool: DriverPool, pid: string): Promise<BackendState> {
  if (!pool.Client) return "unknown";
  let client: DriverClient | undefined;
  let isConnected = false;
  try {
    client = new pool.Client(pool.options);
    ignoreErrorEvents(client);
    await withinTimeout(client.connect(), limits.backendCheckMs);
    isConnected = true;
    return await withinTimeout(queryState(client, pid), limits.backendCheckMs);
  } catch (error) {
    // A server that rejects the connection can still be running the statement.
    return !isConnected && isUnanswered(error) ? "unreachable" : "unknown";
  } finally {
    client?.end().catch(ignore);
    closeSocket(client);
  }
}

/** The message is that of `pg` for the pool's `connectionTimeoutMillis`. */
function isUnanswered(error: unknown): boolean {
  const { code, message } = error as DriverError;
  return (
    error instanceof RetryableError || NO_ROUTE.test(String(code)) || message === "timeout expired"
  );
}

async function queryState(client: DriverClient, pid: string): Promise<BackendState> {
  // The reply of a statement that has just ended can still be on its way.
  const { rows } = await client.query(
    `SELECT CASE WHEN state LIKE 'idle%' AND state_change < now() - $2::interval
        THEN 'idle' ELSE 'busy' END AS state
      FROM pg_stat_activity WHERE pid = $1`,
    [pid, `${limits.backendCheckIntervalMs} ms`],
  );
  return (rows.at(0)?.state ?? "ended") as BackendState;
}
