// Consumers at expired and erased events. Most tests need a server at STORE_URL.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { describe, test } from "node:test";
import { Store } from "sierradb";
import { postgres, sqlite } from "./databases.mjs";
import { inTurn, setUp as setUpNode } from "./fake-node.mjs";
import { optionsOf, send, setUp, shorten, trim, url } from "./read-model.mjs";

const ADDED = { name: "Added" };
const EXPIRED = { name: "ExpiredError", message: /prefixes, or pass allowExpired: true/ };

for (const driver of [sqlite, postgres]) {
  describe(`a read model in ${driver.name}`, optionsOf(driver), () => {
    test("needs its erased events, unless it handles deletions or allows gaps", async (t) => {
      const { store, stream, filter, book, project, reset, assertAmounts } = await setUp(t, driver);
      const erased = {
        name: "ExpiredError",
        message: /erased event Booked, version 0 .*onDeletion/,
      };
      await store.append(`${stream}-unrelated`, [ADDED]);
      await store.erase(`${stream}-unrelated`);
      await book(3, `${stream}-customer`);
      await project();
      await store.erase(`${stream}-customer`);
      await project();
      await assert.rejects(reset({}, assert.fail), erased);
      await assertAmounts(1, 2, 3);

      await reset({ allowExpired: true });
      await assert.rejects(project(), erased);
      await project({ allowExpired: true });
      await assertAmounts(1, 2);

      const handling = { onDeletion() {}, filter: { ...filter, filterVersion: 1 } };
      await project(handling);
      await reset();
      await reset({ filter: handling.filter });
      await project(handling);
      await assertAmounts(1, 2);
    });
  });
}

describe("with a server", { skip: !url && "STORE_URL is not set" }, () => {
  async function connect(t) {
    const store = await Store.connect(url);
    t.after(() => store.close());
    const prefix = `{${randomUUID()}}-`;

    /** Returns the streams of all events, without their prefix. */
    async function follow(options) {
      const streams = [];
      for await (const page of store.follow("", { prefixes: [prefix], ...options })) {
        streams.push(...page.events.map(({ stream }) => stream.slice(prefix.length)));
        if (page.caughtUp) return streams;
      }
    }

    /** Works until the event of the stream `last`, and adds each event's stream to `streams`. */
    function work(streams, options) {
      const stop = new AbortController();
      function handler({ stream }) {
        streams.push(stream.slice(prefix.length));
        if (streams.at(-1) === "last") stop.abort();
      }
      return store.work(prefix, handler, { prefixes: [prefix], signal: stop.signal, ...options });
    }

    async function addExpired(stream) {
      await store.append(stream, [ADDED]);
      await trim(stream);
    }
    return { store, prefix, follow, work, addExpired };
  }

  test("follow fails only at expired events of its streams, unless they are allowed", async (t) => {
    const { store, prefix, follow, addExpired } = await connect(t);
    await store.append(`${prefix}erased`, [ADDED]);
    await store.erase(`${prefix}erased`);
    for (const stream of [`other-${prefix}`, `${prefix}~`]) await addExpired(stream);
    assert.deepEqual(await follow(), ["erased"]);
    await addExpired(`${prefix}lost`);
    await assert.rejects(follow(), EXPIRED);
    assert.deepEqual(await follow({ allowExpired: true }), ["erased"]);
    assert.deepEqual(await follow({ start: "latest" }), []);
  });

  test("follow ignores the events that have expired before its start time", async (t) => {
    const { prefix, follow, addExpired } = await connect(t);
    const time = Date.now() - 3_600_000;
    await send("EAPPEND", `${prefix}old`, "Added", "TIMESTAMP", `${time}`);
    await trim(`${prefix}old`);
    await addExpired(`other-${prefix}`);
    assert.deepEqual(await follow({ start: new Date(time + 1) }), []);
    await assert.rejects(follow({ start: new Date(time) }), EXPIRED);
  });
});

describe("with a scripted node", { skip: sqlite.skip }, () => {
  const filter = { names: ["Added"] };
  const tables = ["orders"];

  function openDatabase(t) {
    const db = sqlite.create(t)();
    db.exec("CREATE TABLE orders (id)");
    return db;
  }

  test("onDeletion without prefixes needs the permission to read the tombstones", async (t) => {
    const noStream = new Error("NOPERM this user may not read the stream $erased");
    const { store } = await setUpNode(t, {
      ESCAN: inTurn(noStream, new Error("NOPERM this user may not run ESCAN"), noStream),
      EFEED: () => ({ events: [], token: "idle", caught_up: 1 }),
    });
    const options = { handler() {}, onDeletion() {}, filter, tables, untilCaughtUp: true };
    const project = (more) => store.project("model", openDatabase(t), { ...options, ...more });
    await assert.rejects(project(), {
      name: "ProjectionError",
      message: /read the stream \$erased/,
    });
    await project();
    await project({ filter: { ...filter, prefixes: ["order-"] } });
  });

  test("reset times out while the feed makes no progress", async (t) => {
    shorten(t, { resetMs: 1000 });
    const { store, node } = await setUpNode(t, {});
    await assert.rejects(store.reset("model", openDatabase(t), assert.fail, { filter, tables }), {
      name: "RetryTimeoutError",
    });
    assert(node.received("EFEED").length < 30);
  });
});
