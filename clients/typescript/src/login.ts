import { createRequire } from "node:module";
import type { RedisClientOptions } from "redis";
import type { Command } from "./protocol.js";

/** Returns options with which node-redis sends nothing of its own. `loginCommand` makes up for it. */
export function withoutHandshake({
  socket,
}: RedisClientOptions): Pick<RedisClientOptions, "socket"> {
  // Version 5 sends HELLO for any explicit protocol. Later versions do so for their default, RESP3.
  const silent = { RESP: isNodeRedis5() ? undefined : 2, disableClientInfo: true };
  return { socket, ...silent };
}

function isNodeRedis5(): boolean {
  try {
    const { version } = createRequire(__filename)("redis/package.json") as { version: string };
    return version.startsWith("5.");
  } catch {
    return false; // a later version may not export this file
  }
}

/** Only the handshake of node-redis subscribes to credentials that are renewed while in use. */
export function canLogInLater({ credentialsProvider }: RedisClientOptions): boolean {
  return credentialsProvider?.type !== "streaming-credentials-provider";
}

/** Returns the command that logs in and names a connection without a handshake. */
export async function loginCommand(options: RedisClientOptions): Promise<Command> {
  const { credentialsProvider: provider, name } = options;
  const { username, password } =
    provider?.type === "async-credentials-provider" ? await provider.credentials() : options;
  const command = ["HELLO", "2"];
  if (username || password) command.push("AUTH", username || "default", password ?? "");
  if (name) command.push("SETNAME", name);
  return command;
}
