// Needs a server at STORE_URL.
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { ProjectionError, ReadModelTimeoutError, Store } from "sierradb";
import { postgres, sqlite } from "./databases.mjs";
import { FakeNode } from "./fake-node.mjs";
import { optionsOf, PATIENTLY, setUp, trim } from "./read-model.mjs";

for (const driver of [sqlite, postgres]) {
  describe(`a read model in ${driver.name}`, optionsOf(driver), () => {
    test("applies each event once with several instances, and shows each decision", async (t) => {
      const { store, db, open, stream, book, project, assertAmounts } = await setUp(t, driver);
      const handles = [db, db, open(), open("-c default_transaction_isolation=serializable")];
      const running = handles.map((handle) => project({ untilCaughtUp: false }, handle));
      const expected = [1, 2];
      for (let amount = 3; amount < 10; amount++) {
        await store.waitFor("model", db, await book(amount), PATIENTLY);
        expected.push(amount);
        await assertAmounts(...expected);
      }
      const { partition, sequence } = await book(0, `excluded-${stream}`);
      await store.waitFor("model", open(), { partition, sequence: `${sequence}` }, PATIENTLY);
      await Promise.all([store.close(), ...running]);
      await assertAmounts(...expected);
    });

    test("times out a wait, unless the decision has appended nothing", async (t) => {
      const { store, db, outcome, book, project } = await setUp(t, driver);
      const wait = (outcome) => store.waitFor("model", db, outcome, { timeoutMs: 50 });
      await wait(await store.execute(() => {}));
      await assert.rejects(wait(outcome), ReadModelTimeoutError);
      await project();
      await assert.rejects(wait(await book(3)), ReadModelTimeoutError);
      for (const other of [undefined, 1n, { ...outcome }, { partition: 1 }, Promise.resolve()]) {
        await assert.rejects(wait(other), TypeError);
      }
    });

    test("rolls a page back after a handler's error, even a network error", async (t) => {
      const { insert, project, assertAmounts } = await setUp(t, driver);
      const cause = Object.assign(new Error("Connection terminated"), { code: "ECONNRESET" });
      const handler = (db, event) => (event.data === 2 ? assert.fail(cause) : insert(db, event));
      const error = await project({ handler }).catch((error) => error);
      assert(error instanceof ProjectionError);
      assert.deepEqual([error.event.data, error.cause], [2, cause]);
      await assert.rejects(project({ handler: (db) => driver.run(db, "ROLLBACK") }), /roll back/);
      await assertAmounts();
      await project();
      await assertAmounts(1, 2);
    });
  });
}

describe("a projection", optionsOf(sqlite), () => {
  test("passes only the application's events, and deletions to the second handler", async (t) => {
    const { store, stream, book, project } = await setUp(t, sqlite);
    const filter = { prefixes: [stream], names: ["Booked", "RequestCompleted"] };
    await book(0, `${stream}~`);
    await store.erase(stream);
    await book(0, `${stream}~`);
    const own = { name: "RequestCompleted", data: { result: 1 } };
    await store.execute((tx) => tx.append(stream, own), {
      key: `${stream}-request`,
      fingerprint: "",
    });
    const seen = [];
    const handler = (_, event) => seen.push(event.data);
    const onDeletion = (_, { name, data }) => seen.push(`${name} ${data.stream}`);
    await project({ handler, onDeletion, filter });
    await trim(stream);
    await project({ handler, onDeletion, filter });
    assert.deepEqual(seen, [`StreamErased ${stream}`, own.data, `StreamTrimmed ${stream}`]);
  });

  test("receives deletions with a filter of names", async (t) => {
    const { store, stream, project } = await setUp(t, sqlite);
    await store.erase(stream);
    await store.append(stream, [{ name: "StreamErased" }]);
    const erased = [];
    const onDeletion = (_, { data }) => erased.push(data.stream);
    await project({ filter: { names: [stream] }, onDeletion, allowExpired: true });
    assert(erased.includes(stream));
  });

  test("ignores earlier trims of other streams, and receives the events of later trims", async (t) => {
    const { stream, book, project, assertAmounts } = await setUp(t, sqlite);
    for (const other of [`${stream}~`, `request-${stream}`]) {
      await book(0, other);
      await trim(other);
    }
    await project();
    await book(3);
    await trim(stream);
    await book(4);
    await project();
    await assertAmounts(1, 2, 3, 4);
  });

  test("says how to rebuild after a changed filter or a restore", async (t) => {
    const { store, db, stream, book, project, assertAmounts } = await setUp(t, sqlite);
    await project();
    const filter = { prefixes: [stream], names: ["Booked", "Refunded"] };
    await assert.rejects(project({ filter }), /filterVersion to 1.*reset.*new name/);
    const outcome = await book(3);
    await project({ filter: { ...filter, filterVersion: 1 } });
    await store.waitFor("model", db, outcome, PATIENTLY);
    await assertAmounts(1, 2, 3);

    const node = await FakeNode.start(t, { EFEED: () => new Error("DIVERGED no such events") });
    const restored = await Store.connect(node.url);
    const options = {
      handler: String,
      filter: { ...filter, filterVersion: 1 },
      tables: ["bookings"],
    };
    await assert.rejects(restored.project("model", db, options), {
      name: "DivergedError",
      message: /reset.*new name/,
    });
    db.exec("DELETE FROM bookings; DELETE FROM sierradb_read_models");
    await assert.rejects(restored.project("model", db, options), { name: "DivergedError" });
    assert.deepEqual(node.received("EFEED").at(-1).slice(-2), ["NAME", "model"]);
  });

  test("refuses unusable arguments", async (t) => {
    const { project } = await setUp(t, sqlite);
    await assert.rejects(project({}, { connect() {}, query() {} }), /Pool/);
    await assert.rejects(project({ names: ["Booked"] }), TypeError);
    await assert.rejects(project({ filter: { name: "Booked" } }), TypeError);
    await assert.rejects(project({ *handler() {} }), /generator/);
    await assert.rejects(project({ async handler() {} }), /synchronous/);
    await assert.rejects(project({ handler: () => Promise.resolve() }), /synchronous/);
  });
});

