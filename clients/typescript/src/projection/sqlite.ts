import { ProjectionError, SierraError } from "../errors.js";
import {
  causesOf,
  type Change,
  type Checkpoint,
  CREATE_TABLE,
  type DriverError,
  INCOMPLETE,
  RetryableError,
  TABLE,
} from "./checkpoint.js";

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

  constructor(
    private readonly db: SqliteDatabase,
    private readonly name: string,
  ) {}

  async read(): Promise<string | undefined> {
    const row = this.transact("DEFERRED", () => {
      if (!this.prepare("SELECT 1 FROM sqlite_master WHERE name = ?").get(TABLE)) return undefined;
      return this.prepare(`SELECT token FROM ${TABLE} WHERE name = ?`).get(this.name);
    });
    const [token] = Object.values(row ?? {}); // a connection can return rows as arrays
    return token as string | undefined;
  }

  async create(): Promise<void> {
    this.transact("IMMEDIATE", () => {
      this.db.exec(CREATE_TABLE);
      this.prepare(`INSERT INTO ${TABLE} (name, token) VALUES (?, '') ON CONFLICT DO NOTHING`).run(
        this.name,
      );
    });
  }

  async advance(from: string, to: string, changes: readonly Change[]): Promise<boolean> {
    return this.transact("IMMEDIATE", () => {
      const update = this.prepare(`UPDATE ${TABLE} SET token = ? WHERE name = ? AND token = ?`);
      if (!update.run(INCOMPLETE, this.name, from).changes) return false;
      for (const change of changes) this.apply(change);
      if (update.run(to, this.name, INCOMPLETE).changes) return true;
      throw new SierraError(`PROJECTION a handler of the read model ${this.name} has rolled back`);
    });
  }

  private get isInTransaction(): boolean {
    return Boolean(this.db.isTransaction ?? this.db.inTransaction);
  }

  private apply({ event, handler }: Change): void {
    try {
      const result = handler(this.db, event) as Partial<Promise<unknown>> | undefined;
      if (typeof result?.then === "function") {
        throw new TypeError("a handler for SQLite must be synchronous, but has returned a promise");
      }
      if (!this.isInTransaction) throw new Error("a handler must not commit or roll back");
    } catch (error) {
      throw new ProjectionError(this.name, event, error);
    }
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

  private prepare(sql: string): Statement {
    return this.db.prepare(sql) as Statement;
  }
}

function isBusy({ code, errcode = 0 }: DriverError): boolean {
  const primaryCode = errcode & 0xff;
  return (
    [SQLITE_BUSY, SQLITE_LOCKED].includes(primaryCode) || /^SQLITE_(BUSY|LOCKED)/.test(String(code))
  );
}
