import { SierraError, WrongVersionError } from "../errors.js";
import { newEventId } from "../events.js";
import { isReceipt } from "../receipt.js";
import { snapshotStreamOf } from "../snapshot-format.js";
import { invalidArgument } from "./arguments.js";
import { partitionOfKey } from "./keys.js";

/** A stream id with its partition key. */
export interface Address {
  readonly stream: string;
  readonly key: string;
}

export interface Contents {
  readonly id: string;
  readonly name: Buffer;
  readonly payload: Buffer;
  readonly metadata: Buffer;
}

export interface Expectation {
  readonly expected?: number | "empty" | "exists";
}

type Check = Address & Expectation & { kind: "check" };
type Append = Address & Expectation & Contents & { kind: "append" };
/** `due` is the argument of ELATER. A cancellation has no `dueAt`. */
type Deadline = Address &
  Expectation &
  Contents & { kind: "deadline"; due: string; dueAt?: number };
type Write = Append | Deadline;

/** A command of a transaction. */
export type Step = Check | Write;

export interface LoggedEvent extends Address, Contents {
  readonly version: number;
  readonly sequence: number;
  readonly time: number;
  isErased: boolean;
}

/** What a retry of a write is compared with. */
interface Stored {
  readonly write: Write;
  /** The stream's version before the write. */
  readonly version: number;
  readonly transaction: readonly Stored[];
  /** Undefined for a deadline. */
  event?: LoggedEvent;
}

/** The events, deadlines and clock of an in-memory store. */
export class EventLog {
  private readonly streams = new Map<string, LoggedEvent[]>();
  private readonly deadlines = new Map<string, Deadline & { dueAt: number }>();
  private readonly writes = new Map<string, Stored>();
  private readonly nextSequences = new Map<number, number>();
  private advancedMs = 0;
  /** The time of the running command. Never goes back. */
  now: number;

  constructor(private readonly clock: () => number) {
    this.now = clock();
  }

  /** Returns a stream's events. An event's index is its version. */
  eventsOf(address: Address): readonly LoggedEvent[] {
    return this.streams.get(streamKeyOf(address)) ?? [];
  }

  /** Stores all writes or none, and returns the event of each step that appends. */
  commit(steps: readonly Step[]): (LoggedEvent | undefined)[] {
    const writes = steps.filter((step) => step.kind !== "check");
    const stored = this.findRetry(writes) ?? this.store(this.validate(steps));
    this.appendDueEvents(this.now);
    let index = 0;
    return steps.map(({ kind }) => (kind === "check" ? undefined : stored[index++].event));
  }

  /** Erases a range of versions with their receipts, and returns the number of its events. */
  erase(address: Address, first: number, last: number): number {
    const events = this.eventsOf(address).slice(first, last + 1);
    const receipts = events.flatMap((event) => this.receiptsOf(event));
    for (const event of [...events, ...receipts]) event.isErased = true;
    return events.length;
  }

  /** Erases a stream with its deadline and snapshots, and returns the number of its events. */
  eraseStream(address: Address): number {
    this.deadlines.delete(streamKeyOf(address));
    this.erase({ stream: snapshotStreamOf(address.stream), key: address.key }, 0, Infinity);
    return this.erase(address, 0, Infinity);
  }

  advance(ms: number): void {
    this.tick();
    this.advancedMs += ms;
    this.appendDueEvents(this.now + ms);
  }

  /** Catches up with the clock. Each command begins with this call, so deadlines need no timer. */
  tick(): void {
    this.appendDueEvents(Math.max(this.now, this.clock() + this.advancedMs));
  }

  private receiptsOf(event: LoggedEvent): LoggedEvent[] {
    const stored = this.writes.get(idKeyOf({ ...event, kind: "append" }));
    const last = stored?.transaction.at(-1)?.event;
    return last && isReceipt({ name: String(last.name), payload: last.payload }) ? [last] : [];
  }

  private appendDueEvents(end: number): void {
    const due = [...this.deadlines.values()].filter(({ dueAt }) => dueAt <= end);
    for (const deadline of due.sort((a, b) => a.dueAt - b.dueAt)) {
      this.now = Math.max(this.now, deadline.dueAt);
      const append: Append = { ...deadline, kind: "append", expected: undefined };
      const id = this.writes.has(idKeyOf(append)) ? newEventId() : append.id;
      this.store(this.validate([{ ...append, id }]));
    }
    this.now = end;
  }

