import { SierraError } from "../errors.js";

const FORMAT_VERSION = 1;
const HASH_BYTES = 4;
const CHECKSUM_BYTES = 4;

/** Returns, by partition, the first sequence that a token of the feed has not passed. */
export function positionsOf(token: string): bigint[] {
  if (token === "") return [];
  const [encoded] = token.split("."); // the filter version follows
  const bytes = Buffer.from(encoded, "base64url");
  const malformed = () => new SierraError("INVALIDARG the checkpoint is not a token of the feed");
  let offset = 1 + HASH_BYTES;

  function takeVarint(): bigint {
    let value = 0n;
    for (let shift = 0n; offset < bytes.length; shift += 7n) {
      const byte = bytes[offset++];
      value |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) return value;
    }
    throw malformed();
  }

  if (bytes[0] !== FORMAT_VERSION) throw malformed();
  const positions: bigint[] = [];
  for (let count = takeVarint(); count > 0; count--) {
    const next = takeVarint();
    positions.push(next);
    if (next > 0) offset += HASH_BYTES;
  }
  if (offset + CHECKSUM_BYTES !== bytes.length) throw malformed();
  return positions;
}
