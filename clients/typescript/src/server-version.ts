import { isTransient, SierraError } from "./errors.js";
import type { Caller, Link } from "./transport.js";

/** The oldest server release that the client works with. A pre-release counts as its release. */
const MIN_MAJOR = 0;
const MIN_MINOR = 11;

/**
 * Rejects a server only if it reports an older release. The release stays unknown if the user may
 * not run INFO, or if the server is a development build.
 */
export async function checkServerVersion(connection: Link, caller?: Caller): Promise<void> {
  const info = await connection.send([["INFO", "server"]], caller).catch((error: unknown) => {
    if (isTransient(error)) throw error;
  });
  const match = /sierradb_version:((\d+)\.(\d+)\S*)/.exec(String(info));
  if (!match) return;
  const [major, minor] = [Number(match[2]), Number(match[3])];
  if (major > MIN_MAJOR || (major === MIN_MAJOR && minor >= MIN_MINOR)) return;
  throw new SierraError(
    `ERR the server runs SierraDB ${match[1]}, which is too old: ` +
      `upgrade the server to ${MIN_MAJOR}.${MIN_MINOR}.0 or later`,
  );
}
