import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:net";
import { describe, test } from "node:test";
import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { createClient } from "redis";
import { Store } from "sierradb";
import { Connection } from "../dist/connection.js";
import { partitionOf } from "../dist/partition-key.js";
import { Lane } from "../dist/routing/lane.js";
import { Schedule } from "../dist/routing/schedule.js";
import { parseTopology } from "../dist/routing/topology.js";
import { newCertificate } from "./certificate.mjs";
import { EVENTS, eventually, FakeCluster, PASSWORD } from "./fake-cluster.mjs";
import { DISCONNECT, FakeNode, page, setUp, SILENCE, stopClock } from "./fake-node.mjs";

const LIMIT = { timeout: 60_000 };
/** Longer than the delay of the first discovery. */
const QUIET_MS = 150;

const namesOf = (node) => node.roundTrips.flat().map(([name]) => name);
const discoveriesOf = (node) => node.received("INFO").filter(([, part]) => part === "cluster");
const streamsOf = (node) =>
  node
    .received("EAPPEND")
    .map(([, stream]) => stream)
    .filter((stream) => stream !== "probe");

/** Connects to node 0, and waits until node 1 gets the appends. */
async function setUpRouted(t, options) {
  const cluster = await FakeCluster.start(t);
  const store = await cluster.connect(t, options);
  const [current, leader, third] = cluster.nodes;
  await cluster.awaitRoute(store, leader);
  await eventually(() => third.received("EXEC").length > 0);
  return { cluster, store, current, leader, third };
}

describe("routing", LIMIT, () => {
  test("sends the requests of a stream to its leader, and polls to the current node", async (t) => {
    const { store, current, leader } = await setUpRouted(t);
    current.roundTrips.length = leader.roundTrips.length = 0;
    leader.script.ESCAN = () => page([], { partition_key: "219bd637-e279-53e9-9e2b-eabe5d9120cc" });
    await store.append("a", [...EVENTS, ...EVENTS]);
    await store.decide(async (tx) => {
      await tx.read("a");
      tx.append("a", ...EVENTS);
    });
    await store.erase("a");
    await store.follow().next();
    const transaction = ["MULTI", "EAPPEND", "EAPPEND", "EXEC"];
    assert.deepEqual(namesOf(leader), [...transaction, "ESCAN", "EMAPPEND", "EERASE"]);
    assert.equal(current.received("EFEED").length, 1);
  });

  test("honors the partition key that a scan reports", async (t) => {
    const cluster = await FakeCluster.start(t);
    const home = partitionOf({ stream: "probe" }, 2);
    cluster.leaders = home === 0 ? [1, 2] : [2, 1];
    const partitionKey = `00000000-0000-0000-0000-${home === 0 ? "4" : "0"}00000000000`;
    cluster.nodes[1].script.ESCAN = () => page([], { partition_key: partitionKey });
    const store = await cluster.connect(t);
    await cluster.awaitRoute(store, cluster.nodes[1]);
    await eventually(async () => {
      await store.decide(async (tx) => {
        await tx.read("a:{probe}");
        tx.append("a:{probe}", ...EVENTS);
      });
      return cluster.nodes[2].received("EMAPPEND").length > 0;
    });
    assert.deepEqual(cluster.nodes[1].received("EMAPPEND"), []);
  });

  test("follows the leader that a reply names, also in a transaction", async (t) => {
    const { cluster, store, leader, third } = await setUpRouted(t);
    cluster.leaders = [2];
    await store.append("a", EVENTS);
    await cluster.awaitRoute(store, third);
    cluster.leaders = [1];
    third.script.EXEC = () => [{ stream_version: 0, leader: 1 }, { stream_version: 1 }];
    await store.append("b", [...EVENTS, ...EVENTS]);
    await store.append("c", EVENTS);
    assert.deepEqual(streamsOf(leader), ["a", "c"]);
  });

  test("sends nothing to a new leader while the former one has requests", async (t) => {
    const { cluster, store, leader, third } = await setUpRouted(t);
    cluster.leaders = [2];
    await cluster.awaitRoute(store, third);
    cluster.leaders = [1];
    third.script.EAPPEND = (command) => (command[1] === "b" ? SILENCE : third.defaults.EAPPEND());
    const [first, second] = [store.append("a", EVENTS), store.append("b", EVENTS)];
    await first;
    leader.roundTrips.length = 0;
    const later = [store.append("c", EVENTS), store.read("c")];
    await sleep(20);
    assert.deepEqual(namesOf(leader), []);
    third.kill();
    await Promise.all([second, ...later]);
    assert.deepEqual(streamsOf(leader), ["b", "c"]);
    assert.equal(namesOf(leader).at(-1), "ESCAN");
  });

  for (const [name, fault] of Object.entries({
    disconnects: DISCONNECT,
    "is silent": SILENCE,
    "has no quorum": new Error("TRYAGAIN no quorum"),
  })) {
    test(`repeats appends in order on the current node if the leader ${name}`, async (t) => {
      const { cluster, store, current, leader } = await setUpRouted(t);
      leader.script.EAPPEND = () => {
        cluster.leaders = [0];
        return fault;
      };
      const streams = Array.from({ length: 20 }, (_, i) => `s${i}`);
      const signal = AbortSignal.timeout(9000); // less than the socket timeout
      await Promise.all(streams.map((stream) => store.append(stream, EVENTS, { signal })));
      assert.deepEqual(streamsOf(current), streams);
      const repeated = current.received("EAPPEND").map(String);
      const lost = leader.received("EAPPEND").filter(([, stream]) => stream !== "probe");
      assert(lost.every((command) => repeated.includes(String(command))));
    });
  }
});

