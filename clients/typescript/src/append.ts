import type { Call } from "./call.js";
import { WrongVersionError } from "./errors.js";
import { readVersions } from "./history.js";
import { type Command, EMPTY, expectation, field, versionOf } from "./protocol.js";

/** Appends encoded events to one stream atomically, and returns the last version. */
export async function appendEvents(
  call: Call,
  stream: string,
  events: readonly Command[],
  expected?: bigint,
): Promise<bigint> {
  try {
    return await commit(call, stream, appendCommands(stream, events, expected));
  } catch (error) {
    if (expected !== EMPTY || !isConflictOfLaterEvent(error)) throw error;
  }
  // A deleted stream is empty, but continues its versions.
  const [version] = await readVersions(call, [stream]);
  return commit(call, stream, [
    ["ECHECK", stream, "empty"],
    ...appendCommands(stream, events, version),
  ]);
}

/** Gives each event an expected version, as a server with strict versioning requires. */
function appendCommands(stream: string, events: readonly Command[], expected?: bigint): Command[] {
  return events.map((event, i) => {
    const command = ["EAPPEND", stream, ...event];
    if (expected !== undefined) command.push("EXPECTED_VERSION", expectation(expected + BigInt(i)));
    return command;
  });
}

async function commit(call: Call, stream: string, commands: readonly Command[]): Promise<bigint> {
  const replies =
    commands.length === 1
      ? [await call.write(commands[0], { stream })]
      : await call.transact(commands, { stream });
  return versionOf(field(replies[replies.length - 1], "stream_version"));
}

function isConflictOfLaterEvent(error: unknown): boolean {
  return error instanceof WrongVersionError && / but expected \d/.test(error.message);
}
