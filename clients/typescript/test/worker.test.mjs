import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { Delay, Park } from "sierradb";
import { gate, inTurn, row, setUp, until } from "./fake-node.mjs";

/** Returns a page with one event for each letter, which names the event's stream. */
function pageOf(streams) {
  return { token: "page", events: [...streams].map((stream, i) => row(i, { stream })) };
}

function settlements(node) {
  const polls = node.received("EFEED").map((command) => command.join(" "));
  return polls.flatMap((poll) => /ACK page ?(.*?) (COUNT|LEAVE)/.exec(poll)?.[1] ?? []);
}

/** Works until the page is settled, and returns its rejections. */
async function settle({ store, node }, handler, options) {
  const working = store.work("group", handler, options);
  await until(() => settlements(node).length > 0);
  await Promise.all([store.close(), working]);
  return settlements(node)[0];
}

test("a failure holds back only its own stream", async (t) => {
  const errors = { a: new Error("bad"), b: new Delay(1e12, "later"), c: new Park("never") };
  let handled = "";
  const rejections = await settle(
    await setUp(t, { EFEED: inTurn(pageOf("abcdabcd")) }),
    (event) => {
      handled += event.stream;
      if (errors[event.stream]) throw errors[event.stream];
    },
  );
  assert.equal(handled, "abcdd");
  assert.equal(
    rejections,
    "REJECT 0 0 Error: bad REJECT 0 1 Error: later DELAY 86400000 REJECT 0 2 Error: never PARK",
  );
});

test("streams run concurrently up to the limit, each in order", async (t) => {
  const running = new Set();
  const versions = { a: [], b: [], c: [] };
  let peak = 0;
  async function handler({ stream, version }) {
    assert(!running.has(stream));
    peak = Math.max(peak, running.add(stream).size);
    await nextTurn();
    versions[stream].push(version);
    running.delete(stream);
  }
  await settle(await setUp(t, { EFEED: inTurn(pageOf("aaabcb")) }), handler, { concurrency: 2 });
  assert.equal(peak, 2);
  assert.deepEqual(versions, { a: [0n, 1n, 2n], b: [3n, 5n], c: [4n] });
});

test("the rest of a slow page is released", async (t) => {
  const fixture = await setUp(t, { EFEED: inTurn(pageOf("aaabb")) });
  let now = 0;
  t.mock.method(performance, "now", () => now);
  assert.equal(
    await settle(fixture, () => (now += 3000)),
    "REJECT 0 2  RELEASE REJECT 0 3  RELEASE",
  );
});

test("a timeout aborts the handler but extends the page until the handler returns", async (t) => {
  const fixture = await setUp(t, { EFEED: inTurn(pageOf("a")) });
  t.mock.timers.enable({ apis: ["setInterval"] });
  let early;
  async function handler(_, signal) {
    t.mock.timers.tick(1000);
    await Promise.all([once(signal, "abort"), fixture.store.read("a")]);
    await nextTurn();
    t.mock.timers.tick(5000);
    await fixture.store.read("a"); // follows any extension on the same connection
    early = settlements(fixture.node);
  }
  assert.match(await settle(fixture, handler, { timeoutMs: 1 }), /^REJECT 0 0 TimeoutError.* ms$/);
  assert.deepEqual(early, []);
  assert.equal(fixture.node.received("EGROUP").length, 2);
});

test("a synchronous handler can time out", async (t) => {
  const fixture = await setUp(t, { EFEED: inTurn(pageOf("a")) });
  let now = 0;
  t.mock.method(performance, "now", () => now);
  assert.match(await settle(fixture, () => (now += 20), { timeoutMs: 10 }), /TimeoutError/);
});

test("a removed member abandons its page", async (t) => {
  const fixture = await setUp(t, { EFEED: inTurn(pageOf("ab")), EGROUP: () => 0 });
  t.mock.timers.enable({ apis: ["setInterval"] });
  const rejections = await settle(fixture, async () => {
    t.mock.timers.tick(1000);
    await fixture.store.read("a");
    await nextTurn();
  });
  assert.equal(rejections, "REJECT 0 1  RELEASE");
});

