import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { inTurn, page, row, setUp } from "./fake-node.mjs";

const ADDED = { name: "Added" };

describe("round trips", () => {
  test("an append takes one", async (t) => {
    const { store, node } = await setUp(t);
    await store.append("a", [ADDED]);
    await store.append("a", [ADDED, ADDED], { expected: -1n });
    assert.equal(node.roundTrips.length, 2);
  });

  for (const length of [1, 12]) {
    test(`a decision on ${length} streams takes two`, async (t) => {
      const { store, node } = await setUp(t);
      node.rows = [row(0)];
      await store.decide(async (tx) => {
        await Promise.all(Array.from({ length }, (_, i) => tx.read(`a${i}`)));
        tx.append("a0", ADDED);
      });
      assert.equal(node.roundTrips.length, 2);
    });
  }

  test("a user without MULTI sends no write", async (t) => {
    const { store, node } = await setUp(t, { MULTI: () => new Error("NOPERM denied") });
    await assert.rejects(store.append("a", [ADDED, ADDED]), { code: "NOPERM" });
    assert.deepEqual(node.received("EAPPEND"), []);
  });
});

test("after a conflict, a decision fetches only new events, and sees none of its changes", async (t) => {
  const { store, node } = await setUp(t, {
    EMAPPEND: inTurn(new Error("WRONGVER changed")),
  });
  node.rows = [row(0), row(1)];
  const seen = [];
  await store.decide(async (tx) => {
    const events = await tx.read("a");
    seen.push(JSON.stringify(events.map((event) => event.data)));
    events[0].data.isChanged = true;
    events[0].payload.fill(0);
    node.rows = [row(0), row(1), row(2)];
    tx.append("a", ADDED);
  });
  assert.deepEqual(seen, ["[{},{}]", "[{},{},{}]"]);
  assert.deepEqual(
    node.received("ESCAN").map(([, , start]) => start),
    ["0", "1"],
  );
});

test("after a conflict, known events are parsed before the read", async (t) => {
  const parse = t.mock.fn(JSON.parse);
  const parsedBeforeScan = [];
  const script = {
    EMAPPEND: inTurn(new Error("WRONGVER changed")),
    ESCAN: () => void parsedBeforeScan.push(parse.mock.callCount()),
  };
  const { store, node } = await setUp(t, script, { parse });
  node.rows = [row(0), row(1), row(2)];
  await store.decide(async (tx) => {
    const [first] = await tx.read("a");
    tx.append("a", { ...ADDED, data: first.data });
  });
  assert.deepEqual(parsedBeforeScan, [0, 4]);
  assert.equal(parse.mock.callCount(), 4);
});

test("a deleted stream is complete, but a trimmed stream is not", async (t) => {
  const { store, node } = await setUp(t, {
    ESCAN: inTurn(page([row(2)], { begins: 2, first_version: 2 })),
  });
  const count = () => store.decide(async (tx) => (await tx.read("a")).length);
  node.rows = [row(2)];
  assert.equal(await count(), 1); // deleted, by the scripted reply
  await assert.rejects(count(), { code: "TRIMMED" });
});

test("a read waits for a missing last event, and ends at its first version", async (t) => {
  const { store, node } = await setUp(t, {
    ESCAN: inTurn(page([row(0)], { last_version: 1 }), page([], { last_version: 1 })),
  });
  node.rows = [row(0), row(1), row(2)];
  assert.deepEqual(
    (await store.read("a")).map((event) => event.version),
    [0n, 1n],
  );
});

test("a refusal that rests on reads of different instants is decided again", async (t) => {
  const { store, node } = await setUp(t);
  const count = await store.decide(async (tx) => {
    const first = await tx.read("a");
    node.rows = [row(0)];
    assert.equal((await tx.read("b")).length, first.length);
    return first.length;
  });
  assert.equal(count, 1);
});

test("a finished transaction rejects all use", async (t) => {
  const { store } = await setUp(t);
  let tx, unawaited;
  const decision = (transaction) => {
    tx = transaction;
    unawaited = tx.read("a");
  };
  await assert.rejects(store.decide(decision), /not awaited/);
  assert.throws(() => tx.cancelDeadline("a"), /finished/);
  assert.throws(() => tx.append("a", ADDED), /finished/);
  assert.throws(() => tx.setDeadline("a", 1, ADDED), /finished/);
  await assert.rejects(tx.read("a"), /finished/);
  await assert.rejects(unawaited, /finished/);
});

