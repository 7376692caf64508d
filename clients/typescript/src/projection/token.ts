import { SierraError } from "../errors.js";

const FORMAT_VERSION = 1;
const HASH_BYTES = 4;
const CHECKSUM_BYTES = 4;
const CRC32C_POLYNOMIAL = 0x82f63b78;
/** The position, the filter version, and the time of the consumer's start. Each can be empty. */
const PARTS = /^(.*?)((?:\.\d+)?)((?:@\d+)?)$/s;

/** Replaces the position while handlers run, and is stored only if one commits a part of its page. */
const INCOMPLETE = "incomplete";

/** Returns the filter version of a stored token. */
export function filterVersionOf(token: string): bigint {
  return BigInt(partsOf(token).version.slice(1));
}

/** Returns whether a read model has to start from the first event. */
export function isAtStart(token: string): boolean {
  return partsOf(token).position === "";
}

export function isIncomplete(token: string): boolean {
  return partsOf(token).position === INCOMPLETE;
}

/** Returns whether the feed has returned a stored token. */
export function hasPosition(token: string): boolean {
  return !isAtStart(token) && !isIncomplete(token);
}

/** Returns the token before the first event, with the start time of the token `model`. */
export function startOf(filterVersion: bigint, model = ""): string {
  return (filterVersion > 0n ? `.${filterVersion}` : "") + partsOf(model).start;
}

/** Returns the mark of a partly committed page, with the same filter version. */
export function markedIncomplete(token: string): string {
  return INCOMPLETE + partsOf(token).version;
}

/**
 * Returns the position and start of `token` with the filter and the filter version of `model`. The
 * server converts a token in the same way when a poll has a higher version.
 */
export function withFilterOf(model: string, token: string): string {
  const bytes = bytesOf(token);
  bytesOf(model).copy(bytes, 1, 1, 1 + HASH_BYTES);
  const end = bytes.length - CHECKSUM_BYTES;
  bytes.writeUInt32BE(crc32c(bytes.subarray(0, end)), end);
  return bytes.toString("base64url") + partsOf(model).version + partsOf(token).start;
}

/** Returns, by partition, the first sequence that a token of the feed has not passed. */
export function positionsOf(token: string): bigint[] {
  if (!hasPosition(token)) return [];
  const bytes = bytesOf(token);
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

  const positions: bigint[] = [];
  for (let count = takeVarint(); count > 0; count--) {
    const next = takeVarint();
    positions.push(next);
    if (next > 0) offset += HASH_BYTES;
  }
  if (offset + CHECKSUM_BYTES !== bytes.length) throw malformed();
  return positions;
}

function partsOf(token: string): { position: string; version: string; start: string } {
  const [, position, version, start] = PARTS.exec(token) ?? [];
  return { position, version, start };
}

function bytesOf(token: string): Buffer {
  const bytes = Buffer.from(partsOf(token).position, "base64url");
  if (bytes[0] !== FORMAT_VERSION || bytes.length <= HASH_BYTES + CHECKSUM_BYTES) throw malformed();
  return bytes;
}

function crc32c(bytes: Buffer): number {
  let crc = ~0;
  for (const byte of bytes) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? CRC32C_POLYNOMIAL : 0);
  }
  return ~crc >>> 0;
}

function malformed(): SierraError {
  return new SierraError("INVALIDARG the checkpoint is not a token of the feed");
}
