// A partition without a leader holds its requests, and with them all later replies of a connection.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { describe, test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { promisify } from "node:util";
import { createClient } from "redis";
import { Store } from "sierradb";
import { partitionOf } from "../dist/partition-key.js";
import { MAX_SIDE_CONNECTIONS } from "../dist/routing/side-pool.js";
import { CHECK_INTERVAL_MS, StallDetector } from "../dist/routing/stall-detector.js";
import { EVENTS, eventually, FakeCluster, PASSWORD } from "./fake-cluster.mjs";
import { SILENCE, stopClock, until } from "./fake-node.mjs";

const PARTITIONS = 64;
const STREAMS = Array.from({ length: 400 }, (_, i) => `s${i}`);
/** Without isolation, a healthy call would wait for this timeout. */
const PATIENT = { socketTimeoutMs: 600_000 };

const isOffline = (stream) => partitionOf({ stream }, PARTITIONS) % 2 === 1;
const OFFLINE = STREAMS.filter(isOffline);
const HEALTHY = STREAMS.filter((stream) => !isOffline(stream));

/** Node 0 leads the even partitions, and the odd ones have `leader` but get `fault`. */
async function startCluster(t, { leader = -1, fault = SILENCE } = {}) {
  const cluster = await FakeCluster.start(t);
  cluster.leaders = Array.from({ length: PARTITIONS }, (_, i) => (i % 2 === 0 ? 0 : leader));
  const outage = { fault };
  for (const { script } of cluster.nodes) {
    script.EAPPEND = script.ESCAN = ([, stream]) => (isOffline(stream) ? outage.fault : undefined);
  }
  return { cluster, outage, node: cluster.nodes[0] };
}

const appendTo = (store, streams) => Promise.all(streams.map((s) => store.append(s, EVENTS)));

describe("partitions without a leader", { timeout: 60_000 }, () => {
  for (const [name, options, leader] of [
    ["that the cluster reports", {}, -1],
    ["whose former leader also leads others", {}, 0],
    ["without discovery", { discovery: false }, -1],
  ]) {
    test(`${name} delay no others, and continue later`, async (t) => {
      const { cluster, outage, node } = await startCluster(t, { leader });
      const store = await cluster.connect(t, { ...PATIENT, ...options });
      const signal = t.signal;
      const waiting = OFFLINE.map((stream, i) =>
        i % 4 === 0 ? store.read(stream, { signal }) : store.append(stream, EVENTS, { signal }),
      );
      await appendTo(store, HEALTHY);
      await eventually(() => node.sockets.size <= MAX_SIDE_CONNECTIONS + 1);

      node.roundTrips.length = 0;
      await appendTo(store, HEALTHY);
      const isPipeline = (commands) => commands.filter(([, s]) => HEALTHY.includes(s)).length > 50;
      assert(node.roundTrips.some(isPipeline));

      outage.fault = undefined;
      for (const socket of node.sockets) socket.destroy();
      await Promise.all(waiting);
    });
  }

  test("do not reorder the appends that wait behind them, also on the first connection", async (t) => {
    const { node } = await startCluster(t);
    const store = new Store(createClient({ url: node.url }), { discovery: false });
    t.after(() => store.close());
    store.append(OFFLINE[0], EVENTS).catch(() => {});
    const names = Array.from({ length: 20 }, (_, i) => `Event${i}`);
    await Promise.all(names.map((name) => store.append(HEALTHY[0], [{ name }])));
    const sent = node.received("EAPPEND").filter(([, stream]) => stream === HEALTHY[0]);
    assert.deepEqual(
      sent.map(([, , name]) => name),
      [...names, ...names],
    );
    assert.deepEqual(sent.slice(0, 20), sent.slice(20));
  });

  test("delay no others after their calls have ended", async (t) => {
    const { cluster, node } = await startCluster(t);
    const store = await cluster.connect(t, { ...PATIENT, discovery: false });
    const cancel = new AbortController();
    const read = store.read(OFFLINE[0], { signal: cancel.signal });
    await eventually(() => node.received("ESCAN").length > 0);
    cancel.abort();
    await assert.rejects(read);
    await store.append(HEALTHY[0], EVENTS);
  });

  test("do not move the others to a silent node", async (t) => {
    const { cluster, node } = await startCluster(t, { fault: new Error("TRYAGAIN no leader") });
    const silent = cluster.nodes[1];
    const store = await cluster.connect(t, { ...PATIENT, discovery: false }, [
      node.url,
      silent.url,
    ]);
    silent.script.HELLO = () => SILENCE;
    store.append(OFFLINE[0], EVENTS).catch(() => {});
    await eventually(() => node.received("EAPPEND").length > 1);
    await appendTo(store, HEALTHY);
  });

  test("leave a node that is cut off, although it reports the others as down", async (t) => {
    const { cluster, node } = await startCluster(t);
    const [, second, third] = cluster.nodes;
    second.fields.state = third.fields.state = "down";
    node.script.EAPPEND = second.script.EAPPEND = () => new Error("TRYAGAIN no majority");
    const store = await cluster.connect(t, {}, [node.url, second.url, third.url]);
    await store.append(HEALTHY[0], EVENTS);
    assert.equal(third.received("EAPPEND").length, 1);
  });
});

