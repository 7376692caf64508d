import { ProjectionError } from "../errors.js";
import {
  type Change,
  type Checkpoint,
  COLUMNS,
  type DriverError,
  type Location,
  RetryableError,
  tableIn,
} from "./checkpoint.js";
import { checkpointChanged, tableVanished } from "./messages.js";
import type { PostgresPool } from "./postgres-driver.js";
import { Lender } from "./postgres-lender.js";
import { type Result, Session } from "./postgres-session.js";
import { limitLockWait, literal, LockingTransaction } from "./postgres-transaction.js";
import { watchBackend } from "./postgres-watchdog.js";

/** The SQLSTATEs of an undefined table and an undefined schema. */
const MISSING = ["42P01", "3F000"];
/** The SQLSTATEs with which the concurrent creation of a table fails. */
const ALREADY_CREATED = ["23505", "42P07", "42710"];

/** At a stricter level, each page of a busy instance would fail the wait for the lock. */
const BEGIN_READ_COMMITTED = "BEGIN ISOLATION LEVEL READ COMMITTED";

/** Borrows a connection for each operation. */
export class PostgresCheckpoint implements Checkpoint {
  readonly awaitsHandlers = true;

  private readonly lender: Lender;
  /** The schema in which the table was found. */
  private schema?: string;

  /** The signal fails the running operation with `RetryableError`. */
  constructor(
    pool: PostgresPool,
    private readonly name: string,
    private readonly requestedSchema: string | undefined,
    private readonly signal: AbortSignal,
  ) {
    this.lender = Lender.of(pool);
  }

  reserveConnection(): () => void {
    return this.lender.reserve();
  }

  checkOpen(): void {
    this.lender.checkOpen();
  }

  async findTable(): Promise<Location | undefined> {
    const { rows } = await this.execute(
      `SELECT nspname::text AS schema, current_schema()::text AS current
        FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace
        WHERE pg_class.oid = to_regclass(${literal(tableIn(this.requestedSchema))})`,
    );
    if (rows.length === 0) return undefined;
    const { schema, current } = rows[0] as Record<string, string>;
    this.schema = schema;
    const isExpected = this.requestedSchema !== undefined || schema === current;
    return { schema, bypassedSchema: isExpected ? undefined : current };
  }

  async createTable(): Promise<void> {
    try {
      await this.execute(`CREATE TABLE IF NOT EXISTS ${tableIn(this.requestedSchema)} ${COLUMNS}`);
    } catch (error) {
      if (!ALREADY_CREATED.includes(String((error as DriverError).code))) throw error;
    }
  }

  async read(): Promise<string | undefined> {
    return tokenOf(await this.requireTable(this.execute(this.select())));
  }

  async insert(): Promise<void> {
    const insert = `INSERT INTO ${tableIn(this.schema)} (name, token)
      VALUES (${literal(this.name)}, '') ON CONFLICT DO NOTHING`;
    await this.requireTable(this.execute(insert));
  }

  advance(from: string, to: string, changes: Iterable<Change>): Promise<boolean> {
    return Session.run(this.lender, this.signal, async (session) => {
      const transaction = await this.requireTable(
        LockingTransaction.begin(session, "BEGIN", this.update(from, to)),
      );
      if (!transaction.locked.rowCount) {
        await transaction.rollBack();
        return false;
      }
      await this.whileWatching(session, transaction, async () => {
        for (const change of changes) await this.apply(session, change);
      });
      await transaction.commit();
      return true;
    });
  }

  replace(
    replacementOf: (token: string) => string,
    clear?: (db: unknown) => unknown,
  ): Promise<string | undefined> {
    return Session.run(this.lender, this.signal, async (session) => {
      const transaction = await this.requireTable(
        LockingTransaction.begin(session, BEGIN_READ_COMMITTED, `${this.select()} FOR UPDATE`),
      );
      const token = tokenOf(transaction.locked);
      if (token === undefined) {
        await transaction.rollBack();
        return undefined;
      }
      if (clear) await this.whileWatching(session, transaction, () => session.callHandler(clear));
      const replacement = replacementOf(token);
      const [, updated] = await this.requireTable(
        session.query([limitLockWait(), this.update(token, replacement)]),
      );
      if (!updated.rowCount) throw checkpointChanged(this.name);
      await transaction.commit();
      return replacement;
    });
  }

  private select(): string {
    return `SELECT token FROM ${tableIn(this.schema)} WHERE name = ${literal(this.name)}`;
  }

  private update(from: string, to: string): string {
    return `UPDATE ${tableIn(this.schema)} SET token = ${literal(to)}
      WHERE name = ${literal(this.name)} AND token = ${literal(from)}`;
  }

  /** Runs a statement in a transaction of its own, which the statements of one round trip form. */
  private execute(statement: string): Promise<Result> {
    return Session.run(this.lender, this.signal, async (session) => {
      const [, result] = await session.query([limitLockWait(), statement]);
      if (session.isInTransaction) {
        throw new RetryableError("other code has left a transaction open on a pooled connection");
      }
      return result;
    });
  }

  private async requireTable<T>(operation: Promise<T>): Promise<T> {
    try {
      return await operation;
    } catch (error) {
      const isMissing = MISSING.includes(String((error as DriverError).code));
      throw isMissing ? tableVanished(this.name, this.schema, error) : error;
    }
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
      throw new ProjectionError(this.name, event, error);
    }
  }
}

function tokenOf({ rows }: Result): string | undefined {
  return rows.at(0)?.token as string | undefined;
}
