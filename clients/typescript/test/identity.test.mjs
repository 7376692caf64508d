import assert from "node:assert/strict";
import { Socket } from "node:net";
import { describe, test } from "node:test";
import { createClient } from "redis";
import { Store } from "sierradb";
import { classify, elect, isDecided } from "../dist/identity/lineage.js";
import { EVENTS, eventually, FakeCluster } from "./fake-cluster.mjs";
import { DISCONNECT, FakeNode, SILENCE } from "./fake-node.mjs";

const LIMIT = { timeout: 60_000 };
const ADVICE = "If the store was replaced on purpose, restart the application";

const lineage = (id, ...ancestors) => ({ id, ancestors });
const legacy = (clusterId) => ({ clusterId, ancestors: [] });
const hello = (id, ...ancestors) => ({ store_id: id, store_ancestors: ancestors });
const streamsOf = (node) => node.received("EAPPEND").map(([, stream]) => stream);

test("a node is classified by its lineage", () => {
  const own = { ...lineage("b", "a"), clusterId: "x" };
  for (const [node, store, wasEntrance, expected] of [
    [lineage("b", "a"), own, false, "own"],
    [legacy("x"), own, false, "own"],
    [own, legacy("x"), false, "own"],
    [lineage("z"), legacy(), false, "own"],
    [lineage(""), own, true, "notReady"],
    [legacy(""), own, true, "notReady"],
    [lineage("c", "b", "a"), own, false, "successor"],
    [lineage("sibling", "a"), own, false, "successor"],
    [legacy("y"), own, true, "successor"],
    [lineage("z"), legacy("x"), true, "successor"],
    [lineage("a"), own, true, "unrelated"],
    [lineage("left", "a"), own, true, "unrelated"],
    [lineage("z"), own, true, "unrelated"],
    [legacy("y"), own, false, "unrelated"],
    [legacy("left"), own, true, "unrelated"],
  ]) {
    const left = [{ ...lineage("left", "a"), clusterId: "left" }];
    assert.equal(classify(node, { store, left }, wasEntrance), expected, JSON.stringify(node));
  }
});

test("the majority of the addresses chooses the store", () => {
  const [a, b, inX] = [lineage("a"), lineage("b"), { ...lineage("c"), clusterId: "x" }];
  for (const [stores, winners, isFinalWithOneMore] of [
    [[a], [0], false],
    [[a, a], [0], true],
    [[b, a, a], [1], false],
    [[a, b], [0, 1], false],
    [[a, legacy("x"), inX], [1], false],
    [[legacy("y"), inX], [0], false],
  ]) {
    const votes = stores.map((store, address) => ({ store, address }));
    const addresses = elect(votes).map(({ address }) => address);
    assert.deepEqual(addresses, winners);
    assert.equal(isDecided(votes, 1), isFinalWithOneMore);
  }
});

/** Starts a single server for each reply to HELLO. */
async function startServers(t, ...replies) {
  const warnings = t.mock.method(console, "warn", () => {}).mock;
  const nodes = [];
  for (const reply of replies) {
    const script = { HELLO: () => reply };
    nodes.push(Object.assign(await FakeNode.start(t, script), { script }));
  }
  async function connect() {
    const store = await Store.connect(nodes.map(({ url }) => url));
    t.after(() => store.close());
    return store;
  }
  const logged = (text) => warnings.calls.filter((call) => call.arguments.join().includes(text));
  return { nodes, connect, logged };
}

/** Puts another server at a node's address. */
function replace(node, reply) {
  node.script.HELLO = () => reply;
  for (const socket of node.sockets) socket.destroy();
  node.roundTrips.length = 0;
}

/** Makes a call that ends once a node has been asked for its store several times. */
function callUntilRefused(node, call) {
  const cancel = new AbortController();
  const before = node.received("HELLO").length;
  void eventually(() => node.received("HELLO").length > before + 6).then(() => cancel.abort());
  return call({ signal: cancel.signal });
}

/** Lets a start wait for every address, however slow the machine is. */
function stopTimeouts(t) {
  t.mock.timers.enable({ apis: ["setInterval"] });
  t.mock.method(Socket.prototype, "setTimeout", () => {}); // the connect timeout of node-redis
}

describe("the start", LIMIT, () => {
  test("takes the store of most addresses, and logs the other", async (t) => {
    stopTimeouts(t);
    const { nodes, connect, logged } = await startServers(t, hello("z"), hello("a"), hello("a"));
    await (await connect()).append("s", EVENTS);
    assert.deepEqual(nodes.map(streamsOf), [[], ["s"], []]);
    const text = `${nodes[0].address} leads to store z, but this client uses store a. ${ADVICE}`;
    await eventually(() => logged(`sierradb: ${text}`).length === 1);
  });

  test("fails at a tie", async (t) => {
    stopTimeouts(t);
    const { nodes, connect } = await startServers(t, hello("a"), hello("b"), hello(""));
    await assert.rejects(connect(), {
      message:
        "INVALIDARG the listed addresses lead to different stores: " +
        `a at ${nodes[0].address}, b at ${nodes[1].address}. List only the nodes of one store`,
    });
  });

  test("does not wait for the socket timeout of a silent address", async (t) => {
    const { nodes } = await startServers(t, SILENCE, hello("a"));
    const urls = nodes.map(({ url }) => url);
    await (await Store.connect(urls, { socketTimeoutMs: 600_000 })).close();
  });

  for (const count of [1, 2]) {
    test(`succeeds with ${count} nodes that are not ready, and appends wait`, async (t) => {
      const { nodes, connect } = await startServers(t, ...Array(count).fill(hello("")));
      const store = await connect();
      const early = callUntilRefused(nodes[0], (limit) => store.append("early", EVENTS, limit));
      await assert.rejects(early, { outcomeUnknown: false, message: /has not joined/ });
      replace(nodes.at(-1), hello("a"));
      await store.append("s", EVENTS);
      assert.deepEqual(nodes.flatMap(streamsOf), ["s"]);
    });
  }
});

