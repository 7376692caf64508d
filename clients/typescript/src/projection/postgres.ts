import { ProjectionError } from "../errors.js";
import {
  type Change,
  type Checkpoint,
  CREATE_TABLE,
  type DriverError,
  RetryableError,
  TABLE,
} from "./checkpoint.js";
import { type PostgresPool, Session } from "./postgres-session.js";

const UNDEFINED_TABLE = "42P01";
/** The SQLSTATEs with which the concurrent creation of a table fails. */
const ALREADY_CREATED = ["23505", "42P07", "42710"];

/**
 * The timeout frees the checkpoint of a frozen instance. The cursor makes a handler's COMMIT fail:
 * a commit evaluates each open cursor WITH HOLD, and this one reads a setting that does not exist.
 */
const BEGIN = `BEGIN;
  SELECT set_config('idle_in_transaction_session_timeout', '30s', true)
    WHERE current_setting('idle_in_transaction_session_timeout') = '0';
  DECLARE sierradb_page CURSOR WITH HOLD FOR SELECT current_setting('a handler must not commit')`;

/** Unlike COMMIT, CLOSE reports a transaction that has failed or was rolled back. */
const COMMIT = "CLOSE sierradb_page; COMMIT";

/** Takes a connection from the pool for each operation. */
export class PostgresCheckpoint implements Checkpoint {
  readonly awaitsHandlers = true;

  /** The signal fails the running operation with `RetryableError`. */
  constructor(
    private readonly pool: PostgresPool,
    private readonly name: string,
    private readonly signal: AbortSignal,
  ) {}

  async read(): Promise<string | undefined> {
    try {
      return await Session.run(this.pool, this.signal, async (session) => {
        const select = `SELECT token FROM ${TABLE} WHERE name = $1`;
        const { rows } = await session.query(select, [this.name]);
        if (session.isInTransaction) {
          throw new RetryableError("other code has left a transaction open on a pooled connection");
        }
        return rows.at(0)?.token as string | undefined;
      });
    } catch (error) {
      if ((error as DriverError).code === UNDEFINED_TABLE) return undefined;
      throw error;
    }
  }

  create(): Promise<void> {
    return Session.run(this.pool, this.signal, async (session) => {
      // Even with IF NOT EXISTS, CREATE needs a privilege that the user may lack.
      const missing = await session.query(`SELECT 1 WHERE to_regclass('${TABLE}') IS NULL`);
      try {
        if (missing.rowCount) await session.query(CREATE_TABLE);
      } catch (error) {
        if (!ALREADY_CREATED.includes(String((error as DriverError).code))) throw error;
      }
      const insert = `INSERT INTO ${TABLE} (name, token) VALUES ($1, '') ON CONFLICT DO NOTHING`;
      await session.query(insert, [this.name]);
    });
  }

  advance(from: string, to: string, changes: readonly Change[]): Promise<boolean> {
    return Session.run(this.pool, this.signal, async (session) => {
      await session.query(BEGIN);
      const update = `UPDATE ${TABLE} SET token = $1 WHERE name = $2 AND token = $3`;
      const { rowCount } = await session.query(update, [to, this.name, from]);
      if (!rowCount) {
        await session.query("ROLLBACK");
        return false;
      }
      for (const change of changes) await this.apply(session, change);
      await session.query(COMMIT);
      return true;
    }).catch((error: DriverError) => {
      if (error.code === UNDEFINED_TABLE) return false;
      throw error;
    });
  }

  private async apply(session: Session, { event, handler }: Change): Promise<void> {
    let mistake: Error | undefined;
    session.serverError = undefined;
    session.onTransactionEnd = () => {
      mistake = new Error("a handler must not commit or roll back", { cause: session.serverError });
      session.destroy();
    };
    try {
      await handler(session.client, event);
      if (session.serverError) await requireRecovery(session);
      if (mistake) throw mistake;
    } catch (error) {
      throw new ProjectionError(this.name, event, mistake ?? error);
    } finally {
      session.onTransactionEnd = undefined;
    }
  }
}

/** Throws the error that a handler has caught, unless the handler has returned to a savepoint. */
async function requireRecovery({ client, serverError }: Session): Promise<void> {
  try {
    await client.query("SELECT 1");
  } catch {
    throw serverError;
  }
}
