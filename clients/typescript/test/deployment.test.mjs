// Filter versions and resets. Needs a server at STORE_URL.
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { createClient } from "redis";
import { SupersededError } from "sierradb";
import { postgres, sqlite } from "./databases.mjs";
import { gate } from "./fake-node.mjs";
import { eventually, optionsOf, PATIENTLY, setUp, shorten, url } from "./read-model.mjs";

const TABLE = "sierradb_read_models";
const FOREVER = { untilCaughtUp: false };

const versioned = (stream, filterVersion) => ({
  filter: { prefixes: [stream], names: ["Booked"], filterVersion },
});

for (const driver of [sqlite, postgres]) {
  const clear = (db) => driver.run(db, "DELETE FROM bookings");

  describe(`a reset in ${driver.name}`, optionsOf(driver), () => {
    test("makes running instances rebuild, and keeps the version", async (t) => {
      const { store, db, open, stream, outcome, project, assertAmounts, storedToken } = await setUp(
        t,
        driver,
      );
      await project(versioned(stream, 2));
      await store.reset("model", db, clear);
      assert.match(await storedToken(), /^\.2@\d+$/);
      await assert.rejects(project(versioned(stream, 1)), SupersededError);
      await assertAmounts();

      const options = { ...versioned(stream, 2), ...FOREVER };
      const running = [db, open()].map((handle) => project(options, handle));
      await store.waitFor("model", db, outcome, PATIENTLY);
      await driver.run(db, "UPDATE bookings SET amount = 0");
      await store.reset("model", open(), clear);
      await store.waitFor("model", db, outcome, PATIENTLY);
      await assertAmounts(1, 2);
      await Promise.all([store.close(), ...running]);
    });

    test("changes nothing if clear fails, and needs a checkpoint", async (t) => {
      const { store, db, project, assertAmounts, storedToken } = await setUp(t, driver);
      await assert.rejects(store.reset("model", db, assert.fail), /nothing was reset/);
      await project();
      await assert.rejects(store.reset("other", db, assert.fail), /nothing was reset/);
      await assert.rejects(store.reset("model", db), /clear must be a function/);
      const token = await storedToken();
      const failing = (db) => driver.run(db, "DELETE FROM bookings; DELETE FROM absent");
      await assert.rejects(store.reset("model", db, failing), /absent/);
      assert.equal(await storedToken(), token);
      await assertAmounts(1, 2);
    });

    test("repairs a changed filter and an incomplete page", async (t) => {
      const { store, db, stream, project, assertAmounts } = await setUp(t, driver);
      const filter = { prefixes: [stream], names: ["Booked", "Refunded"] };
      await project();
      await assert.rejects(project({ filter }), /another filter.*reset/);
      await store.reset("model", db, clear);
      await project({ filter });
      await project(versioned(stream, 1));
      await driver.run(db, `UPDATE ${TABLE} SET token = 'incomplete.1' WHERE name = 'model'`);
      await assert.rejects(project(), SupersededError);
      await assert.rejects(project(versioned(stream, 1)), /incomplete.*reset/);
      await store.reset("model", db, clear);
      await project(versioned(stream, 1));
      await assertAmounts(1, 2);
    });
  });

  describe(`a deployment in ${driver.name}`, optionsOf(driver), () => {
    test("supersedes an instance with the same filter permanently", async (t) => {
      shorten(t, { supersededWarningIntervalMs: 0, closedCheckIntervalMs: 5 });
      const { store, db, open, stream, outcome, book, project, assertAmounts, logged } =
        await setUp(t, driver);
      const oldDb = open();
      const old = project(FOREVER, oldDb);
      await store.waitFor("model", db, outcome, PATIENTLY);
      await project(versioned(stream, 1));
      await book(3);
      const countWarnings = () => logged(/superseded.*version 1.*has 0.*above 1/).length;
      await eventually(countWarnings);
      assert.equal(oldDb.idleCount, oldDb.totalCount);
      await assert.rejects(project(), { name: "SupersededError", code: "SUPERSEDED" });

      await driver.run(db, `DELETE FROM ${TABLE}`);
      const count = countWarnings();
      await eventually(() => countWarnings() > count + 5);
      await assertAmounts(1, 2);
      await Promise.all([store.close(), old]);
    });

    test("stores the token that the server returns for the new filter", async (t) => {
      const { db, stream, book, project, assertAmounts, storedToken } = await setUp(t, driver);
      await project();
      await book(3);
      const filter = { prefixes: [stream], names: ["Booked", "Refunded"], filterVersion: 7 };
      const oldToken = await storedToken();
      await assert.rejects(project({ filter, handler: assert.fail }), /version 2 of/);
      const newToken = await storedToken();
      assert.match(newToken, /\.7$/);

      const redis = await createClient({ url, RESP: 3 }).connect();
      t.after(() => redis.close());
      const words = [
        "STREAMPREFIX",
        stream,
        "NAMES",
        "3",
        "$erased",
        "Booked",
        "Refunded",
        "FILTERVERSION",
        "7",
      ];
      const pageAfter = (token) => redis.sendCommand(["EFEED", "AFTER", token, ...words]);
      assert.deepEqual((await pageAfter(newToken)).events, (await pageAfter(oldToken)).events);
      await project({ filter }, db);
      await assertAmounts(1, 2, 3);
    });

    test("a stop rolls the page back before the next event", async (t) => {
      const { insert, project, assertAmounts } = await setUp(t, driver);
      const stop = new AbortController();
      const handler = t.mock.fn((db, event) => {
        stop.abort();
        return insert(db, event);
      });
      await project({ handler, signal: stop.signal });
      assert.equal(handler.mock.callCount(), 1);
      await assertAmounts();
      await project();
      await assertAmounts(1, 2);
    });
  });
}

