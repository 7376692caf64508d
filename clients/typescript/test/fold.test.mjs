// Most tests need a server at STORE_URL.
import assert from "node:assert/strict";
import { createHash, randomUUID } from "node:crypto";
import { afterEach, beforeEach, describe, mock, test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { createClient } from "redis";
import { MemoryStore, RetryTimeoutError, SierraError, Store, TrimmedError } from "sierradb";
import { Connection } from "../dist/connection.js";
import { field } from "../dist/protocol.js";
import { row, setUp } from "./fake-node.mjs";

const urls = process.env.STORE_URL?.split(",");
const snapshots = { name: "list", every: 3 };
const count = (total) => total + 1;

let calls = 0;

function collect(state, { name, version, data }) {
  calls++;
  state.push(`${version} ${name} ${data}`);
  return state;
}

/** Returns a seeded generator of the integers below a bound. */
function randomOf(seed) {
  return (bound) => {
    seed = (seed * 48271) % 2147483647;
    return seed % bound;
  };
}

test("fold rejects bad arguments and an evolve that returns no state", async (t) => {
  const { node, store } = await setUp(t, {});
  node.rows = [row(0)];
  for (const [evolve, options, message] of [
    [undefined, {}, /evolve must be a function/],
    [async () => 1, {}, /evolve must be synchronous$/],
    [() => Promise.reject(new Error()), {}, /has returned a promise/],
    [() => {}, {}, /undefined for Added, version 0 of a/],
    [count, { every: 3 }, /only these keys: snapshots, allowTrimmed/],
    [count, { allowTrimmed: "no" }, /allowTrimmed must be true or false/],
    [count, { snapshots: true }, /snapshots must be an object/],
    [count, { snapshots: null }, /snapshots must be an object/],
    [count, { snapshots: { every: 3 } }, /snapshots need a name/],
    [
      count,
      { snapshots: { name: "count", every: 0 } },
      /snapshots.every must be a positive integer/,
    ],
    [
      count,
      { snapshots: { name: "count", version: "2" } },
      /snapshots.version must be a whole number/,
    ],
  ]) {
    await assert.rejects(store.fold("a", 0, evolve, options), message);
    await assert.rejects(
      store.decide((tx) => tx.fold("a", 0, evolve, options)),
      message,
    );
  }
  assert.equal(await store.fold("a", undefined, () => undefined), undefined);
  await assert.rejects(
    store.decide((tx) => void tx.fold("a", 0, count)),
    /has not awaited/,
  );
});

test("each fold starts from a new state", async () => {
  const store = new MemoryStore();
  for (const stream of ["ada", "bob"])
    await store.append(stream, [{ name: "Added", data: stream }]);
  for (const stream of ["ada", "bob"]) {
    assert.deepEqual(await store.fold(stream, () => [], collect), [`0 Added ${stream}`]);
  }
  for (const [initial, message] of [
    [[], /needs a function that returns a new initial state/],
    [Object.freeze({ items: [] }), /needs a function that returns a new initial state/],
    [async () => [], /must be synchronous/],
  ]) {
    await assert.rejects(store.fold("empty", initial, collect), message);
    await assert.rejects(
      store.decide((tx) => tx.fold("empty", initial, collect)),
      message,
    );
  }
});

test("only a fold with snapshots converts its state, whatever the stream's length", async () => {
  const store = new MemoryStore();
  const state = Object.freeze({ items: Object.freeze([]) });
  const fold = (options) =>
    store.fold(
      "a",
      () => state,
      () => state,
      options,
    );
  for (let length = 0; length < 5; length++) {
    const converted = await fold({ snapshots });
    assert.deepEqual([converted, Object.isFrozen(converted.items)], [state, false]);
    assert.equal(await fold(), state);
    await store.append("a", [{ name: "Added" }]);
  }
});

test("snapshots reject private fields", async () => {
  class Wallet {
    #cents = 0;
    owner = "ada";

    get cents() {
      return this.#cents;
    }
  }
  const store = new MemoryStore();
  await store.append("a", [{ name: "Added" }]);
  const evolve = () => ({ wallet: new Wallet() });
  const message = /private fields of Wallet.*omit the option snapshots/;
  await assert.rejects(
    store.fold("empty", () => new Wallet(), evolve, { snapshots }),
    message,
  );
  await assert.rejects(store.fold("a", null, evolve, { snapshots }), message);
  assert.equal((await store.fold("a", null, evolve)).wallet.cents, 0);
});

test("a stream that has lost an event is incomplete", async (t) => {
  const { node, store } = await setUp(t, {});
  node.rows = [row(0), row(2)];
  await assert.rejects(store.fold("a", 0, count), TrimmedError);
  assert.equal(await store.fold("a", 0, count, { allowTrimmed: true }), 2);
});

describe("with a server", { skip: !urls && "STORE_URL is not set" }, () => {
  let store, redis, stream, warnings;
  const send = (...command) => redis.sendCommand(command);
  const fill = (length) =>
    store.append(
      stream,
      Array.from({ length }, (_, data) => ({ name: "Added", data })),
    );
  const fold = (options) => store.fold(stream, () => [], collect, { snapshots, ...options });
  const replay = async () => (await store.read(stream)).reduce(collect, []);
  const keyOption = async () => [
    "PARTITION_KEY",
    (await send("ESCAN", stream, "0", "0", "CONSISTENT")).partition_key,
  ];
  const stored = async () =>
    (await send("ESCAN", `${stream}~`, "-", "+", ...(await keyOption()))).events;
  const storedNames = async () => (await stored()).map((event) => event.event_name);
  const addSnapshot = async (payload, metadata) =>
    send(
      "EAPPEND",
      `${stream}~`,
      "Snapshot",
      "PAYLOAD",
      payload,
      "METADATA",
      metadata,
      ...(await keyOption()),
    );
  const isStoring = ([name, id]) => name === "EAPPEND" && id.endsWith("~");
  const isLookup = ([name, id]) => name === "ESCAN" && id.endsWith("~");
  const isSecondPage = ([name, , start]) => name === "ESCAN" && start === "1000";

  /** Checks a fold against a replay, and returns the number of events that the fold has applied. */
  async function applied(options) {
    const expected = await replay();
    calls = 0;
    assert.deepEqual(await fold(options), expected);
    return calls;
  }

  /** Replaces the first matching request by `action`, which can send the request itself. */
  function intercept(matches, action) {
    const { send } = Connection.prototype;
    const replacement = mock.method(Connection.prototype, "send", function (commands, caller) {
      const proceed = () => send.call(this, commands, caller);
      if (!matches(commands[0])) return proceed();
      replacement.mock.restore();
      return action(proceed);
    });
  }
  const before = (matches, action) => intercept(matches, (proceed) => action().then(proceed));

  beforeEach(async () => {
    store = await Store.connect(urls);
    redis = await createClient({ url: urls[0], RESP: 3 }).connect();
    stream = `größe-${randomUUID()}`;
    warnings = mock.method(console, "warn", () => {}).mock;
  });
  afterEach(async () => {
    await Promise.all([store.close(), redis.close()]);
    await nextTurn(); // an interrupted snapshot warns
    mock.restoreAll();
  });

  test("a snapshot is stored under the stream's key, and replaces the events before it", async () => {
    await fill(2);
    assert.equal(await applied(), 2);
    assert.deepEqual(await stored(), []);
    await fill(1);
    (await fold()).push("a change by the caller");
    assert.equal(await applied(), 0);
    const [{ metadata }] = await stored();
    const { id } = (await store.read(stream))[2];
    assert.deepEqual(JSON.parse(metadata), {
      fold: "typescript/list",
      fold_version: 1,
      fold_initial: createHash("sha256").update("[]").digest("hex"),
      allow_erased: false,
      last_version: 2,
      last_event_id: id,
    });
    await fill(2);
    assert.equal(await applied(), 2);
    await fill(1);
    await Promise.all([fold(), fold(), fold()]);
    assert.deepEqual(await storedNames(), ["Snapshot", "Snapshot"]);
    assert.equal(warnings.callCount(), 0);
  });

  test("folds with another name, initial state or version share no snapshot", async () => {
    await fill(3);
    const add = (step, initial) =>
      store.fold(stream, initial, (total) => total + step, {
        snapshots: { name: `add-${step}`, every: 3 },
      });
    for (let round = 0; round < 2; round++) {
      assert.deepEqual([await add(1, 0), await add(2, 0)], [3, 6]);
      assert.deepEqual([await add(1, 1), await add(1, "1")], [4, "1111"]);
      for (const initial of [Infinity, -Infinity, undefined]) {
        const first = (state) => (typeof state === "string" ? state : String(state));
        assert.equal(await store.fold(stream, initial, first, { snapshots }), String(initial));
      }
    }
    assert.equal((await stored()).length, 7);
    assert.equal(await applied(), 3);
    assert.equal(await applied({ snapshots: { ...snapshots, version: 2 } }), 3);
    assert.equal(await applied(), 0);
  });

  test("the lookup skips unusable snapshots, and ends after 16", async () => {
    await fill(3);
    await fold();
    const [{ metadata }] = await stored();
    const changed = (changes) => JSON.stringify({ ...JSON.parse(metadata), ...changes });
    await addSnapshot("{", metadata);
    await addSnapshot("", metadata);
    await addSnapshot("[]", '{"stream_version":2}');
    await addSnapshot("[]", "null");
    for (const last_version of [3, -1, 1.5, "2"])
      await addSnapshot("[]", changed({ last_version }));
    await addSnapshot("[]", changed({ fold: "typescript-0123456789abcdef" }));
    await addSnapshot("[]", changed({ allow_erased: undefined })); // may hide erased events
    for (let i = 0; i < 5; i++) await addSnapshot("[]", "no JSON");
    assert.equal(await applied(), 0);
    await addSnapshot("[]", "");
    assert.equal(await applied(), 3);
    await addSnapshot("[]", changed({ last_event_id: randomUUID() }));
    assert.equal(await applied(), 3);
    assert.equal(await applied(), 0);
  });

  test("a state that does not read back equal causes one warning and no snapshot", async () => {
    await fill(3);
    const shared = [];
    const cyclic = {};
    cyclic.self = cyclic;
    for (const state of [
      new (class Account {})(),
      new Map(),
      { at: new Date(0) },
      { cents: 1n },
      { cents: 2 ** 60 },
      { zero: -0 },
      { owner: undefined },
      { a: shared, b: shared },
      cyclic,
      Object.create(null),
      Object.defineProperty({}, "hidden", { value: 1 }),
      Object.defineProperty({}, "computed", { get: () => 1, enumerable: true }),
      Buffer.from("1"),
    ]) {
      assert.equal(await store.fold(stream, null, () => state, { snapshots }), state);
    }
    assert.deepEqual(await stored(), []);
    assert.equal(warnings.callCount(), 1);
  });

  test("a stream id that is too long for snapshots, or a huge state, only causes a warning", async () => {
    await fill(3);
    const huge = "x".repeat(2 ** 25);
    assert.equal(await store.fold(stream, "", () => huge, { snapshots }), huge);
    stream = randomUUID().padEnd(255, "x");
    await fill(3);
    assert.deepEqual([await applied(), await applied()], [3, 3]);
    assert.equal(warnings.callCount(), 2);
  });

  test("a failed snapshot fails no decision", async () => {
    await fill(3);
    for (const code of ["NOPERM", "DBOPFAILED", "NOPERM"]) {
      for (const matches of [isLookup, isStoring]) {
        intercept(matches, () => Promise.reject(new SierraError(`${code} rejected`)));
        await store.decide(async (tx) => {
          tx.append(stream, {
            name: "Added",
            data: await tx.fold(stream, 0, count, { snapshots }),
          });
        });
      }
    }
    assert.equal((await store.read(stream)).at(-1).data, 8);
    assert.equal(warnings.callCount(), 4);
  });

  test("a snapshot that gets no reply delays a decision only briefly", async (t) => {
    await fill(3);
    t.mock.timers.enable({ apis: ["setTimeout"] });
    for (const matches of [isLookup, isStoring]) {
      intercept(matches, () => new Promise(() => setImmediate(() => t.mock.timers.tick(2000))));
      await store.decide(async (tx) => {
        tx.append(stream, { name: "Added", data: await tx.fold(stream, 0, count, { snapshots }) });
      });
    }
    t.mock.timers.reset();
    assert.equal((await store.read(stream)).at(-1).data, 4);
    assert.equal(warnings.callCount(), 2);
  });

  test("a refusal after a fold counts only if the fold's stream is unchanged", async () => {
    await fill(3);
    const total = await store.decide(async (tx) => {
      const total = await tx.fold(stream, 0, count, { snapshots });
      if (total === 3) await fill(1);
      assert.equal((await tx.read(stream)).length, total);
      return total;
    });
    assert.equal(total, 4);
  });

  test("a signal ends a fold that waits for a snapshot", async () => {
    await fill(3);
    const abortAt = (matches) => {
      const controller = new AbortController();
      intercept(matches, () => new Promise(() => controller.abort()));
      return fold({ signal: controller.signal });
    };
    await assert.rejects(abortAt(isLookup), RetryTimeoutError);
    assert.deepEqual(await abortAt(isStoring), await replay());
    assert.equal(warnings.callCount(), 0);
  });

  test("a decision runs again after an append or a deletion, and reports its position", async () => {
    await fill(3);
    const interruptions = [() => fill(1), () => send("ETRIM", stream, "ALL")];
    const totals = [];
    await store.decide(async (tx) => {
      totals.push(await tx.fold(stream, 0, count, { snapshots }));
      await interruptions.shift()?.();
      await tx.read(stream);
      tx.append(stream, { name: "Added" });
    });
    assert.deepEqual(totals, [3, 4, 0]);
    await fill(2);
    await fold();
    const { partition, sequence } = (await store.read(stream)).at(-1);
    const outcome = await store.execute((tx) => tx.fold(stream, () => [], collect, { snapshots }));
    assert.deepEqual(outcome.readPositions, { [partition]: sequence });
  });

  test("a fold ends at the version of its first page", async () => {
    await fill(1002);
    before(isSecondPage, () => fill(1));
    assert.equal(await store.fold(stream, 0, count), 1002);
  });

  test("a trim or a deletion that overtakes a fold leaves no hole in the state", async () => {
    const options = { allowTrimmed: true };
    await fill(1002);
    before(isSecondPage, () => send("ETRIM", stream, "KEEP", "1"));
    await assert.rejects(store.fold(stream, 0, count, options), TrimmedError);

    for (const decision of [
      (tx) => tx.fold(stream, 0, count),
      (tx) => tx.fold(stream, 0, count).catch(() => "caught"),
    ]) {
      stream = randomUUID();
      await fill(1002);
      before(isSecondPage, () => send("ETRIM", stream, "ALL").then(() => fill(1)));
      assert.equal(await store.decide(decision), 1);
    }
  });

  test("a trim or a deletion during the lookup discards the snapshot", async () => {
    const afterLookup = (...trim) =>
      intercept(isLookup, (proceed) => proceed().finally(() => send("ETRIM", stream, ...trim)));
    await fill(3);
    await fold();
    afterLookup("ALL");
    assert.deepEqual(await fold(), []);
    await fill(3);
    await fold();
    afterLookup("KEEP", "2");
    await assert.rejects(fold(), TrimmedError);
  });

  test("a trim past the version of the lookup leaves the remaining events", async () => {
    await fill(3);
    before(isLookup, () => fill(1).then(() => send("ETRIM", stream, "KEEP", "1")));
    assert.equal(await store.fold(stream, 0, count, { snapshots, allowTrimmed: true }), 1);
  });

  test("a snapshot that is stored after an erasure or a deletion is erased", async () => {
    const loseReply = async (proceed) => {
      await proceed();
      intercept(isStoring, () => Promise.reject(new SierraError("NOPERM rejected")));
      throw new SierraError("UNKNOWN the reply is lost");
    };
    for (const [remove, finish] of [
      [() => store.erase(stream), (proceed) => proceed()],
      [() => send("ETRIM", stream, "ALL"), (proceed) => proceed()],
      [() => store.erase(stream), loseReply],
    ]) {
      stream = randomUUID();
      await fill(3);
      intercept(isStoring, (proceed) =>
        remove()
          .then(() => fill(1))
          .then(() => finish(proceed)),
      );
      await fold();
      assert.deepEqual(await storedNames(), ["$erased"]);
    }
  });

  test("an erasure during a fold prevents the snapshot, which a user may be unable to erase", async () => {
    await fill(1002);
    intercept(isSecondPage, (proceed) => proceed().finally(() => store.erase(stream)));
    await fold({ allowErased: true });
    assert.deepEqual(await stored(), []);
  });

  test("no snapshot is stored if a restore has replaced the last event", async () => {
    await fill(3);
    intercept(
      ([name, id, start]) => name === "ESCAN" && id === stream && start === "+",
      async (proceed) => {
        const [page] = await proceed();
        field(page, "events")[0][4] = randomUUID();
        return [page];
      },
    );
    assert.equal(await applied(), 3);
    assert.deepEqual(await stored(), []);
  });

  test("no snapshot is built from pages on both sides of an erasure", async () => {
    await fill(1002);
    before(isSecondPage, () => store.erase(stream).then(() => fill(1)));
    await fold({ allowErased: true });
    assert.deepEqual(await stored(), []);
  });

  test("the next fold ignores and erases a snapshot that has survived an erasure", async () => {
    await fill(3);
    await fold({ allowErased: true });
    const [{ payload, metadata }] = await stored();
    await store.erase(stream);
    await addSnapshot(payload, metadata);
    assert.equal(await applied({ allowErased: true }), 3);
    assert.deepEqual(await storedNames(), ["$erased", "$erased"]);
  });

  test("a fold equals a replay through appends, erasures, trims, deletions and versions", async () => {
    let shortened = 0;
    for (const seed of [1, 2, 3, 4]) {
      const random = randomOf(seed * 7919);
      stream = seed % 2 ? randomUUID() : `客户:{${randomUUID()}}`;
      let version = 1;
      for (let step = 0; step < 50; step++) {
        const action = random(16);
        if (action < 10) await fill(1 + random(4));
        else if (action < 12) await store.erase(stream);
        else if (action < 13) await send("ETRIM", stream, "KEEP", `${random(6)}`);
        else if (action < 15) await send("ETRIM", stream, "ALL");
        else version = 1 + random(3);

        const allowTrimmed = random(2) === 0;
        const allowed = { allowTrimmed, allowErased: step % 4 > 0 };
        const options = { snapshots: { name: "list", every: 1 + random(4), version }, ...allowed };
        const expected = await store
          .decide(async (tx) => (await tx.read(stream, allowed)).reduce(collect, []))
          .catch((error) => error.name);
        calls = 0;
        const folding = random(2)
          ? fold(options)
          : store.decide((tx) => tx.fold(stream, () => [], collect, options));
        const actual = await folding.catch((error) => error.name);
        assert.deepEqual(actual, expected, `seed ${seed}, step ${step}`);
        if (Array.isArray(actual) && calls < actual.length) shortened++;
      }
    }
    assert(shortened > 20, `only ${shortened} folds have used a snapshot`);
    assert.equal(warnings.callCount(), 0);
  });
});
