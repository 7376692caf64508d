import type { Batch } from "./batch.js";
import type { Call } from "./call.js";
import { hasCode, SierraError, WrongVersionError } from "./errors.js";
import type { NewEvent } from "./events.js";
import { readVersions } from "./history.js";
import type { Receipt, RequestKey } from "./receipt.js";
import { Attempt, type DecisionContext, type Transaction } from "./transaction.js";

/** Reads streams and appends events. Can run several times, so it must have no other effects. */
export type Decision<E extends NewEvent, T> = (transaction: Transaction<E>) => T | Promise<T>;

export interface Outcome<T> {
  /** What the decision has returned. */
  result: T;
  /** The last version that the decision has written to each stream. */
  versions: Record<string, bigint>;
  /** Whether this is the stored outcome of an earlier request with the same key. */
  repeated: boolean;
}

const CONFLICT = Symbol("conflict");

/** Runs a decision until an attempt meets no conflict. */
export async function runDecision<E extends NewEvent>(
  context: DecisionContext,
  decision: Decision<E, unknown>,
  key?: RequestKey,
): Promise<Outcome<unknown>> {
  for (;;) {
    const outcome = await runAttempt(context, decision, key);
    if (outcome !== CONFLICT) return outcome;
    await context.call.pause("the streams of the decision keep changing");
  }
}

async function runAttempt<E extends NewEvent>(
  context: DecisionContext,
  decision: Decision<E, unknown>,
  key?: RequestKey,
): Promise<Outcome<unknown> | typeof CONFLICT> {
  const attempt = new Attempt<E>(context);
  const earlierReceipt = key && (await key.findReceipt(attempt));
  if (earlierReceipt) return outcomeOf(earlierReceipt, true);

  let result: unknown;
  try {
    result = await decision(attempt);
  } catch (error) {
    attempt.finish();
    // A refusal counts only if the state that the decision has seen really existed.
    if (error instanceof SierraError || (await attempt.isConsistent())) throw error;
    return CONFLICT;
  }
  attempt.finish();

  const receipt = key && (await key.addReceipt(context.call, attempt.batch, result));
  if (attempt.batch.isEmpty) {
    return (await attempt.isConsistent()) ? { result, versions: {}, repeated: false } : CONFLICT;
  }
  try {
    const versions = await commit(context.call, attempt.batch);
    return receipt ? outcomeOf(receipt, false) : { result, versions, repeated: false };
  } catch (error) {
    if (error instanceof WrongVersionError) return CONFLICT;
    throw error;
  }
}

async function commit(call: Call, batch: Batch): Promise<Record<string, bigint>> {
  const lowest = batch.hasChosenIds ? await lowestNewVersions(call, batch) : undefined;
  const versions = await batch.commit(call);
  // The server answers a repeated event id with the version of the original event.
  if (lowest && [...versions].some(([stream, version]) => version < (lowest.get(stream) ?? 0n))) {
    console.warn(
      "sierradb: a decision has repeated an event id, so nothing was stored and its result may " +
        "be wrong. To get the first result, use execute with a request key.",
    );
  }
  return Object.fromEntries(versions);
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
