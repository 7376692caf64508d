import { inspect } from "node:util";
import type { Event } from "./events.js";

/** An error of the store. `code` is the first word of the message, such as NOPERM. */
export class SierraError extends Error {
  override readonly name: string = this.constructor.name;
  readonly code: string = this.message.split(" ")[0];
}

/** A stream is not at the expected version. `current` is -1 for an empty stream. */
export class WrongVersionError extends SierraError {
  readonly current: bigint = BigInt(
    /^WRONGVER current stream version is (\d+)/.exec(this.message)?.[1] ?? -1,
  );
  readonly stream: string = / and stream id (.*)/s.exec(this.message)?.[1] ?? "";
}

/** The store no longer has the events that a token has passed. Rebuild from an empty token. */
export class DivergedError extends SierraError {}

/** The requested range of a stream lacks some of its events. */
export class TrimmedError extends SierraError {}

/** A fold, or a read in a decision, has met an erased event. */
export class ErasedEventError extends SierraError {}

/** Nothing was stored, because the server's disk is full or cannot be written. */
export class DiskFullError extends SierraError {}

/** A request key was already used with another fingerprint. */
export class KeyReusedError extends SierraError {}

/** The retries have ended. If `outcomeUnknown`, the events may have been stored. */
export class RetryTimeoutError extends SierraError {
  constructor(
    readonly outcomeUnknown: boolean,
    cause: unknown,
  ) {
    const outcome = outcomeUnknown ? "the outcome is unknown" : "nothing was stored";
    super(`TIMEOUT ${outcome}: ${String(cause)}`, { cause });
  }
}

/**
 * A read model's tables do not fit its checkpoint, or its handler has failed with `cause`. The page
 * is rolled back.
 */
export class ProjectionError extends SierraError {
  /** The event of the handler that has failed. */
  readonly event?: Event;

  constructor(message: string, options?: ErrorOptions & { event?: Event }) {
    super(message, options);
    this.event = options?.event;
  }
}

/** Events that a consumer may need have expired or were lost, or a read model's were erased. */
export class ExpiredError extends SierraError {}

/** A new filter adds events that the read model has already passed. The old filter stays stored. */
export class MissedEventsError extends SierraError {}

/** An instance with a higher filter version has taken over the read model. */
export class SupersededError extends SierraError {}

/** A decision is stored, but a read model does not show it yet. */
export class ReadModelTimeoutError extends SierraError {
  constructor(readModel: string, cause: unknown) {
    super(
      `TIMEOUT the decision is stored, but the read model ${readModel} does not show it yet: ${describe(cause)}`,
      { cause },
    );
  }
}

/** A node is fenced or has not joined, so it might belong to any store. */
export class NotReadyError extends SierraError {
  constructor(address: string) {
    super(`CLUSTERDOWN the node at ${address} is fenced or has not joined its cluster`);
  }
}

/** The client has given up a connection to a working node, so that other partitions can proceed. */
export class DisplacedError extends SierraError {
  constructor() {
    super("CONNECTION no reply in time; a partition may have no leader");
  }
}

export function describe(error: unknown): string {
  try {
    return String(error);
  } catch {
    return inspect(error); // a handler can throw an object without toString
  }
}

/** Converts an error reply of the server. */
export function errorOf(reply: Error): SierraError {
  const message = reply.message.replace(/^EXECABORT (?=[A-Z]+ )/, "");
  const options = { cause: reply };
  if (message.startsWith("WRONGVER ")) return new WrongVersionError(message, options);
  if (message.startsWith("DIVERGED ")) return new DivergedError(message, options);
  if (message.startsWith("DBOPFAILED ") && message.includes("appends resume when")) {
    return new DiskFullError(message, options);
  }
  return new SierraError(message, options);
}

export function hasCode(error: unknown, ...codes: string[]): error is SierraError {
  return error instanceof SierraError && codes.includes(error.code);
}

/** Returns whether a write that has failed with this error may be stored. */
export function isOutcomeUnknown(error: SierraError): boolean {
  return hasCode(error, "CONNECTION", "QUORUMFAILED", "TIMEOUT", "UNKNOWN", "WRITEERR");
}

/** Returns whether the same request can succeed later, or on another node. */
export function isTransient(error: unknown): error is SierraError {
  if (!(error instanceof SierraError)) return false;
  if (error.message.startsWith("CLUSTERDOWN this store is sealed")) return false;
  return (
    isOutcomeUnknown(error) ||
    error.message.startsWith("ERR max number of clients") ||
    hasCode(error, "ACTORSTOPPED", "CLUSTERDOWN", "INSUFFICIENTREPLICAS", "MAILBOXFULL", "TRYAGAIN")
  );
}
