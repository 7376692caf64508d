/** A `DatabaseSync` of `node:sqlite`, or a `Database` of `better-sqlite3`. */
export interface SqliteDatabase {
  readonly isTransaction?: boolean;
  readonly inTransaction?: boolean;
  exec(sql: string): unknown;
  prepare(sql: string): unknown;
}

interface Statement {
  all(...values: string[]): object[];
  run(...values: string[]): { changes: number | bigint };
}

export function isSqlite(db: object): db is SqliteDatabase {
  return "prepare" in db && ("isTransaction" in db || "inTransaction" in db);
}

/** Returns the values of each row. A connection can return its rows as objects or as arrays. */
export function select(db: SqliteDatabase, sql: string, ...values: string[]): string[][] {
  return (db.prepare(sql) as Statement).all(...values).map((row) => Object.values(row));
}

/** Returns whether the statement has changed a row. */
export function run(db: SqliteDatabase, sql: string, ...values: string[]): boolean {
  return (db.prepare(sql) as Statement).run(...values).changes > 0;
}
