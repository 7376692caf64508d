// The server decides what is a gap. This module tells it what a consumer needs.
import { isDate } from "node:util/types";
import { ExpiredError, hasCode } from "./errors.js";
import type { Event, NewEvent } from "./events.js";
import type { FeedOptions, Page, Poller } from "./feed.js";
import type { Command, Reply } from "./protocol.js";
import type { Link } from "./transport.js";

const GAP = /^EXPIRED (.*); to accept this gap, pass ALLOWEXPIRED (\S+)$/s;
/** The reply of a 0.11.0 node to a newer option. */
const UNKNOWN_OPTION = /but got '(SINCE|DRYRUN|ALLOWEXPIRED)'/;

export interface GapPolicy extends Pick<FeedOptions, "allowExpired"> {
  /** The subject of an error's message. */
  consumer: string;
  /** What a read model needs from before its start: the undeleted streams, or all events. */
  scope?: "STREAMS" | "HISTORY";
  /** Recognizes an erased event that the consumer needs, which a 0.11.0 node does not report. */
  isErasedEvent?: (event: Event) => boolean;
}

export function checkAllowExpired(value: unknown): void {
  if (value === undefined || typeof value === "boolean") return;
  if (!isDate(value) || Number.isNaN(value.getTime())) {
    throw new TypeError("allowExpired must be true or false, or a valid Date");
  }
}

export function gapArguments({ allowExpired, scope }: GapPolicy): Command {
  if (allowExpired === true) return [];
  const words = scope ? ["COMPLETE", scope] : ["COMPLETE"];
  return allowExpired ? [...words, "ALLOWEXPIRED", allowExpired.toISOString()] : words;
}

/**
 * Polls without a group, and throws `ExpiredError` instead of returning a page that lacks events.
 * Repeats a poll without the newer options if a 0.11.0 node rejects them. Returns undefined once
 * the signal has aborted.
 */
export async function pollWithoutGaps<E extends NewEvent>(
  poller: Poller<E>,
  policy: GapPolicy,
  token: string,
  words: Command,
  signal: AbortSignal,
): Promise<Page<E> | undefined> {
  const pollWith = (options: Command) => [["EFEED", "AFTER", token, ...options, ...words]];
  let isOldNode = false;
  async function send(connection: Link): Promise<Reply[]> {
    isOldNode = false;
    try {
      return await connection.send(pollWith(["SINCE", "FIRST", ...gapArguments(policy)]));
    } catch (error) {
      if (!isUnknownOption(error)) throw error;
      isOldNode = true;
      return connection.send(pollWith(gapArguments({ ...policy, scope: undefined })));
    }
  }

  const page = await poller.poll(signal, send).catch((error: unknown) => {
    throw explainGap(policy, error);
  });
  const needsErased = policy.scope === "HISTORY" && policy.allowExpired !== true;
  if (isOldNode && needsErased && page?.events.some((event) => policy.isErasedEvent?.(event))) {
    throw needsUpgrade(policy);
  }
  return page;
}

/** Replaces the server's advice with this client's. Returns any other error unchanged. */
export function explainGap(policy: GapPolicy, cause: unknown): unknown {
  if (isUnknownOption(cause)) return needsUpgrade(policy, cause);
  if (!hasCode(cause, "EXPIRED")) return cause;
  const [, gap, time] = GAP.exec(cause.message) ?? [];
  if (!time) return needsUpgrade(policy, cause);
  const alternative =
    policy.scope === "HISTORY"
      ? ". To follow deleted streams and erasures, pass onDeletion to project and raise filterVersion"
      : "";
  return new ExpiredError(
    `EXPIRED ${policy.consumer} would lack events: ${gap}. To accept this gap, pass ` +
      `allowExpired: new Date("${time}")${alternative}`,
    { cause },
  );
}

function isUnknownOption(error: unknown): boolean {
  return hasCode(error, "INVALIDARG") && UNKNOWN_OPTION.test(error.message);
}

function needsUpgrade({ consumer }: GapPolicy, cause?: unknown): ExpiredError {
  return new ExpiredError(
    `EXPIRED ${consumer} may lack events: checking this needs SierraDB 0.12.0 on every node`,
    { cause },
  );
}
