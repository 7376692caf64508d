import { field, type Reply } from "../protocol.js";

/** What a node of a cluster says about itself in HELLO. */
export interface Membership {
  readonly node: number;
  /** Empty while the node is fenced or has not joined. */
  readonly clusterId: string;
  readonly partitions: number;
}

export interface Address {
  readonly host: string;
  readonly port: number;
}

export interface ClusterNode {
  readonly isUp: boolean;
  readonly upSinceMillis: string;
  /** Absent if the node accepts only the other kind of connection, plain or TLS. */
  readonly address?: Address;
}

/** The cluster as one node reports it in INFO. */
export interface Topology {
  /** The nodes by index, without those that the cluster has refused. */
  readonly nodes: Map<number, ClusterNode>;
  /** The index of each partition's leader, or -1. */
  readonly leaders: Map<number, number>;
}

/** Parses the reply to HELLO. Returns undefined for a single server. */
export function parseMembership(hello: Reply): Membership | undefined {
  if (!Array.isArray(hello)) return undefined;
  const node = field(hello, "node");
  const partitions = Number(field(hello, "num_partitions"));
  if (typeof node !== "number" || !(partitions > 0)) return undefined;
  return { node, clusterId: String(field(hello, "cluster_id") ?? ""), partitions };
}

/** Parses the reply to INFO cluster. */
export function parseTopology(info: string, usesTls: boolean): Topology {
  const nodes = new Map<number, ClusterNode>();
  const leaders = new Map<number, number>();
  for (const [, index, line] of info.matchAll(/^cluster_node_(\d+):(.*)$/gm)) {
    nodes.set(Number(index), parseNode(line, usesTls));
  }
  for (const [, index] of info.matchAll(/^cluster_refusal_(\d+):/gm)) nodes.delete(Number(index));
  for (const [, id, line] of info.matchAll(/^cluster_partition_(\d+):(.*)$/gm)) {
    leaders.set(Number(id), Number(valueIn(line, "leader") || -1));
  }
  return { nodes, leaders };
}

function parseNode(line: string, usesTls: boolean): ClusterNode {
  const tlsAddress = valueIn(line, "tls_address");
  const clientAddress = valueIn(line, "client_address");
  // A node without a plain port reports its TLS address in both fields.
  const plainAddress = clientAddress === tlsAddress ? "" : clientAddress;
  return {
    isUp: valueIn(line, "state") === "up",
    upSinceMillis: valueIn(line, "up_since_millis"),
    address: parseAddress(usesTls ? tlsAddress : plainAddress),
  };
}

function parseAddress(text: string): Address | undefined {
  const match = /^\[?(.+?)\]?:(\d+)$/.exec(text);
  return match ? { host: match[1], port: Number(match[2]) } : undefined;
}

function valueIn(line: string, name: string): string {
  const prefix = `${name}=`;
  const pair = line.split(",").find((each) => each.startsWith(prefix));
  return pair?.slice(prefix.length) ?? "";
}
