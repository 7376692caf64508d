import { type Intent, type Location, qualify } from "./checkpoint.js";
import { DEFINITION_PREFIX, encodeDefinition } from "./definition.js";
import { filledTables } from "./postgres-catalog.js";
import { literal } from "./postgres-transaction.js";

/** The statements on the two rows of a read model. */
export class Statements {
  private readonly key: string;
  private readonly definitionKey: string;

  constructor(name: string) {
    this.key = literal(name);
    this.definitionKey = literal(DEFINITION_PREFIX + name);
  }

  /** Selects `token` and `definition`. */
  read(schema: string): string {
    return `SELECT token, (${this.selectDefinition(schema)}) AS definition
      FROM ${qualify(schema)} WHERE name = ${this.key}`;
  }

  /** Selects `token` and `definition` of the other read models. */
  readOthers(schema: string): string {
    const prefix = literal(DEFINITION_PREFIX);
    return `SELECT other.token, definition.token AS definition FROM ${qualify(schema)} AS other
      LEFT JOIN ${qualify(schema)} AS definition ON definition.name = ${prefix} || other.name
      WHERE other.name <> ${this.key} AND NOT starts_with(other.name, ${prefix})`;
  }

  /** Selects `definition`, and the tables with rows as the JSON array `filled`. */
  probe(location: Location): string {
    return `SELECT (${this.selectDefinition(location.schema)}) AS definition,
      ${filledTables(location)}::text AS filled`;
  }

  insert(schema: string): string {
    return `INSERT INTO ${qualify(schema)} (name, token) VALUES (${this.key}, '')
      ON CONFLICT DO NOTHING`;
  }

  forgetDefinition(schema: string): string {
    return `UPDATE ${qualify(schema)} SET token = '' WHERE name = ${this.definitionKey}`;
  }

  lock(schema: string): string {
    return `SELECT token FROM ${qualify(schema)} WHERE name = ${this.key} FOR UPDATE`;
  }

  update(schema: string, from: string, to: string): string {
    return `UPDATE ${qualify(schema)} SET token = ${literal(to)}
      WHERE name = ${this.key} AND token = ${literal(from)}`;
  }

  /** Records the tables with rows, unless they are unchanged. OFFSET makes the probes run once. */
  updateFilled(location: Location, recorded: readonly string[]): string {
    return `UPDATE ${qualify(location.schema)}
      SET token = jsonb_set(token::jsonb, '{filled}', probed.filled)::text
      FROM (SELECT ${filledTables(location)} AS filled OFFSET 0) AS probed
      WHERE name = ${this.definitionKey} AND probed.filled <> ${literal(JSON.stringify(recorded))}`;
  }

  storeDefinition(location: Location, intent: Intent): string[] {
    const json = encodeDefinition({ ...intent, tables: location.tables, filled: [] });
    return [
      `INSERT INTO ${qualify(location.schema)} (name, token)
        VALUES (${this.definitionKey}, ${literal(json)})
        ON CONFLICT (name) DO UPDATE SET token = excluded.token`,
      this.updateFilled(location, []),
    ];
  }

  private selectDefinition(schema: string): string {
    return `SELECT token FROM ${qualify(schema)} WHERE name = ${this.definitionKey}`;
  }
}
