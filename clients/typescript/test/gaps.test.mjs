// Consumers at expired and erased events. Most tests need a server at STORE_URL.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { describe, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { Store } from "sierradb";
import { postgres, sqlite } from "./databases.mjs";
import { inTurn, row, setUp as setUpNode } from "./fake-node.mjs";
import { optionsOf, send, setUp, shorten, trim, url } from "./read-model.mjs";

const ADDED = { name: "Added" };

/** Returns the option that the `ExpiredError` of a call advises. */
async function adviceOf(call, cause = /./) {
  const error = await call.then(assert.fail, (error) => error);
  assert.equal(error.name, "ExpiredError", error.message);
  assert.match(error.message, cause);
  const [, time] = /pass allowExpired: new Date\("(.+?)"\)/.exec(error.message);
  await sleep(2); // a later gap needs a later millisecond
  return { allowExpired: new Date(time) };
}

for (const driver of [sqlite, postgres]) {
  describe(`a read model in ${driver.name}`, optionsOf(driver), () => {
    test("needs its erased events, unless it handles deletions or allows gaps", async (t) => {
      const { store, stream, filter, book, project, reset, assertAmounts } = await setUp(t, driver);
      const erased = {
        name: "ExpiredError",
        message: /event Booked, version 0 of .* was erased .*onDeletion/,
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

    test("accepts one gap, and no later one", async (t) => {
      const { stream, book, project, reset, assertAmounts } = await setUp(t, driver);
      async function addDeleted(amount) {
        await book(amount, `${stream}-${amount}`);
        await send("ETRIM", `${stream}-${amount}`, "ALL");
        await sleep(2);
      }
      await addDeleted(3);
      const first = await adviceOf(project(), /-3'/);
      await project(first);
      await assertAmounts(1, 2);

      await reset(await adviceOf(reset({}, assert.fail), /Nothing was cleared/));
      await book(4, `${stream}-4`);
      await send("EERASE", `${stream}-4`, "-", "+");
      await project(await adviceOf(project(first), /-4'/));
      await assertAmounts(1, 2);
    });

    test("receives the events of a trim that follows its reset", async (t) => {
      const { stream, filter, project, reset, assertAmounts } = await setUp(t, driver);
      await project();
      await reset();
      await trim(stream);
      await project({ filter: { ...filter, filterVersion: 1 } });
      await assertAmounts(1, 2);
    });
  });
}

describe("with a server", { skip: !url && "STORE_URL is not set" }, () => {
  async function connect(t) {
    const store = await Store.connect(url);
    t.after(() => store.close());
    const prefix = `{${randomUUID()}}-`;

    /** Returns the streams of the events after a token, without their prefix, and the next token. */
    async function follow(token) {
      const streams = [];
      for await (const page of store.follow(token, { prefixes: [prefix] })) {
        streams.push(...page.events.map(({ stream }) => stream.slice(prefix.length)));
        if (page.caughtUp) return [streams, page.token];
      }
    }

    async function addTrimmed(stream) {
      await store.append(stream, [ADDED]);
      await trim(stream);
    }
    return { store, prefix, follow, addTrimmed };
  }

  test("a new filter version keeps the start of an unfinished rebuild", async (t) => {
    const { stream, filter, db, project, storedToken } = await setUp(t, sqlite);
    await project();
    db.exec("UPDATE sierradb_read_models SET token = token || '@17' WHERE name = 'model'");
    await send("EAPPEND", stream, "Booked", "PAYLOAD", "3");
    const next = { filter: { ...filter, filterVersion: 1 }, handler: assert.fail };
    await assert.rejects(project(next), { name: "ProjectionError" });
    assert.match(await storedToken(), /^[\w-]+\.1@17$/);
  });

  test("follow starts at what exists, and receives the events of later trims", async (t) => {
    const { store, prefix, follow, addTrimmed } = await connect(t);
    await store.append(`${prefix}erased`, [ADDED]);
    await store.erase(`${prefix}erased`);
    await addTrimmed(`${prefix}earlier`);
    const [streams, token] = await follow("");
    assert.deepEqual(streams, ["erased"]);
    await addTrimmed(`${prefix}later`);
    assert.deepEqual((await follow(token))[0], ["later"]);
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

  test("follow and work advise the server's time, and send it", async (t) => {
    const time = "2027-01-09T18:29:56.123Z";
    const advice = "; to accept this gap, pass ALLOWEXPIRED";
    const gap = new Error(`EXPIRED events of stream 'a${advice} 1' have expired${advice} ${time}`);
    const EFEED = (words) => (words.includes("COMPLETE") ? gap : undefined);
    const { store, node } = await setUpNode(t, { EFEED });
    for (const consume of [
      (options) => store.follow("", options).next(),
      (options) => store.work("group", assert.fail, options),
    ]) {
      node.roundTrips.length = 0;
      await adviceOf(consume(await adviceOf(consume(), / 1' have expired\. /)));
      assert.match(node.received("EFEED").join(" "), new RegExp(`COMPLETE,ALLOWEXPIRED,${time}`));
      await assert.rejects(consume({ allowExpired: new Date(NaN) }), /a valid Date/);
      await assert.rejects(consume({ allowExpired: time }), /a valid Date/);
    }
  });

  test("a 0.11.0 node serves a consumer until it needs a check that the node lacks", async (t) => {
    const idle = { events: [], token: "idle", caught_up: 1 };
    let reply = idle;
    function EFEED(words) {
      const newer = words.find((word) => /^(SINCE|HISTORY|DRYRUN|ALLOWEXPIRED)$/.test(word));
      if (newer) return new Error(`INVALIDARG expected AFTER or NAME, but got '${newer}'`);
      return words.includes("COMPLETE") ? reply : idle;
    }
    const { store } = await setUpNode(t, { EFEED });
    const options = { handler() {}, filter, tables, untilCaughtUp: true };
    const project = (more) => store.project("model", openDatabase(t), { ...options, ...more });
    const upgrade = { name: "ExpiredError", message: /needs SierraDB 0.12.0 on every node/ };
    const allowExpired = new Date();
    await project();
    await assert.rejects(project({ allowExpired }), upgrade);
    await assert.rejects(store.work("group", assert.fail, { allowExpired }), upgrade);
    await assert.rejects(
      store.reset("a", openDatabase(t), assert.fail, { filter, tables }),
      upgrade,
    );

    const erased = (stream, name) => [...row(0).with(1, "$erased").slice(0, 8), stream, name];
    reply = { ...idle, events: [erased("a", "Other"), erased("a~", filter.names[0])] };
    await project();
    reply = { ...idle, events: [erased("a", filter.names[0])] };
    await assert.rejects(project(), upgrade);
    await project({ onDeletion() {} });
    assert.equal((await store.follow().next()).value.events.length, 1);

    reply = new Error("EXPIRED events have expired; to skip them, poll without COMPLETE");
    await assert.rejects(store.follow().next(), upgrade);
    await project({ allowExpired: true });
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
