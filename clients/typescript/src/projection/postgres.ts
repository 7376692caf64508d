import {
  type Change,
  type Checkpoint,
  COLUMNS,
  type Location,
  type Locked,
  qualify,
  type Replacement,
  RetryableError,
  stateOf,
  type Step,
  type StepResult,
  type Stored,
  type Table,
} from "./checkpoint.js";
import { decodeStored } from "./definition.js";
import { cannotCreateTable, checkpointChanged, handlerFailed } from "./messages.js";
import { SELECT_READABLE_SCHEMAS, SELECT_SEARCH_PATH, selectTables } from "./postgres-catalog.js";
import type { PostgresPool } from "./postgres-driver.js";
import { Lender } from "./postgres-lender.js";
import { findPossiblyFilled, findVisiblyFilled } from "./postgres-row-security.js";
import { type Result, Session } from "./postgres-session.js";
import { Statements } from "./postgres-statements.js";
import { limitLockWait, LockingTransaction, queryWithLockLimit } from "./postgres-transaction.js";
import { watchBackend } from "./postgres-watchdog.js";
import { isAtStart } from "./token.js";

/** The SQLSTATEs of an undefined table and an undefined schema. */
const MISSING = ["42P01", "3F000"];
/** The SQLSTATEs with which the concurrent creation of a table fails. */
const ALREADY_CREATED = ["23505", "42P07", "42710"];
const NOT_PERMITTED = "42501";

/** At a stricter level, each page of a busy instance would fail the wait for the lock. */
const BEGIN_READ_COMMITTED = "BEGIN ISOLATION LEVEL READ COMMITTED";

/** Borrows a connection for each operation. */
export class PostgresCheckpoint implements Checkpoint {
  readonly awaitsHandlers = true;

  private readonly lender: Lender;
  private readonly sql: Statements;

  /** The signal fails the running operation with `RetryableError`. */
  constructor(
    pool: PostgresPool,
    readonly name: string,
    private readonly signal: AbortSignal,
  ) {
    this.lender = Lender.of(pool);
    this.sql = new Statements(name);
  }

  reserveConnection(): () => void {
    return this.lender.reserve();
  }

  checkOpen(): void {
    this.lender.checkOpen();
  }

  async resolve(names: readonly string[]): Promise<(Table | undefined)[]> {
    return (await this.select(selectTables(names))).map(({ schema, name, secured }) =>
      name === null ? undefined : { schema, name, isSecured: secured === "true" },
    );
  }

  async searchPath(): Promise<{ schema: string; isCurrent: boolean }[]> {
    const rows = await this.select(SELECT_SEARCH_PATH);
    return rows.map(({ schema, place }) => ({ schema, isCurrent: place === "1" }));
  }

  async readableSchemas(): Promise<string[]> {
    return (await this.select(SELECT_READABLE_SCHEMAS)).map(({ schema }) => schema);
  }

  async read(schema: string): Promise<Stored | undefined> {
    try {
      const [row] = await this.select(this.sql.read(schema));
      return row && decodeStored(row.token, row.definition);
    } catch (error) {
      if (MISSING.includes(stateOf(error))) return undefined;
      throw error;
    }
  }

  advance(location: Location, { from, to, changes, intent, admits }: Step): Promise<StepResult> {
    const { schema } = location;
    return Session.run(this.lender, this.signal, async (session) => {
      // In the UPDATE itself, the probes could deadlock with a TRUNCATE of a reset.
      const statements = [this.sql.update(schema, from, to), this.sql.probe(location)];
      const transaction = await LockingTransaction.begin(session, "BEGIN", statements).catch(
        (error: unknown) => {
          if (!MISSING.includes(stateOf(error))) throw error;
        },
      );
      if (!transaction) return rollBack(session, "refused");
      const [updated, probed] = transaction.results;
      if (!updated.rowCount) return rollBack(session, "overtaken");
      const found = lockedOf(from, probed);
      if (!admits(found)) return rollBack(session, "refused");

      let hasChanges = false;
      await this.whileWatching(session, transaction, async () => {
        for (const change of changes) {
          hasChanges = true;
          await this.apply(session, change);
        }
      });
      const recorded = found.stored?.definition?.filled ?? [];
      if (intent) await transaction.commit(this.sql.storeDefinition(location, intent));
      else await transaction.commit(hasChanges ? [this.sql.updateFilled(location, recorded)] : []);
      return "committed";
    });
  }

