// The rules by which an instance takes up a checkpoint. They apply under the row's lock.
import { isDeepStrictEqual } from "node:util";
import type { Location, Locked, Replacement, Stored } from "./checkpoint.js";
import type { Definition } from "./definition.js";
import type { MissedEventSearch } from "./history.js";
import * as messages from "./messages.js";
import { additionsOf, isSameSelection, type Selection } from "./selection.js";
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

  /** Returns whether a page may be applied. If not, `takeUp` repairs or reports the cause. */
  admits({ stored, filled }: Locked): boolean {
    return stored !== undefined && this.isRecordedIn(stored) && !this.findEmptied(stored, filled);
  }

  /** Returns the checkpoint to continue with, or undefined if it must be read again. */
  takeUp({ stored, filled }: Locked, preparation?: Preparation): Replacement | undefined {
    const { selection } = this;
    const start = { token: startOf(selection.version), selection };
    if (!stored) {
      if (filled.length > 0) throw new LostCheckpoint(filled[0]);
      return start;
    }
    const { token, definition } = stored;
    if (filterVersionOf(token) > selection.version || isIncomplete(token)) return undefined;
    const isNewer = filterVersionOf(token) < selection.version;
    if (!hasPosition(token)) {
      if (definition && !isNewer) this.checkCovers(definition);
      return start;
    }

    if (!preparation || !hasSameFilter(preparation.stored, stored)) return undefined;
    if (definition && !isNewer) this.checkSameTables(definition);
    const emptied = this.findEmptied(stored, filled);
    if (emptied) throw messages.emptied(this.name, emptied);
    if (preparation.search && !preparation.search.verify(token)) return undefined;
    // A page could lose every race against a busy instance, so whichever token is found is converted.
    return { token: isNewer ? withFilterOf(preparation.model, token) : token, selection };
  }

  /** Keeps an instance of the previous release from undoing a reset with a wider filter. */
  private checkCovers(definition: Definition): void {
    if (additionsOf(this.selection, definition).length > 0) {
      throw messages.anotherFilter(this.name, definition.version);
    }
  }

  private checkSameTables(definition: Definition): void {
    const { tables } = this.location;
    if (!isDeepStrictEqual(definition.tables, tables)) {
      throw messages.otherTables(this.name, definition, tables);
    }
  }

  private findEmptied({ token, definition }: Stored, filled: string[]): string | undefined {
    if (!hasPosition(token) || !definition?.filled.length) return undefined;
    const { tables, secured } = this.location;
    const empty = tables.filter((table) => !filled.includes(table) && !secured.includes(table));
    const areAllReplaced = empty.length === tables.length;
    return empty.find((table) => areAllReplaced || definition.filled.includes(table));
  }
}

function hasSameFilter(a: Stored, b: Stored): boolean {
  return (
    filterVersionOf(a.token) === filterVersionOf(b.token) &&
    isSameSelection(a.definition, b.definition)
  );
}