describe("discovery", LIMIT, () => {
  test("does not run for a single server", async (t) => {
    const { node } = await setUp(t, { HELLO: () => ({ num_partitions: 32 }) });
    await sleep(QUIET_MS);
    assert.deepEqual(node.roundTrips, []);
  });

  test("logs in after the proof, with a new challenge for each connection", async (t) => {
    const { cluster, store, leader } = await setUpRouted(t);
    assert.deepEqual(leader.roundTrips[1], [["HELLO", "2", "AUTH", "default", PASSWORD]]);
    leader.fields.up_since_millis++;
    for (const socket of leader.sockets) socket.destroy();
    await cluster.awaitRoute(store, leader);
    const challenges = leader.received("EIDENTIFY").map(([, challenge]) => challenge);
    assert.deepEqual(leader.roundTrips[0], [["EIDENTIFY", challenges[0]]]);
    assert.match(challenges[0], /^[0-9a-f]{32}$/);
    assert.equal(new Set(challenges).size, 2);
  });

  for (const [name, answer] of Object.entries({
    "is another cluster": (socket) => socket.write(`$64\r\n${"0".repeat(64)}\r\n`),
    "requires a login": (socket) => socket.write("-NOAUTH Authentication required\r\n"),
    "accepts anything": (socket) => socket.write("+OK\r\n"),
    "speaks HTTP": (socket) => socket.write("HTTP/1.1 400 Bad Request\r\n\r\n"),
    "is silent": () => {},
  })) {
    test(`sends only EIDENTIFY to a server that ${name}`, async (t) => {
      let input = "";
      const foreign = createServer((socket) => {
        socket.on("error", () => {}).on("close", () => foreign.emit("left"));
        socket.on("data", (chunk) => {
          input += chunk;
          answer(socket);
        });
      });
      await once(foreign.listen(0, "127.0.0.1"), "listening");
      t.after(() => foreign.close());
      const left = once(foreign, "left");
      const cluster = await FakeCluster.start(t);
      cluster.nodes[1].fields.client_address = `127.0.0.1:${foreign.address().port}`;
      const store = await cluster.connect(t);
      await eventually(() => input);
      await store.append("a", EVENTS);
      await left;
      assert.match(input, /^(\*2\r\n\$9\r\nEIDENTIFY\r\n\$32\r\n\w{32}\r\n)+$/);
      assert.deepEqual(streamsOf(cluster.nodes[0]), ["a"]);
    });
  }

  test("reads only a short reply from a node without a proof", async (t) => {
    const foreign = createServer((socket) => {
      socket
        .on("error", () => {})
        .once("data", () => socket.write(`$500000000\r\n${"x".repeat(2000)}`));
    });
    await once(foreign.listen(0, "127.0.0.1"), "listening");
    t.after(() => foreign.close());
    const socket = { host: "127.0.0.1", port: foreign.address().port };
    const identity = { clusterId: "cluster-1", node: 1, upSinceMillis: "1" };
    const endpoint = { options: { socket }, identity, socketTimeoutMs: 30_000, silentMs: 0 };
    await assert.rejects(new Connection(endpoint, {}, () => {}).opened, /too long/);
  });

  test("provides nodes for a failover, which must prove their identity again", async (t) => {
    const { store, current, leader, third } = await setUpRouted(t);
    await sleep(QUIET_MS);
    const [honest, replaced] = [leader, third];
    replaced.script.EIDENTIFY = () => new Error("NOAUTH Authentication required");
    for (const socket of replaced.sockets) socket.destroy();
    replaced.roundTrips.length = 0;
    // The first poll on the honest node fails, so that the client tries both.
    honest.script.EFEED = () => (namesOf(replaced).length > 0 ? undefined : DISCONNECT);
    current.kill();
    assert.equal((await store.follow().next()).value.token, "idle");
    assert.deepEqual(new Set(namesOf(replaced)), new Set(["EIDENTIFY"]));
  });

  test("skips nodes that are down or refused", async (t) => {
    const cluster = await FakeCluster.start(t);
    cluster.nodes[1].fields.state = "down";
    cluster.extraInfo.push("cluster_refusal_2:the node belongs to another cluster");
    const store = await cluster.connect(t);
    await eventually(() => discoveriesOf(cluster.nodes[0]).length > 0);
    await sleep(QUIET_MS);
    await store.append("a", EVENTS);
    assert.deepEqual([...namesOf(cluster.nodes[1]), ...namesOf(cluster.nodes[2])], []);
  });

  test("prefers a listed address", async (t) => {
    const cluster = await FakeCluster.start(t);
    const [first, second] = cluster.nodes;
    await cluster.awaitRoute(await cluster.connect(t, {}, [first.url, second.url]), second);
    assert.deepEqual(second.received("EIDENTIFY"), []);
  });

  test("routes nothing to a listed node of another cluster", async (t) => {
    const [cluster, other] = [await FakeCluster.start(t), await FakeCluster.start(t)];
    other.id = "cluster-2";
    const store = await cluster.connect(t, {}, [cluster.nodes[0].url, other.nodes[1].url]);
    await cluster.awaitRoute(store, cluster.nodes[1]);
    assert.deepEqual(other.nodes[1].received("EAPPEND"), []);
  });

  test("forgets the nodes when the listed address leads to another cluster", async (t) => {
    const cluster = await FakeCluster.start(t);
    const [first, second] = cluster.nodes;
    const store = await cluster.connect(t);
    await cluster.awaitRoute(store, second);
    first.script.HELLO = () => ({ num_partitions: 1, node: 0, cluster_id: "cluster-2" });
    await eventually(() => second.sockets.size === 0);
    await store.append("a", EVENTS);
    assert.deepEqual(streamsOf(first), ["a"]);
  });

  for (const [name, successor] of Object.entries({
    "another cluster": { node: 0, cluster_id: "cluster-2" },
    "a single server": {},
  })) {
    test(`leaves the discovered nodes when the listed address moves to ${name}`, async (t) => {
      const { cluster, store, current: listed, leader, third } = await setUpRouted(t);
      await sleep(QUIET_MS);
      const feed = store.follow();
      listed.script.HELLO = listed.script.EFEED = () => DISCONNECT;
      for (const socket of listed.sockets) socket.destroy();
      await feed.next();
      await store.append("a", EVENTS);

      listed.script.HELLO = () => ({ num_partitions: 1, ...successor });
      listed.script.INFO = listed.script.EFEED = undefined;
      listed.roundTrips.length = 0;
      await cluster.awaitRoute(store, listed);
      await store.append("b", EVENTS);
      assert.deepEqual(streamsOf(listed), ["b"]);
      listed.script.EFEED = () => ({ events: [], token: "moved" });
      assert.equal((await feed.next()).value.token, "moved");
      await eventually(() => leader.sockets.size + third.sockets.size === 0);
    });
  }

  for (const cause of ["discovery: false", "a denied INFO"]) {
    test(`routes only among the listed addresses after ${cause}`, async (t) => {
      const cluster = await FakeCluster.start(t);
      const [first, second, unlisted] = cluster.nodes;
      const discovery = cause !== "discovery: false";
      for (const node of discovery ? cluster.nodes : []) {
        node.script.INFO = () => new Error("NOPERM denied");
      }
      const store = await cluster.connect(t, { discovery }, [first.url, second.url]);
      await cluster.awaitRoute(store, second);
      assert.deepEqual(unlisted.roundTrips, []);
      assert.equal(discoveriesOf(first).length > 0, discovery);
    });
  }

  test("rejects an option that is not a flag", async (t) => {
    const { url } = await FakeNode.start(t);
    await assert.rejects(Store.connect(url, { discovery: "false" }), /true or false/);
  });

  for (const [name, isRouted] of [
    ["IP:127.0.0.1,DNS:localhost", true],
    ["DNS:localhost", false],
  ]) {
    test(`with TLS, ${isRouted ? "accepts" : "rejects"} a certificate for ${name}`, async (t) => {
      const { cert, key } = newCertificate(t, name);
      const cluster = await FakeCluster.start(t, { cert, key });
      const [first, second, third] = cluster.nodes;
      const plain = await FakeNode.start(t);
      Object.assign(third.fields, { client_address: plain.address, tls_address: "" });
      const url = first.url.replace("127.0.0.1", "localhost");
      const store = await cluster.connect(t, { tls: { ca: cert, family: 4 } }, url);
      if (isRouted) await cluster.awaitRoute(store, second);
      await eventually(() => discoveriesOf(first).length > 0);
      await sleep(QUIET_MS);
      assert.equal(second.roundTrips.length > 0, isRouted);
      assert.deepEqual(plain.roundTrips, []);
    });
  }

  test("uses the login of a node-redis client, and ends with that client", async (t) => {
    const cluster = await FakeCluster.start(t);
    const [first, second] = cluster.nodes;
    const url = first.url.replace("//", `//ada:${PASSWORD}@`);
    const redis = await createClient({ url, name: "shop" }).connect();
    await new Store(redis, { discovery: false }).append("a", EVENTS);
    await sleep(QUIET_MS);
    assert.deepEqual(second.roundTrips, []);
    await cluster.awaitRoute(new Store(redis), second);
    const login = ["HELLO", "2", "AUTH", "ada", PASSWORD, "SETNAME", "shop"];
    assert.deepEqual(second.roundTrips[1], [login]);
    await redis.close();
    await eventually(() => cluster.nodes.every((node) => node.sockets.size === 0));
  });

  test("ends with the store", async (t) => {
    const { cluster, store } = await setUpRouted(t);
    await store.close();
    await eventually(() => cluster.nodes.every((node) => node.sockets.size === 0));
  });

  test("does not keep a process alive", async (t) => {
    const cluster = await FakeCluster.start(t);
    const [first, second] = cluster.nodes;
    second.script.EIDENTIFY = () => SILENCE;
    // The program prints what keeps it alive while a proof is outstanding.
    const program = `require("./").Store.connect("${first.url}").then(() =>
      process.stdin.resume().on("end", () => console.log(process.getActiveResourcesInfo().join())))`;
    const cwd = new URL("..", import.meta.url);
    const running = promisify(execFile)(process.execPath, ["-e", program], { cwd });
    await eventually(() => second.received("EIDENTIFY").length > 0);
    running.child.stdin.end();
    assert.doesNotMatch((await running).stdout, /Timeout|TCP/);
  });
});

