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

type BackendState = "ended" | "idle" | "busy" | "unknown";

/**
 * Abandons a session whose connection is silent, until the returned function is called. A handler's
 * statement has no time limit, so only the server can tell a slow statement from a lost one.
 */
export function watchBackend(pool: DriverPool, session: Session, pid: string): () => void {
  let watched: number | undefined;
  let durationMs = 0;

  async function check(): Promise<void> {
    const statement = session.pendingStatement;
    const isSame = statement !== undefined && statement === watched;
    durationMs = isSame ? durationMs + limits.backendCheckIntervalMs : 0;
    watched = statement;
    if (durationMs < limits.slowStatementMs) return;
    const state = await stateOf(pool, pid);
    if ((state === "ended" || state === "idle") && session.pendingStatement === statement) {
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
  try {
    client = new pool.Client(pool.options);
    ignoreErrorEvents(client);
    return await withinTimeout(queryState(client, pid), limits.backendCheckMs);
  } catch {
    return "unknown";
  } finally {
    client?.end().catch(ignore);
    closeSocket(client);
  }
}

async function queryState(client: DriverClient, pid: string): Promise<BackendState> {
  await client.connect();
  // The reply of a statement that has just ended can still be on its way.
  const { rows } = await client.query(
    `SELECT CASE WHEN state LIKE 'idle%' AND state_change < now() - $2::interval
        THEN 'idle' ELSE 'busy' END AS state
      FROM pg_stat_activity WHERE pid = $1`,
    [pid, `${limits.backendCheckIntervalMs} ms`],
  );
  return (rows.at(0)?.state ?? "ended") as BackendState;
}
