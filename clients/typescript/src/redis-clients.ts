import { createClient, type RedisClientOptions } from "redis";

export type NodeRedisClient = ReturnType<typeof createClient>;

/** Clients that never connect, by protocol version. */
const prototypes = new Map<unknown, NodeRedisClient>();

/** Like `createClient`, which would block the process for tens of milliseconds to build a class. */
export function newClient(options: RedisClientOptions): NodeRedisClient {
  const { RESP } = options;
  const prototype = prototypes.get(RESP) ?? (createClient({ RESP }) as NodeRedisClient);
  prototypes.set(RESP, prototype);
  return prototype.duplicate(options) as NodeRedisClient;
}
