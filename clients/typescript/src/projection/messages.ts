// The errors and log lines that tell the user how to repair a read model.
import {
  describe,
  DivergedError,
  MissedEventsError,
  ProjectionError,
  SierraError,
  SupersededError,
} from "../errors.js";
import type { Event } from "../events.js";
import { COLUMNS, type Location, qualify, TABLE } from "./checkpoint.js";
import type { Definition } from "./definition.js";

const HOW_TO_REBUILD =
  "Rebuild it in place with reset, or under a new name into new tables beside the old ones";

export function tableMissing(name: string, table: string): SierraError {
  return new ProjectionError(
    `PROJECTION the table ${table} of the read model ${name} does not exist: create the table, ` +
      "or correct tables. As in SQL, a name with capitals needs double quotes",
  );
}

export function severalSchemas(name: string, schemas: readonly string[]): SierraError {
  return new ProjectionError(
    `PROJECTION the tables of the read model ${name} must be in one schema, but are in ` +
      schemas.join(" and "),
  );
}

export function cannotCreateTable(name: string, schema: string, cause: unknown): SierraError {
  return new ProjectionError(
    `PROJECTION the read model ${name} needs the table ${TABLE}, which the user may not create. ` +
      `Add this to your migrations: CREATE TABLE ${qualify(schema)} ${COLUMNS}`,
    { cause },
  );
}

/** `strays` are the other schemas that have a checkpoint of this name. */
export function lostCheckpoint(
  name: string,
  { schema, secured }: Location,
  table: string,
  strays: readonly string[],
): SierraError {
  const moves = strays.map(
    (stray) =>
      `. If the checkpoint in ${stray} belongs to these tables alone, stop all instances, and ` +
      `run: ${moveCheckpoint(name, stray, schema)}`,
  );
  const note = secured.includes(table)
    ? " (under row-level security, also hidden or deleted ones)"
    : "";
  return new ProjectionError(
    `PROJECTION the read model ${name} has no checkpoint in ${schema}.${TABLE}, but the table ` +
      `${table} has rows${note}, so events would be applied twice. Restore the checkpoint, or ` +
      `call reset with tables and filter${moves.join("")}`,
  );
}

export function emptied(name: string, table: string): SierraError {
  return new ProjectionError(
    `PROJECTION the table ${table} of the read model ${name} had rows, but is empty. Restore the ` +
      "table together with its checkpoint, or call reset",
  );
}

export function replaced(name: string, { filled }: Definition): SierraError {
  return new ProjectionError(
    `PROJECTION the read model ${name} had rows in ${JSON.stringify(filled)}, but its new tables ` +
      "are empty. Copy the rows, or call reset with tables, or project under a new name",
  );
}

export function otherTables(name: string, stored: Definition, own: readonly string[]): SierraError {
  return new ProjectionError(
    `PROJECTION the read model ${name} has the tables ${JSON.stringify(stored.tables)}, and not ` +
      `${JSON.stringify(own)}. Raise filterVersion to ${stored.version + 1n}, or give another ` +
      "read model its own name",
  );
}

export function handlerFailed(name: string, event: Event, cause: unknown): SierraError {
  return new ProjectionError(
    `PROJECTION the read model ${name} cannot apply ${describeEvent(event)}: ${describe(cause)}`,
    { cause, event },
  );
}

export function missed(name: string, event: Event): SierraError {
  return new MissedEventsError(
    `MISSED the read model ${name} has already passed ${describeEvent(event)}, which the new ` +
      "filter adds. Call reset with the new filter, or rebuild the read model under a new name, " +
      "into new tables",
  );
}

export function cannotReceiveDeletions(name: string): SierraError {
  return new ProjectionError(
    `PROJECTION the read model ${name} cannot receive deletions: let the user read the stream ` +
      "$erased, or select streams by prefix",
  );
}

export function nothingToReset(name: string): SierraError {
  return new SierraError(
    `INVALIDARG nothing was reset, because the read model ${name} has no checkpoint beside its ` +
      "tables. Check the name, the database and the option tables. To create a lost checkpoint, " +
      "pass tables and filter",
  );
}

export function checkpointChanged(name: string): SierraError {
  return new SierraError(
    `PROJECTION a handler of the read model ${name} has rolled back, or has changed ${TABLE}`,
  );
}

export function incomplete(name: string): SierraError {
  return new SierraError(
    `PROJECTION the read model ${name} is incomplete, because a handler has committed. ${HOW_TO_REBUILD}`,
  );
}

export function diverged(name: string, cause?: unknown): SierraError {
  return new DivergedError(
    `DIVERGED the read model ${name} has events that the store no longer has, as after a restore. ${HOW_TO_REBUILD}`,
    { cause },
  );
}

export function anotherFilter(name: string, version: bigint, cause?: unknown): SierraError {
  return new SierraError(
    `INVALIDARG the read model ${name} was built with another filter or onDeletion. Raise ` +
      `filterVersion to ${version + 1n}, or call reset with the new filter, or rebuild the read ` +
      "model under a new name, into new tables",
    { cause },
  );
}

export function withoutDefinition(name: string, version: bigint, cause: unknown): SierraError {
  return new SierraError(
    `INVALIDARG the checkpoint of the read model ${name} records no tables and names: raise ` +
      `filterVersion to ${version + 1n}`,
    { cause },
  );
}

export function superseded(name: string, own: bigint, stored: bigint): SierraError {
  return new SupersededError(`SUPERSEDED the read model ${name} ${describeVersions(own, stored)}`);
}

export function warnSuperseded(name: string, own: bigint, stored: bigint): void {
  console.warn(
    "sierradb: this instance is superseded, and waits until it is stopped: the read model %j %s",
    name,
    describeVersions(own, stored),
  );
}

function describeEvent(event: Event): string {
  return `${event.name}, version ${event.version} of ${event.stream}`;
}

function moveCheckpoint(name: string, from: string, to: string): string {
  const row = `${qualify(from)} WHERE name = '${name.replaceAll("'", "''")}'`;
  return (
    `CREATE TABLE IF NOT EXISTS ${qualify(to)} ${COLUMNS}; ` +
    `INSERT INTO ${qualify(to)} (name, token) SELECT name, token FROM ${row}; DELETE FROM ${row};`
  );
}

function describeVersions(own: bigint, stored: bigint): string {
  return (
    `has the filter version ${stored}, and this instance has ${own}. ` +
    `To roll back, deploy this code with a filterVersion above ${stored}`
  );
}
