// Waiting for a read model. Needs a server at STORE_URL.
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { DivergedError, ReadModelTimeoutError, Store } from "sierradb";
import { postgres, sqlite } from "./databases.mjs";
import { FakeNode, gate, SILENCE, stopClock } from "./fake-node.mjs";
import { eventually, optionsOf, PATIENTLY, setUp, shorten } from "./read-model.mjs";

const BRIEFLY = { timeoutMs: 50 };

/** Connects to a store that gives one reply to each EFEED. */
async function connectReplying(t, reply) {
  const node = await FakeNode.start(t, { EFEED: () => reply });
  const store = await Store.connect(node.url);
  t.after(() => store.close());
  return { node, store };
}

describe("a wait", optionsOf(sqlite), () => {
  test("after a decision without events covers all that the decision has read", async (t) => {
    const { store, db, stream, book, project } = await setUp(t, sqlite);
    await project();
    const other = `other-${stream.slice(1, -1)}`;
    await book(3, other);
    const outcome = await store.execute(async (tx) => {
      await Promise.all([stream, other, `empty-${stream}`].map((id) => tx.read(id, { last: 1 })));
      return "exists";
    });
    assert.deepEqual(outcome, { result: "exists", versions: {}, repeated: false });
    assert.deepEqual([outcome.partition, outcome.sequence], [undefined, undefined]);
    const entries = Object.entries(outcome.readPositions);
    const sent = {
      readPositions: Object.fromEntries(entries.map(([key, value]) => [key, `${value}`])),
    };
    for (const target of [outcome, sent]) {
      await assert.rejects(store.waitFor("model", db, target, BRIEFLY), ReadModelTimeoutError);
    }
    await project();
    for (const target of [outcome, sent]) await store.waitFor("model", db, target, PATIENTLY);
  });

  test("fails if the checkpoint has diverged, whether or not it has passed the event", async (t) => {
    const { db, outcome, book, project, storedToken } = await setUp(t, sqlite);
    await project();
    const { node, store } = await connectReplying(t, new Error("DIVERGED no such events"));
    await assert.rejects(store.waitFor("model", db, outcome), /DIVERGED.*reset.*new name/);
    await assert.rejects(store.waitFor("model", db, await book(3), BRIEFLY), DivergedError);
    const check = `EFEED AFTER ${await storedToken()} FILTERVERSION 1 COUNT 1 FIELDS 1 stream_version`;
    assert.equal(node.received("EFEED")[0].join(" "), check);
  });

  test("compares only sequences without permission, and asks again after a minute", async (t) => {
    const { db, outcome, project } = await setUp(t, sqlite);
    await project();
    const { node, store } = await connectReplying(t, new Error("NOPERM no permission for EFEED"));
    const advance = stopClock(t);
    await store.waitFor("model", db, outcome);
    await store.waitFor("model", db, outcome);
    assert.equal(node.received("EFEED").length, 1);
    advance(60_001);
    await store.waitFor("model", db, outcome);
    assert.equal(node.received("EFEED").length, 2);
  });

  test("compares only sequences while the store is unavailable", async (t) => {
    const { db, outcome, project } = await setUp(t, sqlite);
    await project();
    shorten(t, { divergenceCheckMs: 50 });
    for (const reply of [new Error("CLUSTERDOWN no quorum"), SILENCE]) {
      const { store } = await connectReplying(t, reply);
      await store.waitFor("model", db, outcome);
    }
  });
});

