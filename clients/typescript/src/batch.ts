import { isDate } from "node:util/types";
import { toMillis } from "./arguments.js";
import type { Call } from "./call.js";
import { hasCode, RetryTimeoutError } from "./errors.js";
import { encodeEvent, type EventDefaults, type NewEvent, newEventId } from "./events.js";
import type { StreamState } from "./history.js";
import { type Command, expectation, field, type Reply, versionOf } from "./protocol.js";

/** The server disconnects after an oversized command, but only rejects an oversized transaction. */
const MAX_EVENTS_PER_COMMAND = 100;

/** The place of an event in the log. */
export interface Position {
  partition: number;
  sequence: bigint;
}

export interface Commit {
  /** The last version of each stream that got events. */
  versions: Map<string, bigint>;
  /** The position of the last event, if any. */
  position?: Position;
}

interface Write {
  stream: string;
  command: Command;
  isAppend: boolean;
}

/** Writes that are stored atomically, and the conditions for storing them. */
export class Batch {
  /** Whether the application has chosen the id of an appended event. */
  hasChosenIds = false;

  private readonly writes: Write[] = [];
  private readonly conditions = new Map<string, StreamState>();

  constructor(private readonly defaults: EventDefaults) {}

  get isEmpty(): boolean {
    return this.writes.length === 0;
  }

  /** Adds all of the events, or none if one cannot be encoded. */
  append(stream: string, events: readonly NewEvent[]): void {
    const encoded = events.map((event) => encodeEvent(event, this.defaults));
    this.hasChosenIds ||= events.some((event) => event.id !== undefined);
    for (const words of encoded) {
      this.writes.push({ stream, command: ["EAPPEND", stream, ...words], isAppend: true });
    }
  }

  setDeadline(stream: string, due: number | Date, event: NewEvent): void {
    const command = ["ELATER", dueArgument(due), stream, ...encodeEvent(event, this.defaults)];
    this.writes.push({ stream, command, isAppend: false });
  }

  cancelDeadline(stream: string): void {
    const command = ["ELATER", "NEVER", stream, "EVENT_ID", newEventId()];
    this.writes.push({ stream, command, isAppend: false });
  }

  /** Requires that a stream is unchanged. Of several states of one stream, the oldest counts. */
  expect(stream: string, state: StreamState): void {
    const other = this.conditions.get(stream) ?? state;
    this.conditions.set(stream, {
      version: other.version < state.version ? other.version : state.version,
      exists: other.exists || state.exists,
      partitionKey: state.partitionKey,
    });
  }

  writesTo(stream: string): boolean {
    return this.writes.some((write) => write.stream === stream);
  }

  /** Returns the streams that get events, whatever their version is. */
  unconditionalStreams(): string[] {
    const streams = this.writes.filter((write) => write.isAppend).map((write) => write.stream);
    return [...new Set(streams)].filter((stream) => !this.conditions.has(stream));
  }

  /** Returns the versions that the commit will give to the streams with a condition. */
  predictVersions(): Map<string, bigint> {
    const versions = new Map<string, bigint>();
    for (const { stream, isAppend } of this.writes) {
      const version = versions.get(stream) ?? this.conditions.get(stream)?.version;
      if (isAppend && version !== undefined) versions.set(stream, version + 1n);
    }
    return versions;
  }

  async commit(call: Call): Promise<Commit> {
    const { appendMany } = call.shortcuts;
    const command = appendMany.isAvailable ? this.appendManyCommand() : undefined;
    if (!command) return this.transact(call);
    try {
      const reply = await call.write(command, { partitionKey: String(command[1]) });
      const events = field(reply, "events") as Reply[];
      const version = versionOf(field(events[events.length - 1], "stream_version"));
      const position = positionOf(reply, "last_partition_sequence");
      return { versions: new Map([[this.writes[0].stream, version]]), position };
    } catch (error) {
      const mayBeStored = error instanceof RetryTimeoutError && error.outcomeUnknown;
      const rejection = mayBeStored ? error.cause : error;
      const isDenied = hasCode(rejection, "NOPERM") && rejection.message.includes("'emappend'");
      // EMAPPEND takes a stream id such as "metadata" for an option, and then fails with INVALIDARG.
      if (!isDenied && !hasCode(rejection, "INVALIDARG")) throw error;
      if (isDenied) appendMany.suspend();
      return this.transact(call, mayBeStored);
    }
  }

  /** Returns an EMAPPEND if the batch only appends to the one stream that has a condition. */
  private appendManyCommand(): Command | undefined {
    if (this.conditions.size !== 1 || this.writes.length > MAX_EVENTS_PER_COMMAND) return undefined;
    const [[stream, { exists, partitionKey }]] = this.conditions;
    const onlyAppends = this.writes.every((write) => write.isAppend && write.stream === stream);
    if (!onlyAppends || partitionKey === undefined) return undefined;
    const command: Command = ["EMAPPEND", partitionKey];
    for (const append of this.writeCommands()) command.push(...append.slice(1));
    if (exists) command.push("IF_EXISTS");
    return command;
  }

  private async transact(call: Call, mayBeStored = false): Promise<Commit> {
    const checks = this.checkCommands();
    const commands = [...checks, ...this.writeCommands()];
    const replies = await call.transact(commands, { stream: this.writes[0].stream }, mayBeStored);
    const versions = new Map<string, bigint>();
    let position: Position | undefined;
    this.writes.forEach(({ stream, isAppend }, i) => {
      if (!isAppend) return;
      const reply = replies[checks.length + i];
      versions.set(stream, versionOf(field(reply, "stream_version")));
      position = positionOf(reply, "partition_sequence");
    });
    return { versions, position };
  }

  /** Checks every stream, because an ECHECK also stops the writes behind a rejected MULTI. */
  private checkCommands(): Command[] {
    const checks: Command[] = [];
    for (const [stream, { version, exists }] of this.conditions) {
      if (exists) checks.push(["ECHECK", stream, "exists"]);
      if (!exists || !this.writesTo(stream)) checks.push(["ECHECK", stream, expectation(version)]);
    }
    return checks;
  }

  private writeCommands(): Command[] {
    const versions = new Map<string, bigint>();
    return this.writes.map(({ stream, command, isAppend }) => {
      const version = versions.get(stream) ?? this.conditions.get(stream)?.version;
      if (version === undefined) return command;
      if (isAppend) versions.set(stream, version + 1n);
      return [...command, "EXPECTED_VERSION", expectation(version)];
    });
  }
}

function positionOf(reply: Reply, sequenceKey: string): Position {
  return {
    partition: Number(field(reply, "partition_id")),
    sequence: versionOf(field(reply, sequenceKey)),
  };
}

function dueArgument(due: number | Date): string {
  if (isDate(due)) return due.toISOString();
  const ms = Math.max(0, Math.ceil(toMillis("a deadline that is not a Date", due)));
  if (ms === Infinity) throw new RangeError("a deadline must be finite: use cancelDeadline");
  return `+${ms}ms`;
}
