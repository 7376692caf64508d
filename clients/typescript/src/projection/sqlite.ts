import { isDeepStrictEqual } from "node:util";
import {
  causesOf,
  type Change,
  type Checkpoint,
  COLUMNS,
  type DriverError,
  type Intent,
  type Location,
  type Locked,
  qualify,
  type Replacement,
  RetryableError,
  type Step,
  type StepResult,
  type Stored,
  type Table,
} from "./checkpoint.js";
import {
  decodeStored,
  type Definition,
  DEFINITION_PREFIX,
  encodeDefinition,
} from "./definition.js";
import { checkpointChanged, handlerFailed } from "./messages.js";
import { findFilled, findSchemas, findTable } from "./sqlite-catalog.js";
import { run, select, type SqliteDatabase } from "./sqlite-driver.js";
import { markedIncomplete } from "./token.js";

const SQLITE_BUSY = 5;
const SQLITE_LOCKED = 6;

/** Never yields during a transaction, so other code can share the connection. */
export class SqliteCheckpoint implements Checkpoint {
  readonly awaitsHandlers = false;

  constructor(
    private readonly db: SqliteDatabase,
    readonly name: string,
  ) {}

  reserveConnection(): () => void {
    return () => {};
  }

  checkOpen(): void {
    // In node:sqlite, `open` is a method.
    const { isOpen, open } = this.db as { isOpen?: boolean; open?: unknown };
    if ((isOpen ?? open) === false) throw new Error("the database is not open");
  }

  async resolve(names: readonly string[]): Promise<(Table | undefined)[]> {
    return this.transact("DEFERRED", () => names.map((name) => findTable(this.db, name)));
  }

  async searchPath(): Promise<{ schema: string; isCurrent: boolean }[]> {
    const schemas = await this.readableSchemas();
    return schemas.map((schema) => ({ schema, isCurrent: schema === "main" }));
  }

  async readableSchemas(): Promise<string[]> {
    return this.transact("DEFERRED", () => findSchemas(this.db));
  }

  async read(schema: string): Promise<Stored | undefined> {
    return this.transact("DEFERRED", () => unlessMissing(() => this.selectStored(schema)));
  }

  async advance(
    location: Location,
    { from, to, changes, intent, admits }: Step,
  ): Promise<StepResult> {
    return this.transact("IMMEDIATE", () => {
      const found = unlessMissing(() => this.probe(location));
      if (found && found.stored?.token !== from) return "overtaken";
      if (!found || !admits(found)) return "refused";
      let hasChanges = false;
      this.updateAround(location.schema, to, () => {
        for (const change of changes) {
          hasChanges = true;
          this.apply(change);
        }
      });
      const definition = found.stored?.definition;
      if (intent) this.storeDefinition(location, intent);
      else if (definition && hasChanges) this.updateFilled(location, definition);
      return "committed";
    });
  }

  async replace(
    location: Location,
    decide: (found: Locked) => Replacement | undefined,
    clear?: (db: unknown) => unknown,
  ): Promise<string | undefined> {
    const { schema } = location;
    return this.transact("IMMEDIATE", () => {
      const stored = unlessMissing(() => this.selectStored(schema));
      const replacement = decide({ stored, filled: findFilled(this.db, location) });
      if (!replacement) return undefined;
      const { token, intent } = replacement;
      if (!stored) {
        this.db.exec(`CREATE TABLE IF NOT EXISTS ${qualify(schema)} ${COLUMNS}`);
        this.forgetDefinition(schema);
      }
      this.updateAround(schema, token, () => this.checkHandlerResult(clear?.(this.db)));
      if (intent) this.storeDefinition(location, intent);
      return token;
    });
  }

  private get isInTransaction(): boolean {
    return Boolean(this.db.isTransaction ?? this.db.inTransaction);
  }

  private probe(location: Location): Locked {
    return { stored: this.selectStored(location.schema), filled: findFilled(this.db, location) };
  }

  private selectStored(schema: string): Stored | undefined {
    const table = qualify(schema);
    const sql = `SELECT token, (SELECT token FROM ${table} WHERE name = ?) AS definition
      FROM ${table} WHERE name = ?`;
    const [row] = select(this.db, sql, DEFINITION_PREFIX + this.name, this.name);
    return row && decodeStored(row[0], row[1]);
  }

  private updateFilled(location: Location, definition: Definition): void {
    if (isDeepStrictEqual(findFilled(this.db, location), definition.filled)) return;
    this.storeDefinition(location, definition);
  }

  private storeDefinition(location: Location, intent: Intent): void {
    const { schema, tables } = location;
    const json = encodeDefinition({ ...intent, tables, filled: findFilled(this.db, location) });
    this.storeRow(schema, DEFINITION_PREFIX + this.name, json);
  }

  private forgetDefinition(schema: string): void {
    const update = `UPDATE ${qualify(schema)} SET token = '' WHERE name = ?`;
    run(this.db, update, DEFINITION_PREFIX + this.name);
  }

  private storeRow(schema: string, name: string, token: string): void {
    const upsert = `INSERT INTO ${qualify(schema)} (name, token) VALUES (?, ?)
      ON CONFLICT (name) DO UPDATE SET token = excluded.token`;
    run(this.db, upsert, name, token);
  }

  /** Stores a token. While the handlers run, the row is marked as incomplete. */
  private updateAround(schema: string, token: string, runHandlers: () => void): void {
    const incomplete = markedIncomplete(token);
    this.storeRow(schema, this.name, incomplete);
    runHandlers();
    const update = `UPDATE ${qualify(schema)} SET token = ? WHERE name = ? AND token = ?`;
    if (!run(this.db, update, token, this.name, incomplete)) throw checkpointChanged(this.name);
  }

  private apply({ event, handler }: Change): void {
    try {
      this.checkHandlerResult(handler(this.db, event));
    } catch (error) {
      throw handlerFailed(this.name, event, error);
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
}

/** Returns undefined if a statement names a table that does not exist. */
function unlessMissing<T>(query: () => T): T | undefined {
  try {
    return query();
  } catch (error) {
    if ((error as DriverError).message?.startsWith("no such table")) return undefined;
    throw error;
  }
}

function isBusy({ code, errcode = 0 }: DriverError): boolean {
  const primaryCode = errcode & 0xff;
  return (
    [SQLITE_BUSY, SQLITE_LOCKED].includes(primaryCode) || /^SQLITE_(BUSY|LOCKED)/.test(String(code))
  );
}
