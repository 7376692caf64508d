import type { Batch, Commit, Position } from "./batch.js";
import type { Call } from "./call.js";
import { hasCode, SierraError, WrongVersionError } from "./errors.js";
import type { NewEvent } from "./events.js";
import { readVersions } from "./history.js";
import type { Receipt, RequestKey } from "./receipt.js";
import { Attempt, type DecisionContext, type Transaction } from "./transaction.js";
import { type Queues, Turn } from "./turns.js";

/** Reads streams and appends events. Can run several times, so it must have no other effects. */
export type Decision<E extends NewEvent, T> = (transaction: Transaction<E>) => T | Promise<T>;

export interface Outcome<T> {
  /** What the decision has returned. */
  result: T;
  /** The last version that the decision has written to each stream. */
  versions: Record<string, bigint>;
  /** Whether this is the stored outcome of an earlier request with the same key. */
  repeated: boolean;
  /** The partition of the last appended event or the receipt, if any. Not enumerable. */
  partition?: number;
  /** That event's sequence in the partition. Not enumerable. */
  sequence?: bigint;
  /** The sequence of the newest event that the decision has read, by partition. Not enumerable. */
  readPositions?: Record<number, bigint>;
}

/** The end of an attempt that must run again, with the contended stream if it is known. */
class Conflict {
  constructor(readonly stream?: string) {}
}

/** Runs a decision until an attempt meets no conflict. */
export async function runDecision<E extends NewEvent>(
  context: DecisionContext,
  queues: Queues,
  decision: Decision<E, unknown>,
  key?: RequestKey,
): Promise<Outcome<unknown>> {
  const turn = new Turn(queues, context.call);
  try {
    for (;;) {
      const outcome = await runAttempt(context, turn, decision, key);
      if (!(outcome instanceof Conflict)) return outcome;
      await turn.awaitRetry(outcome.stream);
    }
  } finally {
    turn.finish();
  }
}

async function runAttempt<E extends NewEvent>(
  context: DecisionContext,
  turn: Turn,
  decision: Decision<E, unknown>,
  key?: RequestKey,
): Promise<Outcome<unknown> | Conflict> {
  const attempt = new Attempt<E>(context);
  const earlierReceipt = key && (await key.findReceipt(attempt));
  if (earlierReceipt)
    return withPositions(outcomeOf(earlierReceipt, true), attempt, earlierReceipt);

  let result: unknown;
  try {
    result = await decision(attempt);
  } catch (error) {
    attempt.fail(error);
    if (attempt.isOvertaken) return new Conflict();
    // A refusal counts only if the state that the decision has seen really existed.
    if (error instanceof SierraError || (await attempt.isConsistent())) throw error;
    return new Conflict();
  }
  attempt.finish();
  if (attempt.isOvertaken) return new Conflict();

  const receipt = key && (await key.addReceipt(context.call, attempt.batch, result));
  if (attempt.batch.isEmpty) {
    if (!(await attempt.isConsistent())) return new Conflict();
    return withPositions({ result, versions: {}, repeated: false }, attempt);
  }
  const contended = turn.findQueue(() => attempt.batch.predictVersions().keys());
  if (contended) return new Conflict(contended);
  try {
    const { versions, position } = await commit(context.call, attempt.batch);
    const outcome = receipt
      ? outcomeOf(receipt, false)
      : { result, versions: Object.fromEntries(versions), repeated: false };
    return withPositions(outcome, attempt, position);
  } catch (error) {
    if (error instanceof WrongVersionError) return new Conflict(error.stream);
    throw error;
  }
}

async function commit(call: Call, batch: Batch): Promise<Commit> {
  const lowest = batch.hasChosenIds ? await lowestNewVersions(call, batch) : undefined;
  const { versions, position } = await batch.commit(call);
  // The server answers a repeated event id with the version of the original event.
  if (lowest && [...versions].some(([stream, version]) => version < (lowest.get(stream) ?? 0n))) {
    console.warn(
      "sierradb: a decision has repeated an event id, so nothing was stored and its result may " +
        "be wrong. To get the first result, use execute with a request key.",
    );
  }
  return { versions, position };
}

/** Returns the versions that the streams have at least, if the batch's events are new. */
async function lowestNewVersions(call: Call, batch: Batch): Promise<Map<string, bigint>> {
  const predicted = batch.predictVersions();
  if (predicted.size > 0) return predicted;
  const streams = batch.unconditionalStreams();
  try {
    const versions = await readVersions(call, streams);
    return new Map(streams.map((stream, i) => [stream, versions[i] + 1n]));
  } catch (error) {
    if (hasCode(error, "NOPERM")) return new Map(); // the user may only write
    throw error;
  }
}

function outcomeOf({ result, versions }: Receipt, repeated: boolean): Outcome<unknown> {
  const entries = Object.entries(versions).map(([stream, version]) => [stream, BigInt(version)]);
  return { result, versions: Object.fromEntries(entries), repeated };
}

/** Hides the positions from comparisons and JSON of an outcome. */
function withPositions<T>(
  outcome: Outcome<T>,
  { readPositions }: Pick<Attempt<NewEvent>, "readPositions">,
  position?: Position,
): Outcome<T> {
  Object.defineProperty(outcome, "readPositions", { value: readPositions });
  Object.defineProperty(outcome, "partition", { value: position?.partition });
  return Object.defineProperty(outcome, "sequence", { value: position?.sequence });
}