describe("SQLite", optionsOf(sqlite), () => {
  for (const connection of ["the same", "another"]) {
    test(`a projection waits for a transaction on ${connection} connection`, async (t) => {
      const { db, open, warnings, book, project, assertAmounts } = await setUp(t, sqlite);
      await project();
      await book(3);
      const other = connection === "another" ? open() : db;
      other.exec("BEGIN; INSERT INTO bookings VALUES (0)");
      warnings.mockImplementationOnce(() => other.exec("COMMIT"));
      await project();
      await assertAmounts(0, 1, 2, 3);
    });
  }

  test("a page that a handler has partly committed is never taken for complete", async (t) => {
    const { project } = await setUp(t, sqlite);
    await assert.rejects(project({ handler: (db) => db.exec("COMMIT") }), /must not commit/);
    await assert.rejects(project(), /incomplete.*reset.*new name/);
  });
});

describe("PostgreSQL", optionsOf(postgres), () => {
  const raise = (code) => `DO $$ BEGIN RAISE SQLSTATE '${code}'; END $$`;

  test("lost connections, deadlocks and serialization failures are retried", async (t) => {
    const { logged, insert, project, assertAmounts } = await setUp(t, postgres);
    const faults = [
      "SELECT pg_terminate_backend(pg_backend_pid())",
      raise("40P01"),
      raise("40001"),
    ];
    async function handler(db, event) {
      await insert(db, event);
      if (faults.length > 0) await db.query(faults.shift());
    }
    await project({ handler });
    await assertAmounts(1, 2);
    assert.equal(logged(/retrying/).length, 1);
  });

  test("a silent connection is replaced", async (t) => {
    const { db, project, assertAmounts } = await setUp(t, postgres);
    const client = await db.connect();
    client.query = () => {
      t.mock.timers.enable({ apis: ["setTimeout"] });
      queueMicrotask(() => {
        t.mock.timers.tick(45_000);
        t.mock.timers.reset();
      });
      return new Promise(() => {});
    };
    client.release();
    await project();
    await assertAmounts(1, 2);
  });

  test("a commit whose reply is lost is not repeated", async (t) => {
    const { insert, project, assertAmounts } = await setUp(t, postgres);
    async function handler(db, event) {
      await insert(db, event);
      if (event.data !== 2) return;
      const query = db.query.bind(db);
      db.query = (sql) => query(`${sql}; SELECT pg_terminate_backend(pg_backend_pid())`);
    }
    await project({ handler });
    await assertAmounts(1, 2);
  });

  test("a handler can use savepoints, but cannot end or break the transaction", async (t) => {
    const { insert, project, assertAmounts } = await setUp(t, postgres);
    const ignoring =
      (...statements) =>
      async (db, event) => {
        await insert(db, event);
        for (const sql of statements) await db.query(sql).catch(() => {});
      };
    for (const sql of ["COMMIT", "ROLLBACK", "SELECT 1 / 0"]) {
      const handler = ignoring(sql, "INSERT INTO bookings VALUES (0)");
      await assert.rejects(project({ handler }), /version 0 .*(must not commit|division by zero)/);
    }
    await assertAmounts();
    await project({ handler: ignoring("SAVEPOINT own", "SELECT 1 / 0", "ROLLBACK TO own") });
    await assertAmounts(1, 2);
  });

  test("an open page is invisible to a wait, and limits the time of a frozen instance", async (t) => {
    const { store, db, outcome, project } = await setUp(t, postgres);
    async function handler(client) {
      await assert.rejects(
        store.waitFor("model", db, outcome, { timeoutMs: 50 }),
        ReadModelTimeoutError,
      );
      const { rows } = await client.query("SHOW idle_in_transaction_session_timeout");
      assert.deepEqual(Object.values(rows[0]), ["30s"]);
    }
    await project({ handler });
  });

  test("a user without CREATE is told the statement, and can use the existing table", async (t) => {
    const { db, open, project, assertAmounts } = await setUp(t, postgres);
    const error = await project({}, open("-c role=pg_read_all_data")).catch((error) => error);
    assert(error instanceof ProjectionError);
    await db.query(`${/CREATE TABLE .*/.exec(error.message)[0]};
      GRANT INSERT, UPDATE ON sierradb_read_models, bookings TO PUBLIC`);
    await project({}, open("-c role=pg_read_all_data"));
    await assertAmounts(1, 2);
  });
});
