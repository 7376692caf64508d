// The statements that describe a read model's tables in PostgreSQL.
import { type Location, qualify, TABLE } from "./checkpoint.js";
import { literal } from "./postgres-transaction.js";

export const SELECT_SEARCH_PATH = `SELECT schema::text, place::text
  FROM unnest(current_schemas(false)) WITH ORDINALITY AS path (schema, place)
  WHERE to_regclass(quote_ident(schema) || '.${TABLE}') IS NOT NULL ORDER BY path.place`;

export const SELECT_READABLE_SCHEMAS = `SELECT nspname::text AS schema
  FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace
  WHERE relname = '${TABLE}' AND has_schema_privilege(relnamespace, 'USAGE')
    AND has_table_privilege(pg_class.oid, 'SELECT') ORDER BY nspname`;

/** Selects a row for each name, whose columns are null if the table is missing. */
export function selectTables(names: readonly string[]): string {
  return `SELECT nspname::text AS schema, relname::text AS name,
      row_security_active(pg_class.oid)::text AS secured
    FROM unnest(ARRAY[${names.map(literal)}]::text[]) WITH ORDINALITY AS given (name, place)
      LEFT JOIN pg_class ON pg_class.oid = to_regclass(given.name)
      LEFT JOIN pg_namespace ON pg_namespace.oid = relnamespace
    ORDER BY place`;
}

/** Returns an expression for the tables with rows, as a JSON array. Omits the secured tables. */
export function filledTables({ schema, tables, secured }: Location): string {
  const probes = tables
    .filter((table) => !secured.includes(table))
    .map((table) => `CASE WHEN ${hasRows(schema, table)} THEN ${literal(table)} END`);
  return `to_jsonb(array_remove(ARRAY[${probes}]::text[], NULL))`;
}

export function hasRows(schema: string, table: string): string {
  return `EXISTS (SELECT FROM ${qualify(schema, table)})`;
}

/** Returns an expression for whether a table has pages, which can also hold only deleted rows. */
export function occupiesStorage(schema: string, table: string): string {
  const root = `${literal(qualify(schema, table))}::regclass`;
  return `(pg_relation_size(${root}) > 0
    OR EXISTS (SELECT FROM pg_partition_tree(${root}) WHERE pg_relation_size(relid) > 0))`;
}
