import type { Event } from "../events.js";
import type { Definition } from "./definition.js";

export const TABLE = "sierradb_read_models";
export const COLUMNS = "(name TEXT NOT NULL PRIMARY KEY, token TEXT NOT NULL)";

const MAX_CAUSES = 8;

/** An event, and the handler that applies it. */
export interface Change {
  event: Event;
  handler: (db: unknown, event: Event) => unknown;
}

/** A table, with the names that the database stores. In SQLite, the schema is a database. */
export interface Table {
  schema: string;
  name: string;
  /** Whether row-level security can hide rows from the client. */
  isSecured: boolean;
}

/** A read model's tables, sorted, and their schema, which also holds the checkpoint. */
export interface Location {
  schema: string;
  tables: string[];
  /** The tables whose rows may be visible only to a handler. They are never recorded as filled. */
  secured: string[];
}

/** The two rows of a read model. */
export interface Stored {
  token: string;
  definition?: Definition;
}

/** What a transaction finds once it has locked the checkpoint. */
export interface Locked {
  /** Undefined if the read model has no checkpoint. */
  stored?: Stored;
  /** The tables that have rows. A secured table can be among them only before the first page. */
  filled: string[];
}

/** A definition without what the transaction knows about the tables. */
export type Intent = Omit<Definition, "tables" | "filled">;

/** A new token. Without an intent, the definition stays, unless it has survived its token. */
export interface Replacement {
  token: string;
  intent?: Intent;
}

/** The transaction of a page. */
export interface Step {
  from: string;
  to: string;
  changes: Iterable<Change>;
  /** Replaces the definition. Without it, only the tables that have rows are recorded. */
  intent?: Intent;
  /** Decides before the first handler. */
  admits(found: Locked): boolean;
}

/** A step is overtaken if its token was replaced, and refused also if a table is missing. */
export type StepResult = "committed" | "overtaken" | "refused";

/** A read model's rows in a database. Each asynchronous method can throw `RetryableError`. */
export interface Checkpoint {
  /** The name of the read model. */
  readonly name: string;
  /** Whether a transaction can wait for a handler's promise. */
  readonly awaitsHandlers: boolean;
  /** Keeps a connection available, until the returned function is called. */
  reserveConnection(): () => void;
  /** Throws if the application has closed the database. */
  checkOpen(): void;
  /** Returns the table that each name means in a statement, if that table exists. */
  resolve(names: readonly string[]): Promise<(Table | undefined)[]>;
  /** Returns the schemas of the search path that have a checkpoint table. */
  searchPath(): Promise<{ schema: string; isCurrent: boolean }[]>;
  /** Returns all schemas with a checkpoint table that the client may read. */
  readableSchemas(): Promise<string[]>;
  /** Returns the committed rows, or undefined if the checkpoint or its table is missing. */
  read(schema: string): Promise<Stored | undefined>;
  /** Applies a page, and records which tables have rows, in one transaction. */
  advance(location: Location, step: Step): Promise<StepResult>;
  /**
   * Locks the checkpoint, runs `clear`, and stores the replacement, in one transaction, which also
   * creates a missing row or table. Returns the new token. Without a replacement, nothing changes.
   */
  replace(
    location: Location,
    decide: (found: Locked) => Replacement | undefined,
    clear?: (db: unknown) => unknown,
  ): Promise<string | undefined>;
}

/** A temporary failure of the database. A commit may have succeeded nevertheless. */
export class RetryableError extends Error {
  constructor(cause: unknown) {
    super(String(cause instanceof AggregateError ? cause.errors : cause), { cause });
  }
}

export function quoteIdentifier(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}

/** Returns a table's name for a statement. */
export function qualify(schema: string, table = TABLE): string {
  return `${quoteIdentifier(schema)}.${quoteIdentifier(table)}`;
}

/** The properties by which the drivers classify their errors. */
export interface DriverError {
  message?: string;
  code?: unknown;
  errcode?: number;
  severity?: string;
  cause?: unknown;
}

export function stateOf(error: unknown): string {
  return String((error as DriverError).code);
}

/** Returns an error and its causes, because handlers and query builders wrap a driver's errors. */
export function causesOf(error: unknown): DriverError[] {
  const causes: DriverError[] = [];
  for (let next = error; next && causes.length < MAX_CAUSES; next = (next as DriverError).cause) {
    causes.push(next);
  }
  return causes;
}
