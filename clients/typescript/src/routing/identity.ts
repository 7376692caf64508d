import { createHmac, randomBytes } from "node:crypto";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import type { Socket } from "node:net";
import type { Command, Reply } from "../protocol.js";

const MAX_UNPROVEN_BYTES = 1024;

/** The server process that must answer at a discovered address. */
export interface Identity {
  readonly clusterId: string;
  readonly node: number;
  readonly upSinceMillis: string;
}

/** The two steps of a node-redis client that a proof needs. The client must send no handshake. */
interface Unproven {
  connect(): Promise<unknown>;
  send(command: Command): Promise<Reply>;
}

/** Connects, and throws unless the server proves that it has the identity. Sends only EIDENTIFY. */
export async function connectAndIdentify(client: Unproven, identity: Identity): Promise<void> {
  const { connected, socket } = connectWithSocket(client);
  // node-redis would buffer a reply of any size.
  let received = 0;
  const limitInput = (chunk: Buffer): void => {
    received += chunk.length;
    if (received > MAX_UNPROVEN_BYTES) socket?.destroy(new Error("the reply is too long"));
  };
  socket?.on("data", limitInput);
  await connected;

  const challenge = randomBytes(16).toString("hex");
  const reply = await client.send(["EIDENTIFY", challenge]);
  if (!Buffer.isBuffer(reply) || reply.toString() !== proofOf(identity, challenge)) {
    throw new Error("the node has restarted, or another server has its address");
  }
  socket?.off("data", limitInput);
}

function proofOf({ clusterId, node, upSinceMillis }: Identity, challenge: string): string {
  const message = `${node} ${upSinceMillis} ${challenge}`;
  return createHmac("sha256", clusterId).update(message).digest("hex");
}

/** node-redis hides its socket, but Node.js announces each socket that begins to connect. */
function connectWithSocket(client: Unproven): { connected: Promise<unknown>; socket?: Socket } {
  let socket: Socket | undefined;
  const onSocket = (message: unknown): void => {
    socket = (message as { socket: Socket }).socket;
  };
  subscribe("net.client.socket", onSocket);
  try {
    const connected = client.connect();
    return { connected, socket };
  } finally {
    unsubscribe("net.client.socket", onSocket);
  }
}
