export type Command = (string | Buffer)[];

/** A reply in RESP2 or RESP3. A map is an array of alternating keys and values. */
export type Reply = Buffer | string | number | boolean | null | Reply[];

/** The version of a stream that never had an event. */
export const EMPTY = -1n;

/** Returns a value of a map, or null if the map lacks the key. */
export function field(reply: Reply, key: string): Reply {
  const map = reply as Reply[];
  for (let i = 0; i < map.length; i += 2) {
    const name = map[i] as Buffer | string;
    // Keys are ASCII, so the length rules out most of them without decoding.
    if (name.length === key.length && name.toString() === key) return map[i + 1];
  }
  return null;
}

export function versionOf(reply: Reply): bigint {
  return reply === null ? EMPTY : BigInt(reply as number);
}

/** Returns the argument that requires a version. */
export function expectation(version: bigint): string {
  return version < 0n ? "empty" : `${version}`;
}