test("a transaction that starts before the connection waits for it", async (t) => {
  const { node } = await startCluster(t);
  const store = new Store(createClient({ url: node.url, password: PASSWORD }));
  t.after(() => store.close());
  node.script.EXEC = () => new Error("ERR the transaction has arrived");
  const decision = store.decide((tx) => tx.append(HEALTHY[0], ...EVENTS));
  await assert.rejects(decision, /the transaction has arrived/);
});

test("a process lives while its call with a signal looks for another node", async (t) => {
  const { cluster, node } = await startCluster(t);
  const other = cluster.nodes[1];
  node.script.EAPPEND = () => {
    node.script.EAPPEND = undefined;
    other.script.HELLO = () => SILENCE;
    return new Error("TRYAGAIN no leader");
  };
  const program = `
    import { Store } from "sierradb";
    const store = await Store.connect(["${node.url}", "${other.url}"], { discovery: false });
    await store.append("s", [{ name: "Added" }], { signal: new AbortController().signal });`;
  const cwd = import.meta.dirname;
  await promisify(execFile)(process.execPath, ["--input-type=module", "-e", program], { cwd });
});

for (const [name, roundTripMs, pausesMs] of [
  ["a busy process", 0, [1000]],
  ["a distant client", 1000, Array(1000 / CHECK_INTERVAL_MS).fill(CHECK_INTERVAL_MS)],
]) {
  test(`${name} does not repeat its appends`, async (t) => {
    const { cluster, node } = await startCluster(t);
    t.mock.timers.enable({ apis: ["setInterval"] });
    const advance = stopClock(t);
    for (const name of ["HELLO", "CLIENT", "INFO"])
      node.script[name] = () => void advance(roundTripMs);
    const store = await cluster.connect(t, { ...PATIENT, discovery: false });
    const sockets = [...node.sockets];
    for (const socket of sockets) socket.cork();
    const appends = appendTo(store, HEALTHY);
    await until(() => node.received("EAPPEND").length === HEALTHY.length);

    for (const ms of pausesMs) {
      advance(ms);
      t.mock.timers.tick(CHECK_INTERVAL_MS);
      await nextTurn();
    }
    for (const socket of sockets) socket.uncork();
    await appends;
    assert.equal(node.received("EAPPEND").length, HEALTHY.length);
  });
}

test("a node that is always slow stalls only until the limit has adapted", (t) => {
  const advance = stopClock(t);
  const detector = new StallDetector();

  /** Returns whether a connection counts as stalled before its reply arrives. */
  function stalls(replyMs, name = "a") {
    const connection = { endpoint: { name }, stalledMs: 0, hasAnsweredWithin: () => false };
    while (connection.stalledMs < replyMs) {
      advance(CHECK_INTERVAL_MS);
      connection.stalledMs += CHECK_INTERVAL_MS;
      detector.observe([connection]);
      if (!detector.isStalled(connection)) continue;
      detector.onGivenUp(connection);
      return true;
    }
    return false;
  }

  const results = Array.from({ length: 100 }, () => stalls(1200));
  assert.equal(results.lastIndexOf(true), 1);
  assert(stalls(600, "another node"));
  advance(15_000);
  assert(stalls(600));
});
