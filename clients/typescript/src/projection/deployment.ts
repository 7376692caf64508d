// The rules by which an instance takes up a checkpoint. They apply under the row's lock.
import { isDeepStrictEqual } from "node:util";
import type { Change, Location, Locked, Replacement, Step, Stored } from "./checkpoint.js";
import type { Definition } from "./definition.js";
import type { MissedEventSearch } from "./history.js";
import * as messages from "./messages.js";
import { isSameSelection, type Selection } from "./selection.js";
import { filterVersionOf, hasPosition, isIncomplete, startOf, withFilterOf } from "./token.js";

/** What an instance has learned from the store about a checkpoint with a position. */
export interface Preparation {
  stored: Stored;
  /** A token that the server has returned for the instance's filter. */
  model: string;
  search?: MissedEventSearch;
}

/** A table has rows, but the read model has no checkpoint. */
export class LostCheckpoint extends Error {
  constructor(readonly table: string) {
    super(`the table ${table} has rows`);
  }
}

/** The tables and the filter of an instance. */
export class Deployment {
  constructor(
    private readonly name: string,
    readonly location: Location,
    private readonly selection: Selection,
  ) {}

  /** Returns whether a checkpoint records these tables and this filter. */
  isRecordedIn({ definition }: Stored): boolean {
    return (
      isSameSelection(definition, this.selection) &&
      isDeepStrictEqual(definition?.tables, this.location.tables)
    );
  }

  /** Returns a page's transaction. The first page also records the definition. */
  stepOf(from: string, to: string, changes: Iterable<Change>): Step {
    const intent = hasPosition(from) ? undefined : this.selection;
    return { from, to, changes, intent, admits: (found) => this.admits(found) };
  }

  /** Returns the checkpoint to continue with, or undefined if it must be read again. */
  takeUp({ stored, filled }: Locked, preparation?: Preparation): Replacement | undefined {
    const { selection } = this;
    const storedVersion = filterVersionOf(stored?.token ?? "");
    if (storedVersion > selection.version || isIncomplete(stored?.token ?? "")) return undefined;
    if (!stored || !hasPosition(stored.token)) {
      const obstacle = this.findObstacleToStart(stored?.definition, filled);
      if (obstacle) throw obstacle;
      // A definition without a position would accept rows, as after a reset.
      return stored ?? { token: startOf(selection.version) };
    }

    if (!preparation || !hasSameFilter(preparation.stored, stored)) return undefined;
    const { token, definition } = stored;
    const isNewer = storedVersion < selection.version;
    if (definition && !isNewer) this.checkSameTables(definition);
    const loss = definition && this.findLostRows(definition, filled);
    if (loss) throw loss;
    if (preparation.search && !preparation.search.verify(token)) return undefined;
    // A page could lose every race against a busy instance, so this converts any token.
    return { token: isNewer ? withFilterOf(preparation.model, token) : token, intent: selection };
  }

  /** Returns whether a page may be applied. If not, `takeUp` repairs or reports the cause. */
  private admits({ stored, filled }: Locked): boolean {
    if (!stored) return false;
    const { token, definition } = stored;
    if (!hasPosition(token)) return !this.findObstacleToStart(definition, filled);
    return !!definition && this.isRecordedIn(stored) && !this.findLostRows(definition, filled);
  }

  /** Only the tables of a reset may have rows before the first page. */
  private findObstacleToStart(
    definition: Definition | undefined,
    filled: string[],
  ): Error | undefined {
    const { name, selection } = this;
    // The server compares the filter only once the token has a position.
    if (definition?.isFixed && definition.version === selection.version) {
      const fixed = { ...definition, hasOnDeletion: selection.hasOnDeletion };
      if (!isSameSelection(fixed, selection)) return messages.anotherFilter(name, fixed.version);
    }
    const table = filled.find((each) => !definition?.tables.includes(each));
    return table === undefined ? undefined : new LostCheckpoint(table);
  }

  private checkSameTables(definition: Definition): void {
    const { tables } = this.location;
    if (!isDeepStrictEqual(definition.tables, tables)) {
      throw messages.otherTables(this.name, definition, tables);
    }
  }

  private findLostRows(definition: Definition, filled: string[]): Error | undefined {
    const { tables, secured } = this.location;
    const empty = tables.filter((table) => !filled.includes(table) && !secured.includes(table));
    const emptied = empty.find((table) => definition.filled.includes(table));
    if (emptied !== undefined) return messages.emptied(this.name, emptied);
    const areAllReplaced = definition.filled.length > 0 && empty.length === tables.length;
    return areAllReplaced ? messages.replaced(this.name, definition) : undefined;
  }
}

function hasSameFilter(a: Stored, b: Stored): boolean {
  return (
    filterVersionOf(a.token) === filterVersionOf(b.token) &&
    isSameSelection(a.definition, b.definition)
  );
}