describe("a client", LIMIT, () => {
  for (const [name, reply] of Object.entries({
    "leads to another store": hello("z"),
    "rejects the login": new Error("NOAUTH Authentication required"),
  })) {
    test(`fails over past an address that ${name}`, async (t) => {
      const { nodes, connect } = await startServers(t, hello("a"), hello("a"), hello("a"));
      const store = await connect();
      replace(nodes[1], reply);
      nodes[0].kill();
      await store.append("s", EVENTS);
      await store.follow().next();
      assert.deepEqual(nodes.map(streamsOf), [[], [], ["s"]]);
      assert.deepEqual(nodes[1].received("EFEED"), []);
    });
  }

  test("reports a login that all of its nodes reject", async (t) => {
    const { nodes, connect } = await startServers(t, hello("a"), hello("a"));
    const store = await connect();
    for (const node of nodes) replace(node, new Error("NOAUTH Authentication required"));
    await assert.rejects(store.read("s"), { code: "NOAUTH" });
  });

  test("names both stores while none of its nodes answers, and returns", async (t) => {
    const { nodes, connect, logged } = await startServers(t, hello("a"), hello("a"));
    const store = await connect();
    replace(nodes[0], hello("z"));
    nodes[1].kill();
    await eventually(() => nodes[0].sockets.size === 0);
    const message = new RegExp(`${nodes[0].address} leads to store z, but .* store a. ${ADVICE}`);
    const append = callUntilRefused(nodes[0], (limit) => store.append("lost", EVENTS, limit));
    await assert.rejects(append, { name: "RetryTimeoutError", outcomeUnknown: false, message });
    assert.equal(logged(`sierradb: ${nodes[0].address} leads`).length, 1);
    assert.deepEqual(streamsOf(nodes[0]), []);

    const page = store.follow().next();
    replace(nodes[0], hello("a"));
    await Promise.all([page, store.append("s", EVENTS)]);
  });

  test("of a node-redis client sends nothing to a wiped server", async (t) => {
    const { nodes } = await startServers(t, hello("a"));
    const store = new Store(createClient({ url: nodes[0].url }));
    t.after(() => store.close());
    await store.append("s", EVENTS);
    replace(nodes[0], hello("z"));
    const append = callUntilRefused(nodes[0], (limit) => store.append("s", EVENTS, limit));
    await assert.rejects(append, { message: new RegExp(`${nodes[0].address} leads to store z`) });
    assert.deepEqual(streamsOf(nodes[0]), []);
  });

  test("follows a successor once its own nodes are gone, and never goes back", async (t) => {
    const { nodes, connect, logged } = await startServers(t, hello("a"), hello("a"));
    const store = await connect();
    replace(nodes[0], hello("b", "a"));
    await store.append("old", EVENTS);
    replace(nodes[1], DISCONNECT);
    await store.append("new", EVENTS);
    assert.deepEqual(streamsOf(nodes[0]), ["new"]);
    assert.equal(logged("moving from store a to its successor b").length, 1);

    replace(nodes[1], hello("a"));
    nodes[0].kill();
    await assert.rejects(callUntilRefused(nodes[1], (limit) => store.append("s", EVENTS, limit)));
    assert.deepEqual(streamsOf(nodes[1]), []);
  });
});

describe("a client that appends to a discovered leader", LIMIT, () => {
  async function setUp(t) {
    const cluster = await FakeCluster.start(t);
    cluster.lineage = hello("a");
    const store = await cluster.connect(t);
    const [listed, leader] = cluster.nodes;
    await cluster.awaitRoute(store, leader);
    return { cluster, store, listed, leader };
  }

  test("stays if its listed node is replaced, and returns to that address", async (t) => {
    const { store, listed } = await setUp(t);
    replace(listed, hello("z"));
    const feed = store.follow();
    await eventually(async () => {
      await Promise.all([store.append("s", EVENTS), feed.next()]);
      return listed.received("HELLO").length > 2;
    });
    assert.deepEqual([...streamsOf(listed), ...listed.received("EFEED")], []);

    listed.script.HELLO = listed.defaults.HELLO;
    await eventually(async () => (await feed.next()) && listed.received("EFEED").length > 0);
  });

  test("follows a successor at its listed address, even if the old connection hangs", async (t) => {
    const { cluster, store, listed, leader } = await setUp(t);
    for (const socket of listed.sockets) socket.removeAllListeners("data");
    listed.script.HELLO = () => hello("b", "a");
    await cluster.awaitRoute(store, listed);
    await eventually(() => leader.sockets.size === 0);
  });
});
