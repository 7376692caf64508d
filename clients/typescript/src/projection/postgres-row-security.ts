// Looks for rows in the tables under row-level security, before a read model's first page.
import { type Location, stateOf } from "./checkpoint.js";
import { decodeStored } from "./definition.js";
import { hasRows, occupiesStorage } from "./postgres-catalog.js";
import type { Session } from "./postgres-session.js";
import type { Statements } from "./postgres-statements.js";
import { queryWithLockLimit } from "./postgres-transaction.js";

/** The SQLSTATE classes with which a policy can fail if the tenant is not set. */
const POLICY_FAILURE = /^(22|42|P0)/;

/** Returns the secured tables that show rows outside a handler. */
export async function findVisiblyFilled(session: Session, location: Location): Promise<string[]> {
  const filled = [];
  for (const table of location.secured) {
    try {
      const probe = `SELECT WHERE ${hasRows(location.schema, table)}`;
      const [, { rowCount }] = await queryWithLockLimit(session, [
        "SAVEPOINT sierradb_probe",
        probe,
      ]);
      if (rowCount) filled.push(table);
    } catch (error) {
      if (!POLICY_FAILURE.test(stateOf(error))) throw error;
      await session.query(["ROLLBACK TO sierradb_probe"]);
    }
  }
  return filled;
}

/**
 * Returns the secured tables whose rows may be visible only with a handler's settings. Only the
 * storage reveals such rows. Omits a table that the read model of another tenant may have filled.
 */
export async function findPossiblyFilled(
  session: Session,
  { schema, secured }: Location,
  sql: Statements,
): Promise<string[]> {
  const filled = [];
  for (const table of secured) {
    const [occupied, others] = await queryWithLockLimit(session, [
      `SELECT WHERE ${occupiesStorage(schema, table)}`,
      sql.readOthers(schema),
    ]);
    const mayBeShared = others.rows
      .map(({ token, definition }) => decodeStored(String(token), definition))
      .some(({ definition }) => !definition || definition.tables.includes(table));
    if (occupied.rowCount && !mayBeShared) filled.push(table);
  }
  return filled;
}