test("a decision that does not await a read fails, and stores no receipt", async (t) => {
  const { store, node } = await setUp(t);
  const exists = async (tx) => (await tx.read("a")).length > 0;
  for (const decision of [
    (tx) => Boolean(tx.read("a")),
    (tx) => assert(!tx.read("a"), "the order exists"),
    async (tx) => [tx.read("a").length > 0, await tx.read("b")],
    async (tx) => Boolean(exists(tx).catch(() => {})),
  ]) {
    await assert.rejects(
      store.execute(decision, { key: "request", fingerprint: "" }),
      /not awaited its read of a/,
    );
  }
  assert.deepEqual(node.received("EAPPEND"), []);

  const refuses = (tx) => Promise.all([exists(tx), Promise.reject(new Error("refused"))]);
  await assert.rejects(store.decide(refuses), /refused/);
});

test("an unusable argument fails where it is passed", async (t) => {
  const { store } = await setUp(t);
  await store.decide((tx) => {
    for (const due of [undefined, null, NaN, "", "30s", {}, Infinity, new Date(NaN)]) {
      assert.throws(() => tx.setDeadline("a", due, ADDED));
    }
    for (const stream of [undefined, {}, Promise.resolve("a")]) {
      assert.throws(() => tx.append(stream, ADDED), /stream id/);
    }
    tx.setDeadline(17, "500", ADDED);
  });
  await assert.rejects(
    store.decide(function* () {}),
    /generator/,
  );
});

test("a misplaced key or fingerprint is refused", async (t) => {
  const { store } = await setUp(t);
  await assert.rejects(store.decide(String, { key: "request" }), /use execute/);
  await assert.rejects(store.execute(String, { fingerprint: "body" }), /needs a key/);
});

describe("values", () => {
  class Money {
    #cents;

    constructor(cents) {
      this.#cents = cents;
    }

    get cents() {
      return this.#cents;
    }
  }

  test("an object without fields is stored", async (t) => {
    const { store, node } = await setUp(t);
    await store.append("a", [{ ...ADDED, data: [new (class {})(), Object.create(null)] }]);
    assert.equal(node.received("EAPPEND")[0].at(-1), "[{},{}]");
  });

  test("a value that JSON would lose is refused", async (t) => {
    const { store, node } = await setUp(t);
    for (const value of [
      NaN,
      -Infinity,
      new Money(77),
      new (class extends Money {})(77),
      new Map(),
      new Set(),
      new URLSearchParams("a=1"),
      new Error("lost"),
      new Date(NaN),
      [undefined],
      Symbol(),
      Promise.resolve(),
    ]) {
      await assert.rejects(
        store.append("a", [{ ...ADDED, data: { value } }]),
        /JSON cannot represent/,
      );
    }
    assert.deepEqual(node.roundTrips, []);
  });

  test("events can be copied and serialized, whatever they contain", async (t) => {
    const { store, node } = await setUp(t);
    node.rows = [row(0, { payload: '{"客户":9223372036854775807}', metadata: "raw" })];
    const [event] = await store.read("a");
    assert.deepEqual({ ...event }.data, { 客户: 2n ** 63n - 1n });
    assert.deepEqual(JSON.parse(JSON.stringify(event)), {
      id: "id-0",
      stream: "a",
      version: 0,
      name: "Added",
      data: { 客户: "9223372036854775807" },
      metadata: btoa("raw"),
      time: "1970-01-01T00:00:00.000Z",
      partition: 0,
      sequence: 0,
    });
  });

  test("large numbers and nested events are stored exactly, also through a proxy", async (t) => {
    const { store, node } = await setUp(t);
    node.rows = [row(0, { payload: "9223372036854775807" })];
    const [event] = await store.read("a");
    await store.append("a", [
      { ...ADDED, data: [2 ** 60, Uint8Array.of(7), new Proxy(event, {})] },
    ]);
    assert.match(
      node.received("EAPPEND")[0].at(-1),
      /^\[1152921504606846976,{"0":7},.*"data":9223372036854775807}]$/,
    );
  });

  test("the application's parser reads data and metadata", async (t) => {
    const { store, node } = await setUp(t, {}, { parse: BigInt });
    node.rows = [row(0, { payload: "5", metadata: "6" })];
    const [{ data, meta }] = await store.read("a");
    assert.deepEqual([data, meta], [5n, 6n]);
  });
});
