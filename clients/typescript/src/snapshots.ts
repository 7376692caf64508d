import type { Call } from "./call.js";
import { Cursor } from "./cursor.js";
import { describe, RetryTimeoutError, SierraError, WrongVersionError } from "./errors.js";
import { encodeEvent, isErased, newEventId, type Row } from "./events.js";
import { scanCommand, scanPage } from "./history.js";
import type { Parser } from "./json.js";
import { isApplicationStream } from "./projection/selection.js";
import { EMPTY, expectation, field, type Reply, versionOf } from "./protocol.js";
import {
  type FoldIdentity,
  type Snapshot,
  type SnapshotFormat,
  snapshotStreamOf,
} from "./snapshot-format.js";

const DEFAULT_EVERY = 1000;
const MAX_CANDIDATES = 16;

export interface SnapshotOptions extends FoldIdentity {
  /** Stores a snapshot once a fold has applied this many events. The default is 1,000. */
  every?: number;
}

export interface SnapshotContext {
  readonly call: Call;
  readonly parser: Parser;
  /** Runs requests in a call of their own, which has a short time limit. */
  readonly withShortCall: <T>(action: (call: Call) => Promise<T>) => Promise<T>;
}

/** The state of a snapshot, and a cursor that begins with the snapshot's last event. */
export interface Base {
  state: unknown;
  cursor: Cursor;
}

/**
 * The snapshots of one run of a fold. Their failures only cause a warning.
 *
 * A snapshot's last event existed before the fold read any event. An erasure of the stream that the
 * fold has missed therefore includes that event, which is checked after storing and before each use.
 */
export class Snapshots {
  /** The version of the snapshot stream. Undefined unless the lookup has succeeded. */
  private storedVersion?: bigint;

  /** `limit` and `headId` identify the stream's last event before the fold has read any other. */
  private constructor(
    private readonly context: SnapshotContext,
    private readonly stream: string,
    private readonly partitionKey: string,
    readonly limit: bigint,
    private readonly headId: string,
    private readonly every: number,
    private readonly format: SnapshotFormat,
  ) {}

  /** Returns undefined if the stream is short or incomplete, or the fold can have no snapshots. */
  static async open(
    context: SnapshotContext,
    stream: string,
    format: SnapshotFormat,
    every = DEFAULT_EVERY,
  ): Promise<Snapshots | undefined> {
    const head = await scanPage(context.call, stream, "+", "-", 1);
    const { version: headVersion, begins, oldest, partitionKey } = head;
    if (oldest !== begins || headVersion - begins + 1n < every) return undefined;
    if (!isApplicationStream(stream)) {
      const error = new SierraError("INVALIDARG the stream is a system stream or holds snapshots");
      warn(context.call, "use snapshots", stream, error);
      return undefined;
    }
    const headId = String(head.rows.at(0)?.[4]);
    return new Snapshots(context, stream, partitionKey, headVersion, headId, every, format);
  }

  /** Returns the newest snapshot, if its last event is unchanged and the stream is complete. */
  async restore(): Promise<Base | undefined> {
    const { call } = this.context;
    const snapshot = await call.unlessEnded(
      this.attempt("read snapshots", (own) => this.find(own)),
    );
    if (!snapshot) return undefined;
    const cursor = await Cursor.open(call, this.stream, snapshot.lastVersion, this.limit);
    const row = cursor.firstRow;
    if (!row || !isEvent(row, snapshot.lastVersion, snapshot.lastEventId)) return undefined;
    if (isErased(row)) {
      // The client that stored this snapshot during an erasure has failed to erase it.
      await call.unlessEnded(
        this.attempt("erase an outdated snapshot", (own) => this.erase(own, snapshot.version)),
      );
      return undefined;
    }
    return cursor.exists && cursor.isComplete ? { state: snapshot.state, cursor } : undefined;
  }

  /** Stores a state that results from `count` events since its base, and ends with `lastRow`. */
  async storeIfDue(state: unknown, count: number, lastRow: Row): Promise<void> {
    if (count < this.every || isErased(lastRow) || this.storedVersion === undefined) return;
    // After a restore during the fold, the state can mix two histories.
    if (!isEvent(lastRow, this.limit, this.headId)) return;
    await this.context.call.unlessEnded(this.store(state, lastRow, this.storedVersion));
  }

