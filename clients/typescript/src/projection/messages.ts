// The errors and log lines that tell the user how to repair a read model.
import { DivergedError, SierraError, SupersededError } from "../errors.js";
import { COLUMNS, type Location, MissingTableError, TABLE, tableIn } from "./checkpoint.js";

const HOW_TO_REBUILD =
  "Rebuild it in place with reset, or under a new name into new tables beside the old ones";

export function tableRequired(name: string, schema: string | undefined): SierraError {
  return new MissingTableError(
    `PROJECTION the read model ${name} needs the table ${tableIn(schema)}, which does not exist. ` +
      "If a migration tool has dropped the table, first empty the read model's tables. " +
      `Add this to your migrations: CREATE TABLE ${tableIn(schema)} ${COLUMNS}`,
  );
}

export function tableVanished(
  name: string,
  schema: string | undefined,
  cause: unknown,
): SierraError {
  return new MissingTableError(
    `PROJECTION the table ${tableIn(schema)} with the checkpoint of the read model ${name} no ` +
      "longer exists. Probably a migration tool has dropped the table, so declare it to that " +
      "tool. Before a restart, restore the database or empty the read model's tables, because " +
      "all events would be applied again",
    { cause },
  );
}

export function nothingToReset(name: string, schema: string | undefined): SierraError {
  return new SierraError(
    `INVALIDARG nothing was reset, because the read model ${name} has no checkpoint in ` +
      `${tableIn(schema)}. Check the name, the database and the option schema`,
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

export function anotherFilter(name: string, cause: unknown): SierraError {
  return new SierraError(
    `INVALIDARG the read model ${name} was built with another filter or onDeletion. ${HOW_TO_REBUILD}. ` +
      "To apply the new filter only to later events, raise filterVersion",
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

export function warnIfShared(name: string, { schema, bypassedSchema }: Location): void {
  if (!bypassedSchema) return;
  console.warn(
    "sierradb: the read model %j uses the checkpoint table in the schema %j, but the current " +
      "schema is %j. Read models of one name share a checkpoint in that table. To choose the " +
      "table, pass the option schema",
    name,
    schema,
    bypassedSchema,
  );
}

/** Uses the standard error, because the standard output belongs to the application. */
export function logStart(name: string): void {
  console.warn("sierradb: the read model %j starts from the first event", name);
}

function describeVersions(own: bigint, stored: bigint): string {
  return (
    `has the filter version ${stored}, and this instance has ${own}. ` +
    `To roll back, deploy this code with a filterVersion above ${stored}`
  );
}