test("the partition of a stream depends on its tag", () => {
  assert.equal(
    partitionOf({ stream: "account:{ada}" }, 1024),
    partitionOf({ stream: "ada" }, 1024),
  );
  assert.equal(partitionOf({ partitionKey: "00000000-0000-0000-ffff-c00000000000" }, 1000), 535);
});

test("a topology has the addresses for the client's kind of connection", () => {
  const info = [
    "cluster_node_0:state=up,address=a:1,client_address=[::1]:2,tls_address=a:3",
    "cluster_node_1:state=up,address=b:1,client_address=b:3,tls_address=b:3",
    "cluster_node_2:state=up,address=c:1,client_address=c:2,tls_address=",
  ].join("\r\n");
  const addresses = (usesTls) =>
    [...parseTopology(info, usesTls).nodes.values()].map(
      ({ address }) => address && `${address.host} ${address.port}`,
    );
  assert.deepEqual(addresses(false), ["::1 2", undefined, "c 2"]);
  assert.deepEqual(addresses(true), ["a 3", "b 3", undefined]);
});

test("a lane changes its connection only when it is empty, and keeps the order", async () => {
  const [lane, former, next, woken] = [new Lane(), {}, {}, []];
  const wait = (position) => lane.awaitEmpty(position).then(() => woken.push(position));
  assert(lane.tryEnter(former));
  assert(!lane.tryEnter(next));
  const later = wait(2);
  assert(!lane.tryEnter(former));
  lane.leave();
  assert(!lane.tryEnter(next));
  await Promise.all([later, wait(1)]);
  assert.deepEqual(woken, [1, 2]);
  assert(lane.tryEnter(next));
});

test("a schedule doubles its interval up to 30 seconds, and hurries to one second", async (t) => {
  const advance = stopClock(t);
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const task = t.mock.fn(async () => {});
  const schedule = new Schedule(task);
  async function secondsUntilRun(limit = 60) {
    const runs = task.mock.callCount();
    for (let seconds = 1; seconds <= limit; seconds++) {
      advance(1000);
      t.mock.timers.tick(1000.5); // tolerates the rounding of the clock
      await nextTurn();
      if (task.mock.callCount() > runs) return seconds;
    }
  }
  for (const seconds of [1, 1, 2, 4, 8, 16, 30, 30]) assert.equal(await secondsUntilRun(), seconds);
  schedule.hurry();
  for (const seconds of [1, 2]) assert.equal(await secondsUntilRun(), seconds);
  schedule.stop();
  schedule.hurry();
  assert.equal(await secondsUntilRun(), undefined);
});
