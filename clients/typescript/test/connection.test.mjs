import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { describe, test } from "node:test";
import { promisify } from "node:util";
import { createClient } from "redis";
import { DiskFullError, Store, WrongVersionError } from "sierradb";
import {
  DISCONNECT,
  FakeNode,
  inTurn,
  LOGIN_PROBE,
  page,
  row,
  setUp,
  SILENCE,
  stopClock,
  until,
} from "./fake-node.mjs";

const EVENTS = [{ name: "Added" }];

describe("error replies", () => {
  const checks = {
    async temporary(t, error) {
      const { store } = await setUp(t, { EAPPEND: inTurn(error, new Error("NOPERM denied")) });
      await assert.rejects(store.append("a", EVENTS), { code: "NOPERM" });
    },
    async unknown(t, error) {
      const { store, node } = await setUp(t, {
        EAPPEND: inTurn(error, new Error("NOPERM denied")),
      });
      await assert.rejects(store.append("a", EVENTS), { outcomeUnknown: true });
      const [first, second] = node.received("EAPPEND");
      assert.deepEqual(second, first);
    },
    async disk(t, error) {
      const { store } = await setUp(t, { EAPPEND: inTurn(error), EFEED: inTurn(error) });
      await assert.rejects(store.append("a", EVENTS), DiskFullError);
      assert.equal((await store.follow().next()).value.token, "idle");
    },
    async conflict(t, error) {
      const { store } = await setUp(t, {
        EAPPEND: inTurn(error),
        EXEC: inTurn(LOGIN_PROBE, error),
      });
      await assert.rejects(store.append("a", EVENTS), WrongVersionError);
      const decision = t.mock.fn((tx) => tx.append("a", ...EVENTS));
      await store.decide(decision);
      assert.equal(decision.mock.callCount(), 2);
    },
    async permanent(t, error) {
      const { store } = await setUp(t, { EAPPEND: inTurn(error), EFEED: inTurn(error) });
      const message = error.message.replace(/^EXECABORT (?=[A-Z]+ )/, "");
      await assert.rejects(store.append("a", EVENTS), { message });
      const isGap = message.startsWith("EXPIRED"); // follow replaces the server's advice
      await assert.rejects(store.follow().next(), isGap ? { name: "ExpiredError" } : { message });
    },
  };
  const table = readFileSync(new URL("../../error-replies.tsv", import.meta.url), "utf8");
  for (const [, kind, reply] of table.matchAll(/^(\w+)\t(.*)$/gm)) {
    test(`${kind}: ${reply.slice(0, 60)}`, (t) => checks[kind](t, new Error(reply)));
  }
});

describe("failover", () => {
  const faults = {
    disconnects: DISCONNECT,
    "is silent": SILENCE,
    "has no quorum": new Error("TRYAGAIN no quorum"),
  };
  for (const [name, fault] of Object.entries(faults)) {
    test(`moves all requests to the next node when the first ${name}`, async (t) => {
      const {
        first: faulty,
        second: healthy,
        store,
      } = await connectToBoth(t, { EAPPEND: () => fault }, {}, { socketTimeoutMs: 2000 });
      await Promise.all([store.append("a", EVENTS), store.append("b", EVENTS)]);
      const stored = new Set(healthy.received("EAPPEND").map(String));
      assert.equal(stored.size, 2);
      assert(faulty.received("EAPPEND").every((command) => stored.has(String(command))));
      await until(() => faulty.sockets.size === 0);
    });
  }

  async function connectToBoth(t, firstScript, secondScript, options) {
    t.mock.method(console, "warn", () => {});
    const first = await FakeNode.start(t, firstScript);
    const second = await FakeNode.start(t, secondScript);
    const store = await Store.connect([first.url, second.url], options);
    t.after(() => store.close());
    return { first, second, store };
  }

  test("an election does not lead back to a silent node", async (t) => {
    const election = new Error("TRYAGAIN no leader");
    const { first, store } = await connectToBoth(
      t,
      { EAPPEND: () => SILENCE },
      { EAPPEND: inTurn(election, election) },
      { socketTimeoutMs: 2000 },
    );
    await store.append("a", EVENTS);
    assert.equal(first.received("EAPPEND").length, 1);
  });

  for (const [command, call] of Object.entries({
    ESCAN: (store, signal) => store.read("a", { signal }),
    EAPPEND: (store, signal) => store.append("a", EVENTS, { signal }),
    EFEED: (store, signal) => store.follow("", { signal }).next(),
  })) {
    test(`callers that give up on ${command} early do not hide a silent node`, async (t) => {
      const advance = stopClock(t);
      let cancel;
      const { second, store } = await connectToBoth(t, {
        [command]() {
          advance(900);
          cancel.abort();
          return SILENCE;
        },
      });
      for (let i = 0; i < 5; i++) {
        cancel = new AbortController();
        await call(store, cancel.signal).catch(() => {});
      }
      assert.notDeepEqual(second.received(command), []);
    });
  }

  test("a node that lacks the last event is left", async (t) => {
    const { second, store } = await connectToBoth(t, {
      ESCAN: () => page([], { last_version: 0 }),
    });
    second.rows = [row(0)];
    assert.equal((await store.read("a")).length, 1);
  });

  test("a stopping worker acknowledges on the next node if its own is silent", async (t) => {
    const { second, store } = await connectToBoth(t, {
      EFEED: inTurn({ token: "page", events: [row(0)] }, SILENCE),
    });
    await store.work("group", () => void store.close());
    assert.deepEqual(second.received("EFEED")[0].slice(-3), ["ACK", "page", "LEAVE"]);
  });

  test("connect skips a node that drops the login, and reports a wrong password", async (t) => {
    const { node } = await setUp(t);
    const broken = await FakeNode.start(t, { INFO: () => DISCONNECT });
    await (await Store.connect([broken.url, node.url])).close();
    assert.equal(node.received("INFO").length, 1);

    const refuse = () => new Error("WRONGPASS invalid username-password pair");
    const locked = await FakeNode.start(t, { AUTH: refuse, HELLO: refuse });
    await assert.rejects(Store.connect(locked.url.replace("//", "//ada:a%40b@")), {
      code: "WRONGPASS",
    });
    assert(locked.roundTrips.flat(2).includes("a@b"));
  });
});

