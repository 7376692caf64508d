// The commands of the in-memory store, in only the forms that this client sends.
import { defaultKeyOf } from "../partition-key.js";
import type { Command, Reply } from "../protocol.js";
import {
  checkSize,
  invalidArgument,
  parseEventId,
  parseEventName,
  parseOptions,
  parseStreamId,
  parseVersion,
} from "./arguments.js";
import { partitionOfKey } from "./keys.js";
import type { Address, Contents, EventLog, Expectation, LoggedEvent, Step } from "./log.js";

const MAX_DEADLINE_STREAM_BYTES = 245;
const MAX_DEADLINE_DATA_BYTES = 2 ** 20;
const MAX_DEADLINE_AHEAD_MS = 3653 * 86_400_000;
const MIN_DEADLINE_TIME = 100_000_000_000;
const UNERASABLE_STREAM = /^\$(erased$|users$|pending-)/;

/** Executes one transaction, or single commands. Returns the reply to each command. */
export function execute(log: EventLog, commands: readonly Command[]): Reply[] {
  log.tick();
  if (commands.at(0)?.[0] !== "MULTI") return commands.map((command) => executeOne(log, command));
  const queued = commands.slice(1, -1);
  return ["OK", ...queued.map(() => "QUEUED"), commit(log, queued)];
}

function executeOne(log: EventLog, command: Command): Reply {
  switch (command[0]) {
    case "ESVER":
      return log.eventsOf(addressOf(command[1])).at(-1)?.version ?? null;
    case "ESCAN":
      return scan(log, command);
    case "EERASE":
      return erase(log, command);
    default:
      return commit(log, [command])[0];
  }
}

function scan(log: EventLog, [, stream, start, end, , count, ...words]: Command): Reply {
  const keyIndex = words.indexOf("PARTITION_KEY");
  const address = addressOf(stream, keyIndex < 0 ? undefined : words[keyIndex + 1]);
  const events = log.eventsOf(address);
  const isBackward = end === "-";
  const range = isBackward
    ? events.slice(0, boundOf(start) + 1).reverse()
    : events.slice(boundOf(start), boundOf(end) + 1);
  return Object.entries({
    has_more: range.length > Number(count),
    events: range.slice(0, Number(count)).map(rowOf),
    begins: 0,
    first_version: events.at(0)?.version ?? null,
    last_version: events.at(-1)?.version ?? null,
    partition_key: address.key,
  }).flat();
}

function erase(log: EventLog, [, stream, start, end, ...words]: Command): Reply {
  const address = addressOf(stream, parseOptions(words).PARTITION_KEY);
  if (UNERASABLE_STREAM.test(address.stream)) {
    throw invalidArgument(`stream ${stream} is a system stream and cannot be erased or trimmed`);
  }
  const isWhole = start === "-" && end === "+";
  const count = isWhole
    ? log.eraseStream(address)
    : log.erase(address, boundOf(start), boundOf(end));
  return ["events", count];
}

function commit(log: EventLog, commands: readonly Command[]): Reply[] {
  checkSize(commands);
  const steps = commands.map((command) => parseStep(command, log.now));
  const [first] = steps;
  const other = steps.find(({ key }) => key !== first.key);
  if (other) {
    throw invalidArgument(
      `all events of a transaction need the same partition key, but stream ${first.stream} has ` +
        `${first.key} and stream ${other.stream} has ${other.key}; nothing was written. Put the ` +
        "same {tag} in every stream id",
    );
  }
  return log.commit(steps).map((event) => (event ? replyOf(event) : "OK"));
}

function parseStep(command: Command, now: number): Step {
  const [name, ...words] = command;
  switch (name) {
    case "ECHECK":
      return { kind: "check", ...addressOf(words[0]), expected: expectationOf(words[1]) };
    case "EAPPEND":
      return parseAppend(words);
    case "ELATER":
      return parseDeadline(words, now);
    default:
      throw invalidArgument(`a MemoryStore has no command ${name}`);
  }
}

function parseAppend(words: Command): Step {
  const write = parseWrite(words);
  if (write.stream === "$erased") {
    throw invalidArgument("stream $erased is a system stream: use EERASE");
  }
  return { kind: "append", ...write };
}

function parseDeadline([due, stream, ...words]: Command, now: number): Step {
  const isCancellation = due === "NEVER";
  const dueAt = isCancellation ? undefined : parseDue(String(due), now);
  const write = parseWrite(isCancellation ? [stream, "", ...words] : [stream, ...words]);
  if (write.stream.startsWith("$") || Buffer.byteLength(stream) > MAX_DEADLINE_STREAM_BYTES) {
    throw invalidArgument(
      `the id of a stream with a deadline must not start with $ or exceed 245 bytes, but got '${stream}'`,
    );
  }
  const bytes = write.payload.length + write.metadata.length;
  if (bytes > MAX_DEADLINE_DATA_BYTES) {
    throw invalidArgument(
      `payload and metadata of a deadline must not exceed ${MAX_DEADLINE_DATA_BYTES} bytes, but got ${bytes}`,
    );
  }
  return { kind: "deadline", due: String(due), dueAt, ...write };
}

function parseWrite([stream, name, ...words]: Command): Address & Contents & Expectation {
  const options = parseOptions(words);
  return {
    ...addressOf(stream, options.PARTITION_KEY),
    name: parseEventName(name),
    id: parseEventId(options.EVENT_ID),
    payload: Buffer.from(options.PAYLOAD ?? ""),
    metadata: Buffer.from(options.METADATA ?? ""),
    expected: expectationOf(options.EXPECTED_VERSION),
  };
}

function parseDue(text: string, now: number): number {
  const isDuration = text.startsWith("+");
  const time = isDuration ? now + Number(/^\+(\d+)ms$/.exec(text)?.[1]) : Date.parse(text);
  if (time >= MIN_DEADLINE_TIME && time <= now + MAX_DEADLINE_AHEAD_MS) return time;
  throw invalidArgument(
    `a deadline must be after 1973 and at most ten years ahead, but got '${text}'`,
  );
}

function addressOf(word: string | Buffer, key?: string | Buffer): Address {
  const stream = parseStreamId(word);
  return { stream, key: key?.toString() ?? defaultKeyOf(stream) };
}

function expectationOf(word?: string | Buffer): Expectation["expected"] {
  return word === undefined || word === "empty" || word === "exists" ? word : parseVersion(word);
}

function boundOf(word: string | Buffer): number {
  return word === "+" ? Infinity : parseVersion(word);
}

/** Returns the fields of a `Row`. */
function rowOf(event: LoggedEvent): Reply {
  const { version, name, payload, metadata, id, time, key, sequence } = event;
  const contents = event.isErased
    ? [Buffer.from("$erased"), null, null]
    : [name, payload, metadata];
  return [version, ...contents, id, time, partitionOfKey(key), sequence];
}

function replyOf({ key, sequence, version }: LoggedEvent): Reply {
  return Object.entries({
    partition_id: partitionOfKey(key),
    partition_sequence: sequence,
    stream_version: version,
  }).flat();
}
