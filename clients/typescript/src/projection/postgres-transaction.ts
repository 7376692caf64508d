import { limits } from "./limits.js";
import type { DriverClient } from "./postgres-driver.js";
import type { Result, Session } from "./postgres-session.js";

const IDLE_TIMEOUT = "'idle_in_transaction_session_timeout'";
/** The sources of a setting that the application has chosen, unlike a default of the server. */
const CHOSEN = "('global', 'database', 'user', 'database user', 'client', 'session')";

const SAVE_SETTINGS = `SELECT pg_backend_pid()::text AS pid,
  current_setting('search_path') AS search_path,
  current_setting('role') AS role,
  current_setting(${IDLE_TIMEOUT}) AS idle_timeout,
  set_config('sierradb.lock_timeout', current_setting('lock_timeout'), true)`;

const RESTORE_LOCK_TIMEOUT =
  "SELECT set_config('lock_timeout', current_setting('sierradb.lock_timeout'), true)";

/**
 * Makes a handler's COMMIT fail: a commit evaluates each open cursor WITH HOLD, and this one reads
 * a setting that does not exist.
 */
const FORBID_COMMIT =
  "DECLARE sierradb_page CURSOR WITH HOLD FOR SELECT current_setting('a handler must not commit')";

/** Unlike COMMIT, CLOSE reports a transaction that has failed or was rolled back. */
const ALLOW_COMMIT = "CLOSE sierradb_page";

/** Each connection's last idle timeout, and whether it was replaced. `pg_settings` is slow. */
const idleTimeouts = new WeakMap<DriverClient, { value: string; isReplaced: boolean }>();

/** Returns text as a constant. Statements with parameters could not share a round trip. */
export function literal(text: string): string {
  return `E'${text.replace(/['\\]/g, "$&$&")}'`;
}

/** Makes a statement leave a lock's queue before the client would abandon the connection. */
export function limitLockWait(): string {
  return `SELECT set_config('lock_timeout', '${limits.lockMs}', true)`;
}

/** Runs statements inside a `LockingTransaction`, whose handlers keep their own lock timeout. */
export async function queryWithLockLimit(
  session: Session,
  statements: readonly string[],
): Promise<Result[]> {
  const results = await session.query([limitLockWait(), ...statements, RESTORE_LOCK_TIMEOUT]);
  return results.slice(1, -1);
}

/** A transaction that holds the lock of a checkpoint while the application's handlers run. */
export class LockingTransaction {
  private constructor(
    private readonly session: Session,
    private readonly searchPath: string,
    private readonly role: string,
    /** The process id of the backend. */
    readonly pid: string,
    /** The results of the statements that have locked the row. */
    readonly results: Result[],
  ) {}

  static async begin(
    session: Session,
    begin: string,
    statements: readonly string[],
  ): Promise<LockingTransaction> {
    const [, saved, replaced, , ...results] = await session.query([
      begin,
      SAVE_SETTINGS,
      limitIdleTime(session.client),
      limitLockWait(),
      ...statements,
      RESTORE_LOCK_TIMEOUT,
      FORBID_COMMIT,
    ]);
    const { pid, search_path, role, idle_timeout } = saved.rows[0] as Record<string, string>;
    idleTimeouts.set(session.client, { value: idle_timeout, isReplaced: replaced.rows.length > 0 });
    return new LockingTransaction(
      session,
      search_path,
      role,
      pid,
      results.slice(0, statements.length),
    );
  }

  /** Runs statements of the checkpoint after a handler, and returns their results. */
  async query(statements: readonly string[]): Promise<Result[]> {
    return (await this.session.query(this.inOwnRole(statements))).slice(1, -1);
  }

  /** Runs the checkpoint's last statements and commits, in one round trip. */
  async commit(last: readonly string[]): Promise<void> {
    const own = last.length > 0 ? this.inOwnRole(last) : [];
    const statements = [ALLOW_COMMIT, ...own, restoreSearchPath(this.searchPath), "COMMIT"];
    await this.session.query(statements, limits.commitMs);
  }

  /** A handler's role may lack access to the checkpoint. Deferred triggers keep that role. */
  private inOwnRole(statements: readonly string[]): string[] {
    return [
      `SELECT set_config('sierradb.role', changed, true), set_config('role', ${literal(this.role)}, true)
        FROM current_setting('role') AS changed`,
      ...statements,
      "SELECT set_config('role', current_setting('sierradb.role'), true)",
    ];
  }
}

/** Frees the checkpoint of a frozen instance. The statement returns a row if it sets the limit. */
function limitIdleTime(client: DriverClient): string {
  const { value = "", isReplaced = false } = idleTimeouts.get(client) ?? {};
  return `SELECT set_config(${IDLE_TIMEOUT}, '${limits.idleTransactionMs}', true)
    WHERE CASE current_setting(${IDLE_TIMEOUT}) WHEN ${literal(value)} THEN ${isReplaced}
      ELSE (SELECT source NOT IN ${CHOSEN}
          AND setting::bigint NOT BETWEEN 1 AND ${limits.idleTransactionMs}
        FROM pg_settings WHERE name = ${IDLE_TIMEOUT}) END`;
}

/**
 * With a handler's search path, a later call on the connection would miss the table and create
 * another. Deferred triggers keep the handler's path until the commit.
 */
function restoreSearchPath(original: string): string {
  return `SELECT set_config('search_path', ${literal(original)}, false),
      set_config('search_path', changed, true)
    FROM current_setting('search_path') AS changed WHERE changed <> ${literal(original)}`;
}