  private async find(call: Call): Promise<(Snapshot & { version: bigint }) | undefined> {
    let page = await this.scanBackward(call, "+", 1);
    const storedVersion = versionOf(field(page, "last_version"));
    let remaining = MAX_CANDIDATES;
    for (;;) {
      const rows = field(page, "events") as Row[];
      for (const row of rows) {
        const snapshot = this.format.decode(row);
        if (!snapshot || snapshot.lastVersion > this.limit) continue;
        this.storedVersion = storedVersion;
        return { ...snapshot, version: BigInt(row[0]) };
      }
      remaining -= rows.length;
      const next = versionOf(rows.at(-1)?.[0] ?? null) - 1n;
      if (remaining === 0 || next <= EMPTY) break;
      page = await this.scanBackward(call, `${next}`, remaining);
    }
    this.storedVersion = storedVersion;
    return undefined;
  }

  private async scanBackward(call: Call, start: string, count: number): Promise<Reply> {
    const { partitionKey } = this;
    const command = scanCommand(snapshotStreamOf(this.stream), start, "-", count);
    const [page] = await call.read([[...command, "PARTITION_KEY", partitionKey, "CONSISTENT"]], {
      partitionKey,
    });
    return page;
  }

  private async store(state: unknown, lastRow: Row, expected: bigint): Promise<void> {
    let mayBeStored = false;
    await this.attempt("store a snapshot", async (call) => {
      const event = encodeEvent(this.format.encode(state, lastRow));
      if (!(await this.isIntact(call, lastRow))) return; // matters for a user who cannot erase
      const options = [
        "PARTITION_KEY",
        this.partitionKey,
        "EXPECTED_VERSION",
        expectation(expected),
      ];
      try {
        const command = ["EAPPEND", snapshotStreamOf(this.stream), ...event, ...options];
        await call.write(command, { partitionKey: this.partitionKey });
        mayBeStored = true;
      } catch (error) {
        mayBeStored = error instanceof RetryTimeoutError && error.outcomeUnknown;
        // After a conflict, another fold has stored its snapshot.
        if (!(error instanceof WrongVersionError)) throw error;
      }
    });
    if (!mayBeStored) return;
    await this.attempt("erase an outdated snapshot", async (call) => {
      if (!(await this.isIntact(call, lastRow))) await this.erase(call, expected + 1n);
    });
  }

  private async isIntact(call: Call, [version, , , , id]: Row): Promise<boolean> {
    const command = scanCommand(this.stream, `${version}`, `${version}`, 1);
    const [page] = await call.read([[...command, "CONSISTENT"]], { stream: this.stream });
    const row = (field(page, "events") as Row[]).at(0);
    return row !== undefined && isEvent(row, BigInt(version), String(id)) && !isErased(row);
  }

  private async erase(call: Call, version: bigint): Promise<void> {
    const options = ["PARTITION_KEY", this.partitionKey, "EVENT_ID", newEventId()];
    const range = [`${version}`, `${version}`];
    const command = ["EERASE", snapshotStreamOf(this.stream), ...range, ...options];
    await call.write(command, { partitionKey: this.partitionKey });
  }

  /** Runs an action in a call of its own. Warns and returns undefined if the action fails. */
  private async attempt<T>(
    task: string,
    action: (call: Call) => Promise<T>,
  ): Promise<T | undefined> {
    try {
      return await this.context.withShortCall(action);
    } catch (error) {
      warn(this.context.call, task, this.stream, error);
      return undefined;
    }
  }
}

/** Warns once for each task and type of error. */
function warn(call: Call, task: string, stream: string, error: unknown): void {
  const type = error instanceof SierraError ? error.code : (error as Error | undefined)?.name;
  const cause = `${task} ${type}`;
  if (call.warnedCauses.has(cause)) return;
  call.warnedCauses.add(cause);
  console.warn("sierradb: fold cannot %s of %j: %s", task, stream, describe(error));
}

function isEvent([rowVersion, , , , rowId]: Row, version: bigint, id: string): boolean {
  return BigInt(rowVersion) === version && String(rowId) === id;
}
