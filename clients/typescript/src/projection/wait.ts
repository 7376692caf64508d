import { checkTimeout } from "../arguments.js";
import type { Position } from "../batch.js";
import { ReadModelTimeoutError } from "../errors.js";
import { LinkedController, sleep } from "../signals.js";
import { type Checkpoint, INCOMPLETE, RetryableError } from "./checkpoint.js";
import { checkpointOf, type Database } from "./database.js";
import { positionsOf } from "./token.js";

const DEFAULT_TIMEOUT_MS = 5000;
const FIRST_PAUSE_MS = 2;
const MAX_PAUSE_MS = 50;

export interface WaitOptions {
  /** The default is 5,000. */
  timeoutMs?: number;
  /** Ends the wait before the timeout. */
  signal?: AbortSignal;
}

export async function waitForReadModel(
  name: string,
  db: Database,
  outcome: Partial<Position>,
  options: WaitOptions,
): Promise<void> {
  if (typeof options !== "object") throw new TypeError("pass the timeout as { timeoutMs }");
  const { timeoutMs = DEFAULT_TIMEOUT_MS } = options;
  checkTimeout("timeoutMs", timeoutMs);
  const position = positionOf(outcome);
  const limit = new LinkedController(options.signal);
  const timer = setTimeout(() => limit.abort(new Error(`${timeoutMs} ms have passed`)), timeoutMs);
  try {
    const checkpoint = checkpointOf(name, db, limit.signal);
    if (position) await awaitPosition(name, checkpoint, position, limit.signal);
  } finally {
    clearTimeout(timer);
    limit.unlink();
  }
}

async function awaitPosition(
  name: string,
  checkpoint: Checkpoint,
  { partition, sequence }: Position,
  limit: AbortSignal,
): Promise<void> {
  let failure: unknown;
  for (let ms = FIRST_PAUSE_MS; !limit.aborted; ms = Math.min(2 * ms, MAX_PAUSE_MS)) {
    try {
      const token = await checkpoint.read();
      if (token !== INCOMPLETE && positionsOf(token ?? "")[partition] > sequence) return;
      failure = token === undefined ? "the database has no read model of this name" : undefined;
    } catch (error) {
      if (!(error instanceof RetryableError)) throw error;
      if (!limit.aborted) failure = error.cause;
    }
    await sleep(ms, limit);
  }
  throw new ReadModelTimeoutError(name, failure ?? limit.reason);
}

/** Returns undefined if the decision has appended nothing. Another process may supply strings. */
function positionOf(outcome: Partial<Position>): Position | undefined {
  if ("partition" in Object(outcome)) {
    const { partition, sequence } = outcome;
    if (partition === undefined && sequence === undefined) return undefined;
    if (/^\d+ \d+$/.test(`${partition} ${sequence}`)) {
      return { partition: Number(partition), sequence: BigInt(`${sequence}`) };
    }
  }
  throw new TypeError(
    "expected the outcome that execute has returned, or its { partition, sequence }",
  );
}
