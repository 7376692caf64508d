import { ProjectionError } from "../errors.js";
import {
  causesOf,
  type Change,
  type Checkpoint,
  COLUMNS,
  type DriverError,
  type Location,
  MissingTableError,
  quoteIdentifier,
  RetryableError,
  TABLE,
  tableIn,
} from "./checkpoint.js";
import { checkpointChanged, tableVanished } from "./messages.js";
import { markedIncomplete } from "./token.js";

const SQLITE_BUSY = 5;
const SQLITE_LOCKED = 6;

/** A `DatabaseSync` of `node:sqlite`, or a `Database` of `better-sqlite3`. */
export interface SqliteDatabase {
  readonly isTransaction?: boolean;
  readonly inTransaction?: boolean;
  exec(sql: string): unknown;
  prepare(sql: string): unknown;
}

interface Statement {
  get(...values: string[]): object | undefined;
  run(...values: string[]): { changes: number | bigint };
}

export function isSqlite(db: object): db is SqliteDatabase {
  return "prepare" in db && ("isTransaction" in db || "inTransaction" in db);
}

/** Never yields during a transaction, so other code can share the connection. */
export class SqliteCheckpoint implements Checkpoint {
  readonly awaitsHandlers = false;

  private readonly table: string;

  constructor(
    private readonly db: SqliteDatabase,
    private readonly name: string,
    private readonly schema = "main",
  ) {
    this.table = tableIn(schema);
  }

  reserveConnection(): () => void {
    return () => {};
  }

  checkOpen(): void {
    // In node:sqlite, `open` is a method.
    const { isOpen, open } = this.db as { isOpen?: boolean; open?: unknown };
    if ((isOpen ?? open) === false) throw new Error("the database is not open");
  }

  async findTable(): Promise<Location | undefined> {
    const select = `SELECT 1 FROM ${quoteIdentifier(this.schema)}.sqlite_master WHERE name = ?`;
    try {
      const row = this.transact("DEFERRED", () => this.get(select, TABLE));
      return row && { schema: this.schema };
    } catch (error) {
      if (error instanceof MissingTableError) return undefined; // no such database is attached
      throw error;
    }
  }

  async createTable(): Promise<void> {
    this.transact("IMMEDIATE", () =>
      this.db.exec(`CREATE TABLE IF NOT EXISTS ${this.table} ${COLUMNS}`),
    );
  }

  async read(): Promise<string | undefined> {
    return this.transact("DEFERRED", () => this.selectToken());
  }

  async insert(): Promise<void> {
    const insert = `INSERT INTO ${this.table} (name, token) VALUES (?, '') ON CONFLICT DO NOTHING`;
    this.transact("IMMEDIATE", () => this.run(insert, this.name));
  }

  async advance(from: string, to: string, changes: Iterable<Change>): Promise<boolean> {
    return this.transact("IMMEDIATE", () =>
      this.updateAround(from, to, () => {
        for (const change of changes) this.apply(change);
      }),
    );
  }

  async replace(
    replacementOf: (token: string) => string,
    clear?: (db: unknown) => unknown,
  ): Promise<string | undefined> {
    return this.transact("IMMEDIATE", () => {
      const token = this.selectToken();
      if (token === undefined) return undefined;
      const replacement = replacementOf(token);
      this.updateAround(token, replacement, () => this.checkHandlerResult(clear?.(this.db)));
      return replacement;
    });
  }

  private get isInTransaction(): boolean {
    return Boolean(this.db.isTransaction ?? this.db.inTransaction);
  }

  private selectToken(): string | undefined {
    const row = this.get(`SELECT token FROM ${this.table} WHERE name = ?`, this.name);
    const [token] = Object.values(row ?? {}); // a connection can return rows as arrays
    return token as string | undefined;
  }

  /** Replaces the token `from`. While the handlers run, the row is marked as incomplete. */
  private updateAround(from: string, to: string, runHandlers: () => void): boolean {
    const update = `UPDATE ${this.table} SET token = ? WHERE name = ? AND token = ?`;
    const incomplete = markedIncomplete(to);
    if (!this.run(update, incomplete, this.name, from)) return false;
    runHandlers();
    if (!this.run(update, to, this.name, incomplete)) throw checkpointChanged(this.name);
    return true;
  }

  private apply({ event, handler }: Change): void {
    try {
      this.checkHandlerResult(handler(this.db, event));
    } catch (error) {
      throw new ProjectionError(this.name, event, error);
    }
  }

  private checkHandlerResult(result: unknown): void {
    if (typeof (result as Partial<Promise<unknown>> | undefined)?.then === "function") {
      throw new TypeError("a handler for SQLite must be synchronous, but has returned a promise");
    }
    if (!this.isInTransaction) throw new Error("a handler must not commit or roll back");
  }

  private transact<T>(mode: "DEFERRED" | "IMMEDIATE", action: () => T): T {
    if (this.isInTransaction) {
      throw new RetryableError("other code has an open transaction on the connection");
    }
    try {
      this.db.exec(`BEGIN ${mode}`);
      const result = action();
      this.db.exec("COMMIT");
      return result;
    } catch (error) {
      if (this.isInTransaction) this.db.exec("ROLLBACK");
      throw causesOf(error).some(isBusy) ? new RetryableError(error) : error;
    }
  }

  private get(sql: string, ...values: string[]): object | undefined {
    return this.execute(sql, (statement) => statement.get(...values));
  }

  /** Returns whether the statement has changed a row. */
  private run(sql: string, ...values: string[]): boolean {
    return this.execute(sql, (statement) => statement.run(...values).changes > 0);
  }

  private execute<T>(sql: string, step: (statement: Statement) => T): T {
    try {
      return step(this.db.prepare(sql) as Statement);
    } catch (error) {
      const isMissing = (error as DriverError).message?.startsWith("no such table");
      throw isMissing ? tableVanished(this.name, this.schema, error) : error;
    }
  }
}

function isBusy({ code, errcode = 0 }: DriverError): boolean {
  const primaryCode = errcode & 0xff;
  return (
    [SQLITE_BUSY, SQLITE_LOCKED].includes(primaryCode) || /^SQLITE_(BUSY|LOCKED)/.test(String(code))
  );
}
