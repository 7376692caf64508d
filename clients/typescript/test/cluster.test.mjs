// Starts three nodes with the program at SERVER_LAUNCHER.
import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { createClient } from "redis";
import { Store } from "sierradb";
import { newCertificate } from "./certificate.mjs";
import { EVENTS, PASSWORD } from "./fake-cluster.mjs";

const launcher = process.env.SERVER_LAUNCHER;
const options = { skip: !launcher && "SERVER_LAUNCHER is not set", timeout: 240_000 };
const STREAMS = Array.from({ length: 30 }, (_, i) => `stream-${i}`);

// Listens on the last of 200 ports, as Java's TestPorts does, and returns the first ones.
// Outgoing connections could take an ephemeral port.
async function claimAddresses(t, count) {
  for (let last = 31_999; last > 20_000; last -= 200) {
    const claim = createServer().listen(last, "127.0.0.1");
    try {
      await once(claim, "listening");
    } catch {
      continue;
    }
    t.after(() => claim.close());
    return Array.from({ length: count }, (_, i) => `127.0.0.1:${last - 199 + i}`);
  }
  throw new Error("all ranges of ports are taken");
}

class Node {
  constructor(address, tlsAddress, flags) {
    this.url = `redis://:${PASSWORD}@${address}`;
    this.tlsUrl = `rediss://:${PASSWORD}@${tlsAddress}`;
    this.flags = [...flags, "--client-address", address, "--tls-address", tlsAddress];
  }

  /** Returns once the node accepts clients. */
  async start() {
    const env = {
      ...process.env,
      SIERRA_ACCESS_PASSWORD: PASSWORD,
      SIERRA_PARTITION_COUNT: "6",
      SIERRA_JAVA_OPTS: "-XX:TieredStopAtLevel=1",
    };
    this.process = spawn(launcher, this.flags, { env });
    this.exit = once(this.process, "exit");
    await new Promise((resolve, reject) => {
      let log = "";
      const onOutput = (text) => (log += text).includes("ready to receive") && resolve();
      this.process.stdout.on("data", onOutput);
      this.process.stderr.on("data", onOutput);
      this.exit.then(() => reject(new Error(`the node has exited: ${log}`)), reject);
    });
  }

  async kill() {
    this.process?.kill("SIGKILL");
    await this.exit;
  }

  async info(section) {
    const redis = await createClient({ url: this.url }).connect();
    return String(await redis.sendCommand(["INFO", section]).finally(() => redis.destroy()));
  }

  /** Counts the appends that clients have sent to this node. */
  async appends() {
    return Number(/cmdstat_eappend:calls=(\d+)/.exec(await this.info("commandstats"))?.[1] ?? 0);
  }
}

async function startCluster(t, { certFile, keyFile }) {
  const directory = mkdtempSync(join(tmpdir(), "sierradb-cluster-"));
  const keys = join(directory, "cluster.keys");
  await promisify(execFile)(launcher, ["cluster", "keys", keys]);
  const addresses = await claimAddresses(t, 9);
  const peers = addresses.splice(0, 3);
  const common = ["--node-count", "3", "--peers", peers.join(), "--cluster-keys", keys];
  const tls = ["--tls-certificate", certFile, "--tls-key", keyFile];
  const nodes = peers.map((peer, i) => {
    const own = [
      "--dir",
      join(directory, `${i}`),
      "--node-index",
      `${i}`,
      "--cluster-address",
      peer,
    ];
    return new Node(addresses[i], addresses[3 + i], [...common, ...tls, ...own]);
  });
  t.after(async () => {
    await Promise.all(nodes.map((node) => node.kill()));
    rmSync(directory, { recursive: true });
  });
  await Promise.all(nodes.map((node) => node.start()));
  return nodes;
}

/** Returns the index of each stream's leader. The streams must have events. */
async function leadersOf(store, node, streams) {
  const info = await node.info("cluster");
  const leaderOf = async (stream) => {
    const [{ partition }] = await store.read(stream, { last: 1 });
    return Number(new RegExp(`cluster_partition_${partition}:leader=(-?\\d+)`).exec(info)[1]);
  };
  return Promise.all(streams.map(leaderOf));
}

/** Appends to all streams until every node leads some, and receives exactly their appends. */
async function awaitRouting(t, store, nodes) {
  const countAppends = () => Promise.all(nodes.map((node) => node.appends()));
  for (;;) {
    const before = await countAppends();
    await Promise.all(STREAMS.map((stream) => store.append(stream, EVENTS)));
    const received = (await countAppends()).map((count, i) => count - before[i]);
    const leaders = await leadersOf(store, nodes[0], STREAMS);
    const led = nodes.map((_, i) => leaders.filter((leader) => leader === i).length);
    if (led.every((count, i) => count > 0 && count === received[i])) return leaders;
    await sleep(100, undefined, { signal: t.signal });
  }
}

/** Pipelines appends to a stream during an action, and checks that each is stored once, in order. */
async function assertOrderDuring(store, stream, action) {
  const appends = [store.append(stream, EVENTS)];
  const first = await appends[0];
  let isRunning = true;
  const running = action().finally(() => (isRunning = false));
  while (isRunning) {
    for (let i = 0; i < 5; i++) appends.push(store.append(stream, EVENTS));
    await Promise.all([appends.at(-50), sleep(5)]);
  }
  await running;
  const expected = appends.map((_, i) => first + BigInt(i));
  assert.deepEqual(await Promise.all(appends), expected);
}

test("a cluster with a password", options, async (t) => {
  t.mock.method(console, "warn", () => {});
  const certificate = newCertificate(t, "IP:127.0.0.1");
  const nodes = await startCluster(t, certificate);
  const store = await Store.connect(nodes[0].url);
  t.after(() => store.close());

  await t.test("forwards no appends", (t) => awaitRouting(t, store, nodes));

  await t.test("forwards no appends of a client with TLS", async (t) => {
    const secure = await Store.connect(nodes[0].tlsUrl, { tls: { ca: certificate.cert } });
    t.after(() => secure.close());
    await awaitRouting(t, secure, nodes);
  });

  await t.test("keeps the order of appends when their leader is killed and returns", async (t) => {
    const stream = STREAMS[(await awaitRouting(t, store, nodes)).indexOf(1)];
    await assertOrderDuring(store, stream, async () => {
      await sleep(50);
      await nodes[1].kill();
      await nodes[1].start();
      while ((await nodes[1].appends()) === 0) await sleep(100, undefined, { signal: t.signal });
    });
  });

  await t.test("remains available without the only listed node", async (t) => {
    await awaitRouting(t, store, nodes);
    await nodes[0].kill();
    await Promise.all(STREAMS.map((stream) => store.append(stream, EVENTS)));
    assert((await store.follow().next()).value.events.length > 0);
  });
});
