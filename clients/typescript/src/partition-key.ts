import { hash } from "node:crypto";

const NAMESPACE = Buffer.from("219bd637e27953e99e2beabe5d9120cc", "hex");

/** Selects a partition: by an explicit partition key, or by the default key of a stream. */
export type Destination = { stream: string } | { partitionKey: string };

/** Returns the key that a server derives: the version 5 UUID of the stream's tag, or of its id. */
export function defaultKeyOf(stream: string): string {
  const digest = digestOf(stream);
  digest[6] = (digest[6] & 0x0f) | 0x50;
  digest[8] = (digest[8] & 0x3f) | 0x80;
  return formatUuid(digest.toString("hex", 0, 16));
}

/** Returns the partition in a store with the given number of partitions. */
export function partitionOf(destination: Destination, partitions: number): number {
  const key =
    "stream" in destination
      ? digestOf(destination.stream)
      : Buffer.from(destination.partitionKey.replaceAll("-", ""), "hex");
  // These are the bits 46 to 61 of the UUID, which exclude its version and variant.
  return ((key.readUInt32BE(8) >>> 14) & 0xffff) % partitions;
}

export function formatUuid(hex: string): string {
  return hex.replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}

function digestOf(stream: string): Buffer {
  const tag = /\{([^}]*)\}/.exec(stream)?.[1];
  return hash("sha1", Buffer.concat([NAMESPACE, Buffer.from(tag || stream)]), "buffer");
}
