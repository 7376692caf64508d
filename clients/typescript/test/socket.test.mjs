import assert from "node:assert/strict";
import { once } from "node:events";
import net from "node:net";
import { test } from "node:test";
import nodeTls, { createServer } from "node:tls";
import { Store } from "sierradb";
import { FakeNode, setUp } from "./fake-node.mjs";

for (const [host, tls, expected] of [
  ["localhost", { family: 4 }, ["localhost"]],
  ["localhost", { family: 4, servername: "store.test" }, ["store.test"]],
  ["127.0.0.1", {}, []],
]) {
  test(`a TLS handshake with ${host} names ${expected[0] ?? "no server"}`, async (t) => {
    const names = [];
    const cancel = new AbortController();
    const server = createServer({
      SNICallback(name, proceed) {
        names.push(name);
        proceed();
      },
    });
    // Every handshake fails, because the server has no certificate.
    server.on("tlsClientError", () => cancel.abort());
    await once(server.listen(0, "127.0.0.1"), "listening");
    t.after(() => server.close());

    const url = `rediss://${host}:${server.address().port}`;
    await assert.rejects(Store.connect(url, { tls, signal: cancel.signal }));
    assert(cancel.signal.aborted);
    assert.deepEqual(names, expected);
  });
}

test("all connections share one TLS context", async (t) => {
  t.mock.method(console, "warn", () => {});
  const contexts = t.mock.method(nodeTls, "createSecureContext").mock;
  const cancel = new AbortController();
  let connections = 0;
  const server = net.createServer((socket) => {
    socket.destroy();
    if (++connections === 3) cancel.abort();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close());

  const url = `rediss://127.0.0.1:${server.address().port}`;
  await assert.rejects(Store.connect([url, url], { signal: cancel.signal }), { code: "TIMEOUT" });
  assert.equal(contexts.callCount(), 1);
});

test("a host that accepts no connection is left after two seconds", async (t) => {
  const first = await FakeNode.start(t);
  const second = await FakeNode.start(t);
  const unconnected = new net.Socket();
  const timeouts = t.mock.method(unconnected, "setTimeout", () => {
    setImmediate(() => unconnected.emit("timeout"));
  }).mock;
  t.mock.method(net, "createConnection", () => unconnected, { times: 1 });
  t.mock.method(console, "warn", () => {});

  const store = await Store.connect([first.url, second.url]);
  await store.close();
  assert.deepEqual(timeouts.calls[0].arguments, [2000]);
  assert.equal(second.received("INFO").length, 1);
});

for (const [outcome, extraMs, polls] of [
  ["succeeds just before", -1, 1],
  ["is repeated at", 0, 2],
]) {
  test(`a poll ${outcome} the end of its block time plus the socket timeout`, async (t) => {
    const socketTimeoutMs = 60_000;
    const replyLate = (command) => {
      const blockMs = Number(command[command.indexOf("BLOCK") + 1]);
      t.mock.timers.tick(blockMs + socketTimeoutMs + extraMs);
      t.mock.timers.reset();
    };
    const EFEED = t.mock.fn(() => {}, replyLate, { times: 1 });
    const { store, node } = await setUp(t, { EFEED }, { socketTimeoutMs });
    t.mock.timers.enable({ apis: ["setTimeout"] });

    await store.follow().next();
    assert.equal(node.received("EFEED").length, polls);
  });
}