test("a cancelled write is never sent later", async (t) => {
  const { store, node } = await setUp(t);
  const cancel = new AbortController();
  const cancelled = store.append("cancelled", EVENTS, { signal: cancel.signal });
  const concurrent = store.append("concurrent", EVENTS);
  cancel.abort();
  await assert.rejects(cancelled, { name: "RetryTimeoutError" });
  await concurrent;
  await assert.rejects(store.append("late", EVENTS, { signal: cancel.signal }), {
    outcomeUnknown: false,
  });
  assert.deepEqual(
    node.received("EAPPEND").map(([, stream]) => stream),
    ["concurrent"],
  );
});

for (const waitedMs of [0, 2000]) {
  test(`a write that is cancelled after ${waitedMs} ms disturbs no other call`, async (t) => {
    const advance = stopClock(t);
    const cancel = new AbortController();
    const { store, node, warnings } = await setUp(t, {
      EAPPEND() {
        advance(waitedMs);
        cancel.abort();
      },
    });
    const cancelled = store.append("a", EVENTS, { signal: cancel.signal });
    await Promise.all([
      assert.rejects(cancelled, { outcomeUnknown: true }),
      store.append("b", EVENTS),
    ]);
    assert.equal(node.received("EAPPEND").length, 2);
    assert.equal(warnings.callCount(), 0);
  });
}

for (const version of ["0.10.0", "0.10.12-SNAPSHOT", "0.2.0"]) {
  test(`a server of ${version} is rejected without a retry`, async (t) => {
    const node = await FakeNode.start(t, { INFO: () => `sierradb_version:${version}` });
    await assert.rejects(Store.connect(node.url), {
      code: "ERR",
      message:
        `ERR the server runs SierraDB ${version}, which is too old: ` +
        "upgrade the server to 0.11.0 or later",
    });
    assert.equal(node.received("INFO").length, 1);
  });
}

for (const info of [
  "sierradb_version:0.11.0-SNAPSHOT",
  "sierradb_version:1.0.0-rc.1",
  "sierradb_version:dev",
  new Error("NOPERM denied"),
]) {
  test(`a server that reports ${info} is accepted`, async (t) => {
    const { store, node } = await setUp(t, { INFO: () => info });
    await store.append("a", [...EVENTS, ...EVENTS]);
    assert.equal(node.roundTrips.length, 1);
  });
}

test("a burst of calls opens one connection", async (t) => {
  const { store, node } = await setUp(t, { ESCAN: inTurn(DISCONNECT) });
  await Promise.all(Array.from({ length: 100 }, () => store.read("a")));
  assert.equal(node.received("INFO").length, 1);
});

test("a blocked poll delays no request, and close ends both", async (t) => {
  const { store, node } = await setUp(t, { EFEED: () => SILENCE, EERASE: () => SILENCE });
  const page = store.follow("", { name: "balances" }).next();
  await until(() => node.received("EFEED").length > 0);
  assert.deepEqual(node.received("EFEED")[0].slice(-2), ["NAME", "balances"]);
  assert.equal(await store.append("a", EVENTS), 0n);

  await Promise.all([assert.rejects(store.erase("a"), { outcomeUnknown: true }), store.close()]);
  assert.equal((await page).done, true);
  await assert.rejects(store.read("a"), { code: "CLOSED" });
  await until(() => node.sockets.size === 0);
});

test("erase warns of receipts that may remain", async (t) => {
  const EERASE = inTurn(["events", 3], ["events", 3, "unchecked_events", 2]);
  const { store, warnings } = await setUp(t, { EERASE });
  assert.equal(await store.erase("a"), 3);
  assert.equal(warnings.callCount(), 0);
  assert.equal(await store.erase("a"), 3);
  assert.deepEqual(warnings.calls[0].arguments.slice(1), [2, "a"]);
});

test("connect refuses unusable settings", async (t) => {
  const { url } = await FakeNode.start(t);
  for (const urls of [[], "", `${url},${url}`, url.replace("redis", "http")]) {
    await assert.rejects(Store.connect(urls), TypeError);
  }
  await assert.rejects(Store.connect(url, { tls: {} }), /rediss/);
  assert.throws(() => new Store(url), /Store\.connect/);
});

for (const RESP of [2, 3]) {
  test(`the stores of a RESP${RESP} client share a connection that ends with the client`, async (t) => {
    const node = await FakeNode.start(t);
    const redis = await createClient({ url: node.url, RESP }).connect();
    const settings = JSON.stringify(redis.options);
    for (let i = 0; i < 3; i++) assert.equal(await new Store(redis).append("a", EVENTS), 0n);
    assert.equal(node.sockets.size, 2);
    assert.equal(JSON.stringify(redis.options), settings);
    await redis.close();
    await until(() => node.sockets.size === 0);
  });
}

test("a CommonJS program completes its request, and exits without closing the store", async (t) => {
  const { url } = await FakeNode.start(t);
  const program = `require("./").Store.connect("${url}")
    .then((store) => store.append("a", [{ name: "Added" }]))
    .then((version) => console.log(String(version)))`;
  const cwd = new URL("..", import.meta.url);
  const { stdout } = await promisify(execFile)(process.execPath, ["-e", program], { cwd });
  assert.equal(stdout, "0\n");
});