  async replace(
    location: Location,
    decide: (found: Locked) => Replacement | undefined,
    clear?: (db: unknown) => unknown,
  ): Promise<string | undefined> {
    const { schema } = location;
    const [table] = await this.resolve([qualify(schema)]);
    return Session.run(this.lender, this.signal, async (session) => {
      const transaction = await LockingTransaction.begin(session, BEGIN_READ_COMMITTED, []);
      if (!table) await this.createTable(session, schema);
      const { token, found } = await this.lock(session, location);
      const replacement = decide(found);
      if (!replacement) return rollBack(session, undefined);

      if (clear) await this.whileWatching(session, transaction, () => session.callHandler(clear));
      const { intent } = replacement;
      const [, updated] = await transaction.query([
        limitLockWait(),
        this.sql.update(schema, token, replacement.token),
        ...(found.stored ? [] : [this.sql.forgetDefinition(schema)]),
        ...(intent ? this.sql.storeDefinition(location, intent) : []),
      ]);
      if (!updated.rowCount) throw checkpointChanged(this.name);
      await transaction.commit([]);
      return replacement.token;
    });
  }

  /** Creates the checkpoint table inside a transaction, so that a failed start leaves none. */
  private async createTable(session: Session, schema: string): Promise<void> {
    const create = `CREATE TABLE IF NOT EXISTS ${qualify(schema)} ${COLUMNS}`;
    try {
      await queryWithLockLimit(session, ["SAVEPOINT sierradb_create", create]);
    } catch (error) {
      if (stateOf(error) === NOT_PERMITTED) throw cannotCreateTable(this.name, schema, error);
      if (!ALREADY_CREATED.includes(stateOf(error))) throw error;
      await session.query(["ROLLBACK TO sierradb_create"]);
    }
  }

  /** Inserts a missing row first, so that no instance can fill the tables before the probe. */
  private async lock(
    session: Session,
    location: Location,
  ): Promise<{ token: string; found: Locked }> {
    const [inserted, locked, probed] = await queryWithLockLimit(session, [
      this.sql.insert(location.schema),
      this.sql.lock(location.schema),
      this.sql.probe(location),
    ]);
    const token = locked.rows.at(0)?.token as string | undefined;
    if (token === undefined) throw new RetryableError("the checkpoint was deleted");
    const { stored, filled } = lockedOf(token, probed);
    if (isAtStart(token)) filled.push(...(await findVisiblyFilled(session, location)));
    if (inserted.rowCount) filled.push(...(await findPossiblyFilled(session, location, this.sql)));
    return { token, found: { stored: inserted.rowCount ? undefined : stored, filled } };
  }

  /** Runs a statement in a transaction of its own, which the statements of one round trip form. */
  private select(statement: string): Promise<Record<string, string>[]> {
    return Session.run(this.lender, this.signal, async (session) => {
      const [, result] = await session.query([limitLockWait(), statement]);
      if (session.isInTransaction) {
        throw new RetryableError("other code has left a transaction open on a pooled connection");
      }
      return result.rows as Record<string, string>[];
    });
  }

  private async whileWatching(
    session: Session,
    { pid }: LockingTransaction,
    runHandlers: () => Promise<void>,
  ): Promise<void> {
    const stopWatching = watchBackend(this.lender.pool, session, pid);
    await runHandlers().finally(stopWatching);
  }

  private async apply(session: Session, { event, handler }: Change): Promise<void> {
    try {
      await session.callHandler((client) => handler(client, event));
    } catch (error) {
      throw handlerFailed(this.name, event, error);
    }
  }
}

function lockedOf(token: string, { rows: [{ definition, filled }] }: Result): Locked {
  return { stored: decodeStored(token, definition), filled: JSON.parse(String(filled)) };
}

async function rollBack<T>(session: Session, result: T): Promise<T> {
  await session.query(["ROLLBACK"]);
  return result;
}
