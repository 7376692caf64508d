// A scripted server on a real socket, so that the tests include node-redis.
import { once } from "node:events";
import { createServer } from "node:net";
import { setImmediate as nextTurn } from "node:timers/promises";
import { createServer as createTlsServer } from "node:tls";
import { Store } from "sierradb";

export const SILENCE = Symbol("no further replies on this connection");
export const DISCONNECT = Symbol("closes the connection");

/** The reply to the EXEC with which a new connection tests its permissions. */
export const LOGIN_PROBE = [];

/** Returns an event as ESCAN and EFEED do. */
export function row(
  version,
  { stream = "a", sequence = version, payload = "{}", metadata = "" } = {},
) {
  return [version, "Added", payload, metadata, `id-${sequence}`, 0, 0, sequence, stream];
}

/** Returns the reply to a consistent scan. By default, the rows end the stream. */
export function page(rows, fields) {
  const life = { begins: 0, first_version: 0, last_version: rows.at(-1)?.[0] ?? null };
  return { has_more: 0, events: rows, partition_key: "key", ...life, ...fields };
}

export async function until(condition) {
  while (!condition()) await nextTurn();
}

/** Replaces `performance.now`, and returns a function that advances the clock. */
export function stopClock(t) {
  let now = performance.now();
  performance.now = () => now;
  t.after(() => delete performance.now);
  return (ms) => (now += ms);
}

/** Returns a promise with the method `open`, which resolves it. */
export function gate() {
  let open;
  const opened = new Promise((resolve) => (open = resolve));
  return Object.assign(opened, { open });
}

/** Starts a node and connects a store. `script` maps command names to functions that reply. */
export async function setUp(t, script, options) {
  const warnings = t.mock.method(console, "warn", () => {}).mock;
  const node = await FakeNode.start(t, script);
  const store = await Store.connect(node.url, options);
  t.after(() => store.close());
  node.roundTrips.length = 0;
  return { node, store, warnings };
}

/** Returns a function that gives the replies in turn, and then leaves the reply to the default. */
export function inTurn(...replies) {
  return () => replies.shift();
}

export class FakeNode {
  /** The commands that have arrived together. */
  roundTrips = [];
  sockets = new Set();
  /** The events of every stream. Appends do not change them. */
  rows = [];

  /** `tls` has the server's `cert` and `key`. */
  static async start(t, script = {}, tls = undefined) {
    const node = new FakeNode();
    const listen = tls ? createTlsServer : createServer;
    const server = listen({ noDelay: true, ...tls }, (socket) => node.#serve(socket, script));
    await once(server.listen(0, "127.0.0.1"), "listening");
    node.address = `127.0.0.1:${server.address().port}`;
    node.url = `${tls ? "rediss" : "redis"}://${node.address}`;
    node.kill = () => {
      server.close();
      for (const socket of node.sockets) socket.destroy();
    };
    t.after(node.kill);
    return node;
  }

  received(name) {
    return this.roundTrips.flat().filter((command) => command[0] === name);
  }

  #serve(socket, script) {
    const session = { resp: 2, input: "", queued: undefined, isSilent: false };
    this.sockets.add(socket);
    socket.on("close", () => this.sockets.delete(socket)).on("error", () => {});
    socket.setEncoding("utf8").on("data", (text) => {
      session.input += text;
      const commands = takeCommands(session);
      this.roundTrips.push(commands);
      for (const command of commands) {
        const defaultReply = this.#execute(command, session);
        const reply = script[command[0]]?.(command) ?? defaultReply;
        session.isSilent ||= reply === SILENCE;
        if (reply === DISCONNECT) socket.destroy();
        else if (!session.isSilent) socket.write(encode(reply, session.resp));
      }
    });
  }

  #execute(command, session) {
    const { queued } = session;
    if (command[0] === "HELLO") session.resp = Number(command[1] ?? session.resp);
    if (command[0] === "MULTI") session.queued = [];
    if (!queued) return this.#reply(command);
    if (command[0] !== "EXEC") {
      queued.push(command);
      return "QUEUED";
    }
    session.queued = undefined;
    return queued.map((each) => this.#reply(each));
  }

  #reply([name, , start]) {
    const last = this.rows.at(-1)?.[0] ?? null;
    switch (name) {
      case "INFO":
        return "sierradb_version:0.11.0";
      case "ESVER":
        return last;
      case "ESCAN":
        return page(
          this.rows.filter(([version]) => version >= Number(start)),
          { first_version: this.rows[0]?.[0] ?? null, last_version: last },
        );
      case "EMAPPEND":
        return { events: [this.#reply(["EAPPEND"])] };
      case "EAPPEND":
        return { stream_version: (last ?? -1) + 1 };
      case "EFEED":
        return { events: [], token: "idle" };
      default:
        return "OK";
    }
  }
}

/** Removes the complete commands from the input. No argument may contain a line break. */
function takeCommands(session) {
  const commands = [];
  const lines = session.input.split("\r\n");
  for (;;) {
    const length = 1 + 2 * Number(lines[0].slice(1));
    if (lines.length <= length) break;
    commands.push(lines.splice(0, length).filter((_, i) => i > 0 && i % 2 === 0));
  }
  session.input = lines.join("\r\n");
  return commands;
}

function encode(reply, resp) {
  if (reply === null) return resp === 3 ? "_\r\n" : "$-1\r\n";
  if (reply instanceof Error) return `-${reply.message}\r\n`;
  if (typeof reply === "number") return `:${reply}\r\n`;
  if (typeof reply === "string") return `$${Buffer.byteLength(reply)}\r\n${reply}\r\n`;
  const isMap = !Array.isArray(reply);
  const items = isMap ? Object.entries(reply).flat() : reply;
  const header = isMap && resp === 3 ? `%${items.length / 2}` : `*${items.length}`;
  return `${header}\r\n${items.map((item) => encode(item, resp)).join("")}`;
}