describe("a deployment in PostgreSQL, during a page", optionsOf(postgres), () => {
  /** Runs an operation while an instance is inside the page with the amount 3. */
  async function duringPage({ db, open, book, insert, project }, operation) {
    await project();
    await book(3);
    const [entered, finish] = [gate(), gate()];
    async function handler(client, event) {
      entered.open();
      await finish;
      await insert(client, event);
    }
    const page = project({ handler }, open());
    await entered;
    const result = operation();
    const waiting = `SELECT 1 FROM pg_stat_activity WHERE application_name = $1 AND wait_event_type = 'Lock'`;
    await eventually(async () => (await db.query(waiting, [open.schema])).rowCount);
    finish.open();
    await Promise.all([page, result]);
  }

  test("the new version continues after that page", async (t) => {
    const model = await setUp(t, postgres);
    await duringPage(model, () => model.project(versioned(model.stream, 1)));
    assert.match(await model.storedToken(), /\.1$/);
    await model.assertAmounts(1, 2, 3);
  });

  test("a reset also clears the rows of that page", async (t) => {
    const model = await setUp(t, postgres);
    const pool = model.open("-c default_transaction_isolation=serializable");
    await duringPage(model, () =>
      model.store.reset("model", pool, (db) => db.query("DELETE FROM bookings")),
    );
    assert.match(await model.storedToken(), /^@\d+$/);
    await model.assertAmounts();
  });
});

describe("the search path", optionsOf(postgres), () => {
  for (const command of ["SET", "SET LOCAL"]) {
    test(`is restored after a handler's ${command}`, async (t) => {
      const { store, open, book, insert, project, assertAmounts } = await setUp(t, postgres);
      const pool = open("", { max: 1 });
      const leave = (db) => db.query(`${command} search_path TO pg_catalog`);
      async function handler(db, event) {
        await db.query(`SET LOCAL search_path TO ${open.schema}`);
        await insert(db, event);
        await leave(db);
      }
      async function assertRestored() {
        assert.deepEqual((await pool.query("SHOW search_path")).rows, [
          { search_path: open.schema },
        ]);
      }
      await project({ handler }, pool);
      await book(3);
      await project({ handler }, pool);
      await assertAmounts(1, 2, 3);
      await assertRestored();
      await store.reset("model", pool, leave);
      await assertRestored();
    });
  }

  test("of other code does not move a running instance", async (t) => {
    const { store, db, open, outcome, book, project, assertAmounts } = await setUp(t, postgres);
    const pool = open("", { max: 1 });
    const handler = (db, { data }) =>
      db.query(`INSERT INTO ${open.schema}.bookings VALUES (${data})`);
    const running = project({ handler, ...FOREVER }, pool);
    await store.waitFor("model", db, outcome, PATIENTLY);
    await pool.query("SET search_path TO pg_catalog");
    await store.waitFor("model", db, await book(3), PATIENTLY);
    await assertAmounts(1, 2, 3);
    await Promise.all([store.close(), running]);
  });
});
