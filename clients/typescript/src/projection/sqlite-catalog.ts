// The queries that describe a read model's tables in SQLite.
import { type Location, qualify, type Table, TABLE } from "./checkpoint.js";
import { select, type SqliteDatabase } from "./sqlite-driver.js";

const IDENTIFIER = /"(?:[^"]|"")*"|`[^`]*`|\[[^\]]*\]|[^."`[]+/.source;
const TABLE_NAME = new RegExp(`^(?:(${IDENTIFIER})\\.)?(${IDENTIFIER})$`);

/** Returns the table that a name means in a statement. */
export function findTable(db: SqliteDatabase, text: string): Table | undefined {
  const [, qualifier, table] = TABLE_NAME.exec(text) ?? [];
  if (table === undefined) return undefined;
  for (const schema of listDatabases(db, qualifier && unquote(qualifier))) {
    const name = storedNameOf(db, schema, unquote(table));
    if (name !== undefined) return { schema, name, isSecured: false };
  }
  return undefined;
}

/** Returns the databases that have a checkpoint table. */
export function findSchemas(db: SqliteDatabase): string[] {
  return listDatabases(db).filter((schema) => storedNameOf(db, schema, TABLE) !== undefined);
}

/** Returns the tables that have rows. */
export function findFilled(db: SqliteDatabase, { schema, tables }: Location): string[] {
  return tables.filter(
    (table) => select(db, `SELECT 1 FROM ${qualify(schema, table)} LIMIT 1`).length > 0,
  );
}

/** Returns all databases in the order in which SQLite searches them, or the one with a name. */
function listDatabases(db: SqliteDatabase, name = ""): string[] {
  const sql = `SELECT name FROM pragma_database_list WHERE ? = '' OR name = ? COLLATE NOCASE
    ORDER BY name <> 'temp', seq`;
  return select(db, sql, name, name).flat();
}

function storedNameOf(db: SqliteDatabase, schema: string, table: string): string | undefined {
  const sql = `SELECT name FROM ${qualify(schema, "sqlite_master")}
    WHERE type IN ('table', 'view') AND name = ? COLLATE NOCASE`;
  return select(db, sql, table).at(0)?.[0];
}

function unquote(identifier: string): string {
  if (identifier.startsWith('"')) return identifier.slice(1, -1).replaceAll('""', '"');
  return /^[`[]/.test(identifier) ? identifier.slice(1, -1) : identifier;
}
