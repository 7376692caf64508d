import { partitionOf } from "../partition-key.js";

const PARTITIONS = 32;

export function partitionOfKey(partitionKey: string): number {
  return partitionOf({ partitionKey }, PARTITIONS);
}
