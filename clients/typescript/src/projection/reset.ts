import { checkHandler, checkKeys } from "../arguments.js";
import { RetryTimeoutError } from "../errors.js";
import { Backoff } from "./backoff.js";
import { type Checkpoint, RetryableError, type SchemaOptions } from "./checkpoint.js";
import { checkpointOf, checkSynchronous, type Database } from "./database.js";
import { limits } from "./limits.js";
import { nothingToReset, warnIfShared } from "./messages.js";
import { rewound } from "./token.js";

export interface ResetOptions extends SchemaOptions {
  /** Cancels the call. By default, the retries end after 30 seconds, and `clear` has no limit. */
  signal?: AbortSignal;
}

export async function resetReadModel(
  name: string,
  db: Database,
  clear: (db: unknown) => unknown,
  options: ResetOptions,
): Promise<void> {
  checkKeys("the options", options, ["schema", "signal"]);
  checkHandler("clear", clear);
  const { schema, signal = new AbortController().signal } = options;
  const checkpoint = checkpointOf(name, db, options, signal);
  checkSynchronous(checkpoint, [clear]);
  const retries = new Retries(options.signal ?? AbortSignal.timeout(limits.resetMs));

  const location = await retries.run(() => checkpoint.findTable());
  if (!location) throw nothingToReset(name, schema);
  warnIfShared(name, location);
  const token = await retries.run(() => rewind(checkpoint, clear, retries));
  if (token === undefined) throw nothingToReset(name, location.schema);
}

function rewind(
  checkpoint: Checkpoint,
  clear: (db: unknown) => unknown,
  retries: Retries,
): Promise<string | undefined> {
  return checkpoint.replace(rewound, (db) => {
    retries.mayBeCommitted = true;
    return clear(db);
  });
}

/** Repeats operations after temporary failures, until a signal aborts. */
class Retries {
  mayBeCommitted = false;

  constructor(private readonly limit: AbortSignal) {}

  async run<T>(operation: () => Promise<T>): Promise<T> {
    const backoff = new Backoff();
    let failure: unknown;
    while (!this.limit.aborted) {
      try {
        return await operation();
      } catch (error) {
        if (!(error instanceof RetryableError)) throw error;
        failure = error.cause;
        await backoff.pause(this.limit);
      }
    }
    throw new RetryTimeoutError(this.mayBeCommitted, failure ?? this.limit.reason);
  }
}