  /** Returns the original writes if all writes repeat them. Throws at any other reuse of an id. */
  private findRetry(writes: readonly Write[]): readonly Stored[] | undefined {
    const ids = new Set<string>();
    for (const write of writes) {
      if (ids.has(idKeyOf(write))) {
        throw invalidArgument(`event id ${write.id} occurs twice in one transaction`);
      }
      ids.add(idKeyOf(write));
    }
    const known = [...ids].map((id) => this.writes.get(id)).find(Boolean);
    if (!known) return undefined;
    const originals = writes.length === 1 ? [known] : known.transaction;
    // Applications reuse the id of a deadline, so the versions must also fit if no other id does.
    const hasOnlyDeadlines = writes.every(({ kind }) => kind === "deadline");
    const repeats = (write: Write, i: number) =>
      isSame(write, originals[i]) && (!hasOnlyDeadlines || isMet(write, originals[i].version));
    if (originals.length === writes.length && writes.every(repeats)) return originals;
    throw new SierraError(
      `IDCONFLICT event ${known.write.id} already exists in stream ${known.write.stream} with other content`,
    );
  }

  /** Checks the expected versions, and returns the writes to store. */
  private validate(steps: readonly Step[]): Stored[] {
    const versions = new Map<string, number>();
    const transaction: Stored[] = [];
    for (const step of steps) {
      const version = versions.get(streamKeyOf(step)) ?? this.eventsOf(step).length - 1;
      if (!isMet(step, version)) {
        throw new WrongVersionError(
          `WRONGVER current stream version is ${version < 0 ? "empty" : version} but expected ` +
            `${step.expected} for partition key ${step.key} and stream id ${step.stream}`,
        );
      }
      if (step.kind === "append") versions.set(streamKeyOf(step), version + 1);
      if (step.kind !== "check") transaction.push({ write: step, version, transaction });
    }
    return transaction;
  }

  /** An append cancels only the deadlines of earlier transactions. */
  private store(transaction: readonly Stored[]): readonly Stored[] {
    for (const stored of transaction) {
      this.writes.set(idKeyOf(stored.write), stored);
      this.deadlines.delete(streamKeyOf(stored.write));
      if (stored.write.kind === "append") stored.event = this.append(stored.write);
    }
    for (const { write } of transaction) {
      if (write.kind !== "deadline") continue;
      const { dueAt } = write;
      if (dueAt === undefined) this.deadlines.delete(streamKeyOf(write));
      else this.deadlines.set(streamKeyOf(write), { ...write, dueAt });
    }
    return transaction;
  }

  private append(write: Append): LoggedEvent {
    const partition = partitionOfKey(write.key);
    const sequence = this.nextSequences.get(partition) ?? 0;
    const events = this.streams.get(streamKeyOf(write)) ?? [];
    const event = { ...write, version: events.length, sequence, time: this.now, isErased: false };
    events.push(event);
    this.streams.set(streamKeyOf(write), events);
    this.nextSequences.set(partition, sequence + 1);
    return event;
  }
}

function streamKeyOf({ key, stream }: Address): string {
  return `${key} ${stream}`;
}

/** An id is unique in its partition. A deadline does not reserve the id of its event. */
function idKeyOf({ kind, key, id }: Write): string {
  return `${kind} ${partitionOfKey(key)} ${id}`;
}

function isMet({ expected }: Expectation, version: number): boolean {
  if (expected === "exists") return version >= 0;
  return expected === undefined || version === (expected === "empty" ? -1 : expected);
}

/** The contents of an erased event match any contents. */
function isSame(write: Write, { write: original, event }: Stored): boolean {
  const dueOf = (each: Write) => (each.kind === "deadline" ? each.due : undefined);
  const hasSameData =
    write.payload.equals(original.payload) && write.metadata.equals(original.metadata);
  return (
    write.id === original.id &&
    streamKeyOf(write) === streamKeyOf(original) &&
    dueOf(write) === dueOf(original) &&
    write.name.equals(original.name) &&
    (hasSameData || Boolean(event?.isErased))
  );
}
