import { hasCode } from "../errors.js";
import { FEED_FIELDS } from "../events.js";
import type { Page } from "../feed.js";
import type { Change, Checkpoint, Stored } from "./checkpoint.js";
import { Deployment, LostCheckpoint, type Preparation } from "./deployment.js";
import { MissedEventSearch, type Reader } from "./history.js";
import { findStrayCheckpoints, locateTables, relocate } from "./location.js";
import * as messages from "./messages.js";
import { filterOf, isSameSelection, type Selection } from "./selection.js";
import { filterVersionOf, hasPosition, isIncomplete } from "./token.js";

/** Lets an instance use a checkpoint only while it fits the instance's tables and filter. */
export class CheckpointGuard {
  /** The higher filter version that the checkpoint has had. */
  supersededBy?: bigint;

  /** False at the start, and after any sign that the tables or the definition have changed. */
  private isVerified = false;
  private search?: MissedEventSearch;

  private constructor(
    private readonly checkpoint: Checkpoint,
    private readonly reader: Reader,
    private readonly selection: Selection,
    private readonly stop: AbortSignal,
    private deployment: Deployment,
  ) {}

  static async create(
    checkpoint: Checkpoint,
    reader: Reader,
    selection: Selection,
    tables: readonly string[],
    stop: AbortSignal,
  ): Promise<CheckpointGuard> {
    const location = await locateTables(checkpoint, tables);
    const deployment = new Deployment(reader.name, location, selection);
    return new CheckpointGuard(checkpoint, reader, selection, stop, deployment);
  }

  /** Returns the token to continue from, or undefined if the caller must ask again. */
  async findToken(): Promise<string | undefined> {
    const stored = await this.read();
    if (this.supersededBy !== undefined) return undefined;
    if (stored && isIncomplete(stored.token)) throw messages.incomplete(this.reader.name);
    if (stored && this.isVerified && this.deployment.isRecordedIn(stored)) return stored.token;
    const token = await this.takeUp(stored);
    this.isVerified = token !== undefined;
    return token;
  }

  async isStored(token: string): Promise<boolean> {
    return (await this.read())?.token === token;
  }

  /** Commits changes with the token `to`. Returns false if the token must be found again. */
  async advance(from: string, to: string, changes: Iterable<Change>): Promise<boolean> {
    const { deployment } = this;
    const step = deployment.stepOf(from, to, changes);
    const result = await this.checkpoint.advance(deployment.location, step);
    if (result === "refused") this.isVerified = false;
    return result === "committed";
  }

  /** Requests the page after a token. An error counts only if the token is still stored. */
  async fetch(token: string, request: () => Promise<Page | undefined>): Promise<Page | undefined> {
    try {
      return await request();
    } catch (error) {
      // For example, another instance has applied the events before they expired.
      const stored = await this.read();
      if (stored?.token !== token) return undefined;
      throw this.withRemedy(error, stored);
    }
  }

  /** Every read passes here, so that no higher version goes unnoticed. */
  private async read(): Promise<Stored | undefined> {
    const stored = await this.checkpoint.read(this.deployment.location.schema);
    const version = filterVersionOf(stored?.token ?? "");
    if (version > this.selection.version) this.supersededBy = version;
    return stored;
  }

  /** Creates the checkpoint or supersedes older instances, if all checks pass. */
  private async takeUp(stored: Stored | undefined): Promise<string | undefined> {
    const { checkpoint, reader, selection } = this;
    const location = await relocate(checkpoint, this.deployment.location);
    const deployment = (this.deployment = new Deployment(reader.name, location, selection));
    const preparation =
      stored && hasPosition(stored.token) ? await this.prepare(stored) : undefined;
    if (this.stop.aborted) return undefined;
    try {
      const token = await checkpoint.replace(location, (found) =>
        deployment.takeUp(found, preparation),
      );
      if (token !== undefined) this.search = undefined;
      return token;
    } catch (error) {
      if (!(error instanceof LostCheckpoint)) throw error;
      const strays = await findStrayCheckpoints(checkpoint, location);
      throw messages.lostCheckpoint(reader.name, location, error.table, strays);
    }
  }

  /** Asks the store before the row is locked. The poll verifies the token, and supplies a model. */
  private async prepare(stored: Stored): Promise<Preparation | undefined> {
    const { token, definition } = stored;
    const { reader, selection, stop } = this;
    const poll = ["EFEED", "AFTER", token, ...filterOf(selection), "COUNT", "1", ...FEED_FIELDS];
    const page = await this.fetch(token, () =>
      reader.poller.poll(stop, (connection) => connection.send([poll])),
    );
    if (!page) return undefined;
    if (!definition || definition.version === selection.version)
      return { stored, model: page.token };
    if (!this.search || !isSameSelection(this.search.previous, definition)) {
      this.search = new MissedEventSearch(reader, definition, selection);
    }
    await this.search.run(token, stop);
    return { stored, model: page.token, search: this.search };
  }

  private withRemedy(cause: unknown, { token, definition }: Stored): unknown {
    const { name } = this.reader;
    if (hasCode(cause, "DIVERGED")) return messages.diverged(name, cause);
    if (!hasCode(cause, "INVALIDARG") || !cause.message.includes("another filter")) return cause;
    const version = filterVersionOf(token);
    return definition
      ? messages.anotherFilter(name, version, cause)
      : messages.withoutDefinition(name, version, cause);
  }
}
