// The row beside a checkpoint that records what its read model consists of. The Python and Go
// clients use the same format.
import { parse, stringify } from "../json.js";
import type { Stored } from "./checkpoint.js";
import { type Selection, sortedSet } from "./selection.js";
import { filterVersionOf } from "./token.js";

export const DEFINITION_PREFIX = "$definition:";

export interface Definition extends Selection {
  /** The unqualified names, sorted. */
  tables: string[];
  /** The tables that had rows at the last commit. */
  filled: string[];
  /** Whether `reset` has stored the filter, and no page has followed. */
  isFixed?: boolean;
}

export function encodeDefinition(definition: Definition): string {
  const { tables, filled, names, prefixes, version, hasOnDeletion, isFixed } = definition;
  const flags = { on_deletion: hasOnDeletion || undefined, fixed: isFixed || undefined };
  return stringify({ tables, filled, names, prefixes, version, ...flags });
}

/** Returns the values of the two rows. */
export function decodeStored(token: string, definition: unknown): Stored {
  return { token, definition: decodeDefinition(definition, token) };
}

/** Returns undefined if a definition is missing or unreadable, or lacks the token's version. */
function decodeDefinition(json: unknown, token: string): Definition | undefined {
  try {
    const fields = parse(String(json)) as Record<string, unknown>;
    const version = filterVersionOf(token);
    if (String(fields.version) !== `${version}`) return undefined;
    return {
      tables: listOf(fields.tables),
      filled: listOf(fields.filled),
      names: listOf(fields.names),
      prefixes: listOf(fields.prefixes),
      version,
      hasOnDeletion: fields.on_deletion === true,
      isFixed: fields.fixed === true,
    };
  } catch {
    return undefined;
  }
}

function listOf(value: unknown): string[] {
  if (!Array.isArray(value)) throw new TypeError("expected a list");
  return sortedSet(value);
}
