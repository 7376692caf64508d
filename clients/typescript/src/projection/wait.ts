import { checkTimeout } from "../arguments.js";
import type { Position } from "../batch.js";
import { ReadModelTimeoutError } from "../errors.js";
import { LinkedController, unlessAborted } from "../signals.js";
import { RetryableError } from "./checkpoint.js";
import type { Database } from "./database.js";
import { limits } from "./limits.js";
import { checkTables, type TableOptions } from "./location.js";
import { diverged } from "./messages.js";
import { hasPosition } from "./token.js";
import { type DivergenceCheck, type Reading, Watch } from "./watch.js";

const DEFAULT_TIMEOUT_MS = 5000;

export interface WaitOptions extends TableOptions {
  /** The default is 5,000. */
  timeoutMs?: number;
  /** Ends the wait before the timeout. */
  signal?: AbortSignal;
}

/** The outcome of `execute`, or its positions. */
export interface WaitTarget extends Partial<Position> {
  readPositions?: Record<number, bigint>;
}

export async function waitForReadModel(
  checkDivergence: DivergenceCheck,
  name: string,
  db: Database,
  outcome: WaitTarget,
  options: WaitOptions,
): Promise<void> {
  if (typeof options !== "object") throw new TypeError("pass the timeout as { timeoutMs }");
  checkTables("waitFor", options);
  const { timeoutMs = DEFAULT_TIMEOUT_MS, signal } = options;
  checkTimeout("timeoutMs", timeoutMs);
  const targets = targetsOf(outcome);
  const watch = Watch.join(name, db, options.tables);
  const limit = new LinkedController(signal);
  const timer = setTimeout(() => limit.abort(new Error(`${timeoutMs} ms have passed`)), timeoutMs);
  try {
    const waiter = new Waiter(name, watch, checkDivergence, signal);
    if (targets.length > 0) await waiter.awaitPositions(targets, limit.signal);
  } finally {
    clearTimeout(timer);
    limit.unlink();
    watch.leave();
  }
}

class Waiter {
  constructor(
    private readonly name: string,
    private readonly watch: Watch,
    private readonly checkDivergence: DivergenceCheck,
    private readonly cancel = new AbortController().signal,
  ) {}

  async awaitPositions(targets: readonly Position[], limit: AbortSignal): Promise<void> {
    let reading: Reading | undefined;
    let failure: unknown;
    while (!limit.aborted) {
      try {
        reading = await unlessAborted(this.watch.next(), limit);
        failure = reading
          ? undefined
          : "the database has no checkpoint of this name beside the read model's tables";
      } catch (error) {
        if (limit.aborted) break;
        if (!(error instanceof RetryableError)) throw error;
        failure = error.cause;
        continue;
      }
      if (reading && hasPassed(reading, targets) && (await this.confirm(reading))) return;
    }
    if (reading && hasPosition(reading.token)) await this.confirm(reading);
    throw new ReadModelTimeoutError(this.name, failure ?? limit.reason);
  }

  /**
   * Throws if the token has diverged, since a restored store may reuse its sequences. Returns
   * false if the wait was cancelled, or if a diverged token was replaced meanwhile, as by a reset.
   */
  private async confirm(reading: Reading): Promise<boolean> {
    if (this.cancel.aborted) return false;
    try {
      const verdict = reading.isDiverged(this.checkDivergence);
      if (!(await unlessAborted(verdict, this.cancel))) return true;
    } catch {
      return false;
    }
    const limit = AbortSignal.timeout(limits.divergenceCheckMs);
    const current = await unlessAborted(this.watch.next(), limit).catch(() => reading);
    if (current?.token === reading.token) throw diverged(this.name);
    return false;
  }
}

function hasPassed({ positions }: Reading, targets: readonly Position[]): boolean {
  return targets.every(({ partition, sequence }) => positions[partition] > sequence);
}

/** Returns what the decision has appended, or else what the decision has read. */
function targetsOf(outcome: WaitTarget): Position[] {
  if (!("partition" in Object(outcome) || "readPositions" in Object(outcome))) throw notAnOutcome();
  const { partition, sequence, readPositions } = outcome;
  if (partition !== undefined || sequence !== undefined) return [toPosition(partition, sequence)];
  return Object.entries(readPositions ?? {}).map((entry) => toPosition(...entry));
}

/** Another process may supply strings. */
function toPosition(partition: unknown, sequence: unknown): Position {
  if (!/^\d+ \d+$/.test(`${partition} ${sequence}`)) throw notAnOutcome();
  return { partition: Number(partition), sequence: BigInt(`${sequence}`) };
}

function notAnOutcome(): TypeError {
  return new TypeError(
    "expected the outcome that execute has returned, or its { partition, sequence, readPositions }",
  );
}
