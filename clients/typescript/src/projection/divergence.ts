import { Call } from "../call.js";
import { hasCode } from "../errors.js";
import { limits } from "./limits.js";
import { filterVersionOf } from "./token.js";
import type { Transport } from "../transport.js";

/** Returns true if the store reports that it lacks events that a token has passed. Never throws. */
export async function isDiverged(channel: Transport, token: string): Promise<boolean> {
  const { divergenceCheck } = channel.shortcuts;
  if (!divergenceCheck.isAvailable) return false;
  // With a higher version, the server accepts the token of any filter.
  const version = ["FILTERVERSION", `${filterVersionOf(token) + 1n}`];
  const poll = ["EFEED", "AFTER", token, ...version, "COUNT", "1", "FIELDS", "1", "stream_version"];
  const call = new Call(channel, limits.divergenceCheckMs);
  try {
    // An error is returned instead of thrown, so that the call does not retry the poll.
    const reply = await call.request((connection) =>
      connection.send([poll], call).catch((error: unknown) => error),
    );
    if (hasCode(reply, "NOPERM")) divergenceCheck.suspend();
    return hasCode(reply, "DIVERGED");
  } catch {
    return false;
  } finally {
    call.end();
  }
}
