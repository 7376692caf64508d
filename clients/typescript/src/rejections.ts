import { toMillis } from "./arguments.js";
import { describe } from "./errors.js";
import type { Event } from "./events.js";
import type { Command } from "./protocol.js";

const MAX_DELAY_MS = 86_400_000;
const MAX_REASON_LENGTH = 256;

/** Thrown by a handler to receive its event again after a time, at most a day. */
export class Delay extends Error {
  readonly afterMs: number;

  constructor(afterMs: number, reason: string) {
    super(reason);
    this.afterMs = toMillis("the delay", afterMs);
  }
}

/** Thrown by a handler to hold back the stream until an operator retries or skips the event. */
export class Park extends Error {}

/** Returns an event, and the later events of its stream, to the group. */
export type Rejection = Pick<Event, "partition" | "sequence"> & Verdict;

export type Verdict = { kind: "released" } | { kind: "failed"; error: unknown };

export function rejectionArguments(rejection: Rejection): Command {
  const words = ["REJECT", `${rejection.partition}`, `${rejection.sequence}`];
  if (rejection.kind === "released") return [...words, "", "RELEASE"];
  const { error } = rejection;
  words.push(describe(error).slice(0, MAX_REASON_LENGTH));
  if (error instanceof Park) {
    words.push("PARK");
  } else if (error instanceof Delay) {
    const delayMs = error.afterMs > 1 ? Math.min(Math.ceil(error.afterMs), MAX_DELAY_MS) : 1;
    words.push("DELAY", `${delayMs}`);
  }
  return words;
}
