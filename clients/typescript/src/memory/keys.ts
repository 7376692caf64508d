import { createHash } from "node:crypto";

const NAMESPACE = Buffer.from("219bd637e27953e99e2beabe5d9120cc", "hex");
const PARTITIONS = 32n;
const PARTITION_SHIFT = 46n;

/** Returns the key that a server derives: the version 5 UUID of the stream's tag, or of its id. */
export function defaultKeyOf(stream: string): string {
  const tag = /\{([^}]*)\}/.exec(stream)?.[1];
  const digest = createHash("sha1")
    .update(NAMESPACE)
    .update(tag || stream)
    .digest();
  digest[6] = (digest[6] & 0x0f) | 0x50;
  digest[8] = (digest[8] & 0x3f) | 0x80;
  return formatUuid(digest.toString("hex", 0, 16));
}

export function partitionOf(key: string): number {
  return Number((BigInt(`0x${key.replaceAll("-", "")}`) >> PARTITION_SHIFT) % PARTITIONS);
}

export function formatUuid(hex: string): string {
  return hex.replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}