describe("a shared pool", optionsOf(postgres), () => {
  /** Calls back with the result of each read of a checkpoint, before the client receives it. */
  function onPoll(pool, callback) {
    return pool.on("connect", (client) => {
      const query = client.query.bind(client);
      client.query = async (sql) => {
        const result = await query(sql);
        if (sql.includes("SELECT token")) await callback();
        return result;
      };
    });
  }

  test("serves project while waiting requests hold all other connections", async (t) => {
    const { store, open, outcome, book, project, assertAmounts } = await setUp(t, postgres);
    const pool = open("", { max: 2 });
    await pool.query("CREATE TABLE unused ()");
    const running = [
      project({ untilCaughtUp: false }, pool),
      store.project("second", pool, {
        handler() {},
        filter: { names: [open.schema] },
        tables: ["unused"],
        allowExpired: true,
      }),
    ];
    await store.waitFor("model", pool, outcome, PATIENTLY);
    async function request(amount) {
      const client = await pool.connect();
      await store.waitFor("model", pool, await book(amount), PATIENTLY).finally(client.release);
    }
    const amounts = Array.from({ length: 12 }, (_, i) => i + 3);
    await Promise.all(amounts.map(request));
    await assertAmounts(1, 2, ...amounts);
    await Promise.all([store.close(), ...running]);
    await eventually(() => pool.idleCount === pool.totalCount);
  });

  test("of one connection serves project, waits and queries", async (t) => {
    const { store, open, book, project } = await setUp(t, postgres);
    const pool = open("", { max: 1 });
    const running = project({ untilCaughtUp: false }, pool);
    await store.waitFor("model", pool, await book(3), PATIENTLY);
    assert.equal((await pool.query("SELECT * FROM bookings")).rowCount, 3);
    await Promise.all([store.close(), running]);
  });

  test("of two connections serves a handler's own query after a poll", async (t) => {
    const { store, open, outcome, book, insert, project, assertAmounts } = await setUp(t, postgres);
    const [isPolling, isInHandler] = [gate(), gate()];
    let beforeReply = () => {};
    const pool = open("", { max: 2, connectionTimeoutMillis: 10_000 });
    onPoll(pool, () => beforeReply());
    async function handler(db, event) {
      if (event.data === 3) isInHandler.open();
      (await pool.connect()).release();
      await insert(db, event);
    }
    const running = project({ handler, untilCaughtUp: false }, pool);
    await store.waitFor("model", open(), outcome, PATIENTLY);
    // A waiter's poll occupies the reserved connection, so the page takes the other connection.
    const waiting = store.waitFor("model", pool, outcome, PATIENTLY);
    beforeReply = () => {
      beforeReply = () => {};
      isPolling.open();
      return isInHandler;
    };
    await isPolling;
    const last = await book(3);
    await Promise.race([running, store.waitFor("model", open(), last, PATIENTLY)]);
    await assertAmounts(1, 2, 3);
    await waiting;
    await Promise.all([store.close(), running]);
  });

  test("can end while project has reserved a connection", async (t) => {
    const { store, db, open, outcome, project } = await setUp(t, postgres);
    const pool = new db.constructor(open().options);
    const failed = assert.rejects(project({ untilCaughtUp: false }, pool), /after calling end/);
    await store.waitFor("model", db, outcome, PATIENTLY);
    await Promise.all([pool.end(), failed]);
  });

  test("is polled once for many waiters", async (t) => {
    const { store, open, outcome, project } = await setUp(t, postgres);
    await project();
    const polled = t.mock.fn();
    const pool = onPoll(open(), polled);
    await Promise.all(
      Array.from({ length: 100 }, () => store.waitFor("model", pool, outcome, PATIENTLY)),
    );
    assert.equal(polled.mock.callCount(), 1);
  });

  test("gives a waiter no poll that began before its arrival", async (t) => {
    const { store, db, open, outcome, project } = await setUp(t, postgres);
    await project();
    const [hasRead, mayReply] = [gate(), gate()];
    const pool = onPoll(open(), () => {
      hasRead.open();
      return mayReply;
    });
    const early = store.waitFor("model", pool, outcome, PATIENTLY);
    await hasRead;
    await store.reset("model", db, () => {});
    const late = store.waitFor("model", pool, outcome, { timeoutMs: 200 });
    mayReply.open();
    await Promise.all([early, assert.rejects(late, ReadModelTimeoutError)]);
  });
});
