// Finds the schema of a read model, which contains both its tables and its checkpoint.
import {
  type Checkpoint,
  type Location,
  qualify,
  quoteIdentifier,
  type Stored,
  type Table,
} from "./checkpoint.js";
import { severalSchemas, tableMissing } from "./messages.js";
import { sortedSet } from "./selection.js";

export interface TableOptions {
  /**
   * The read model's tables, as in `project`. Needed only if the search path does not lead to them.
   */
  tables?: readonly string[];
}

/** Checks the option `tables`, and rejects the options that it has replaced. */
export function checkTables(method: string, options: TableOptions, isRequired = false): void {
  if (typeof options !== "object" || options === null) {
    throw new TypeError(`the options of ${method} must be an object`);
  }
  if ("schema" in options) {
    throw new TypeError(
      `${method} has no option schema: pass qualified tables, such as tables: ["tenant.orders"]`,
    );
  }
  if ("createTable" in options) {
    throw new TypeError(
      `${method} has no option createTable: remove it, and pass tables, such as tables: ["orders"]`,
    );
  }
  const { tables } = options;
  if (tables === undefined && !isRequired) return;
  if (!Array.isArray(tables) || tables.length === 0 || !tables.every(isName)) {
    throw new TypeError(
      `${method} needs tables: pass tables: ["orders"], with the tables that only this read ` +
        "model changes",
    );
  }
}

export function isName(name: unknown): boolean {
  return typeof name === "string" && name !== "" && !name.includes("\0");
}

/** Resolves the names of tables. Throws unless all exist, in one schema. */
export async function locateTables(
  checkpoint: Checkpoint,
  names: readonly string[],
): Promise<Location> {
  const found = await resolve(checkpoint, names);
  if ("missing" in found) throw tableMissing(checkpoint.name, found.missing);
  return found;
}

/** Resolves the tables of a location again, whatever the search path is by now. */
export function relocate(checkpoint: Checkpoint, { schema, tables }: Location): Promise<Location> {
  return locateTables(
    checkpoint,
    tables.map((table) => qualify(schema, table)),
  );
}

/** Returns the checkpoint beside the given tables, or else the first on the search path. */
export async function findCheckpoint(
  checkpoint: Checkpoint,
  tables: readonly string[] | undefined,
): Promise<{ location: Location; stored: Stored } | undefined> {
  if (tables) {
    const location = await resolve(checkpoint, tables);
    if ("missing" in location) return undefined;
    const stored = await checkpoint.read(location.schema);
    return stored && { location, stored };
  }
  for (const { schema, isCurrent } of await checkpoint.searchPath()) {
    const stored = await checkpoint.read(schema);
    if (!stored) continue;
    if (!stored.definition) {
      return isCurrent ? { location: { schema, tables: [], secured: [] }, stored } : undefined;
    }
    // If an earlier schema has tables of these names, they belong to another read model.
    const found = await checkpoint.resolve(stored.definition.tables.map(quoteIdentifier));
    const own = found.flatMap((table) => (table?.schema === schema ? [table] : []));
    return own.length === found.length ? { location: locationOf(schema, own), stored } : undefined;
  }
  return undefined;
}

/** Returns the other schemas with a checkpoint of this name that belongs to no tables there. */
export async function findStrayCheckpoints(
  checkpoint: Checkpoint,
  { schema: own, tables }: Location,
): Promise<string[]> {
  const strays = [];
  for (const schema of await checkpoint.readableSchemas()) {
    const stored = schema === own ? undefined : await checkpoint.read(schema);
    if (!stored || stored.definition) continue;
    const namesakes = await checkpoint.resolve(tables.map((table) => qualify(schema, table)));
    if (namesakes.includes(undefined)) strays.push(schema);
  }
  return strays;
}

async function resolve(
  checkpoint: Checkpoint,
  names: readonly string[],
): Promise<Location | { missing: string }> {
  const found = await checkpoint.resolve(names);
  const tables = found.filter((table) => table !== undefined);
  if (tables.length < names.length) return { missing: names[found.indexOf(undefined)] };
  const schemas = sortedSet(tables.map(({ schema }) => schema));
  if (schemas.length > 1) throw severalSchemas(checkpoint.name, schemas);
  return locationOf(schemas[0], tables);
}

function locationOf(schema: string, tables: readonly Table[]): Location {
  const namesOf = (some: readonly Table[]) => sortedSet(some.map(({ name }) => name));
  const secured = tables.filter(({ isSecured }) => isSecured);
  return { schema, tables: namesOf(tables), secured: namesOf(secured) };
}