test("close lets a running handler use the store, and charges no interruption", async (t) => {
  const { store, node } = await setUp(t, { EFEED: inTurn(pageOf("a")) });
  await store.work(
    "group",
    async (_, signal) => {
      void store.close();
      await nextTurn();
      await store.append("b", [{ name: "Added" }]);
      if (!signal.aborted) await once(signal, "abort");
      signal.throwIfAborted();
    },
    { graceMs: 0 },
  );
  assert.equal(node.received("EAPPEND").length, 1);
  assert.match(settlements(node)[0], /RELEASE$/);
});

test("a handler that returns within the grace period is acknowledged", async (t) => {
  const { store, node } = await setUp(t, { EFEED: inTurn(pageOf("a")) });
  await store.work("group", async (_, signal) => {
    void store.close();
    await store.append("b", [{ name: "Added" }], { signal });
  });
  assert.deepEqual(settlements(node), [""]);
});

test("Delay refuses an unusable duration", () => {
  for (const after of [undefined, null, NaN, "rate limit", new Date(), { seconds: 30 }]) {
    assert.throws(() => new Delay(after, "later"), TypeError);
  }
  assert.equal(new Delay("30", "later").afterMs, 30);
});

/** Starts a worker whose handler waits for `hang` at the stream a. Functions in `polls` reply. */
async function startHanging(t, polls) {
  const hang = gate();
  const replies = [() => pageOf("aab"), ...polls];
  const { store, node } = await setUp(t, { EFEED: () => replies.shift()?.({ hang, store }) });
  const begun = [];
  async function handler({ stream, version }) {
    begun.push(`${stream}${version}`);
    const error = stream === "a" && (await hang);
    if (error) throw error;
  }
  return { store, node, begun, working: store.work("group", handler, { concurrency: 2 }) };
}

const HELD = "REJECT 0 0  RELEASE HOLD 0 a";

test("a hanging handler holds only its stream, and a later page reports its result", async (t) => {
  const { node, begun, working } = await startHanging(t, [
    () => pageOf("aac"), // as after a failover, which can lose the release
    ({ hang }) => hang.open(new Error("late")),
    () => pageOf("aa"),
    ({ store }) => void store.close(),
  ]);
  await working;
  assert.deepEqual(begun, ["a0", "b2", "c2"]);
  assert.deepEqual(settlements(node), [HELD, HELD, "REJECT 0 0 Error: late"]);
});

test("a stopping worker fetches a held event to acknowledge it", async (t) => {
  const { node, begun, working } = await startHanging(t, [
    ({ hang, store }) => {
      void store.close();
      hang.open();
    },
    () => pageOf("aa"),
  ]);
  await working;
  assert.deepEqual(begun, ["a0", "b2"]);
  assert.deepEqual(settlements(node), [HELD, "REJECT 0 1  RELEASE"]);
});

test("a failing worker awaits its handlers, and leaves its group", async (t) => {
  const { node, working } = await startHanging(t, [
    ({ hang }) => {
      setTimeout(hang.open, 20);
      return new Error("READERR checksum mismatch");
    },
  ]);
  await assert.rejects(working, { code: "READERR" });
  assert.match(node.received("EFEED").at(-1).join(" "), /REJECT 0 1 {2}RELEASE LEAVE$/);
});

test("a worker leaves its group even if its settlement is refused", async (t) => {
  const EFEED = (words) => (words.includes("ACK") ? new Error("INVALIDARG refused") : undefined);
  const { store, node } = await setUp(t, { EFEED });
  await assert.rejects(store.work("group", String), /refused/);
  assert.deepEqual(node.received("EFEED").at(-1).slice(4), ["LEAVE"]);
});

test("default names are unique, and invalid options are refused", async (t) => {
  const { store, node } = await setUp(t);
  await assert.rejects(store.work("group", String, { concurrency: 0 }), RangeError);
  await assert.rejects(store.work("group", String, { timeoutMs: Infinity }), RangeError);
  await Promise.all([store.work("group", String), store.work("group", String), store.close()]);
  assert.equal(new Set(node.received("EFEED").map(([, , , name]) => name)).size, 2);
});
