// Read models on a PostgreSQL that is read-only, silent or locked. Needs a server at STORE_URL.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:net";
import { describe, test } from "node:test";
import { ProjectionError, RetryTimeoutError } from "sierradb";
import { postgres } from "./databases.mjs";
import { gate } from "./fake-node.mjs";
import { startProxy } from "./proxy.mjs";
import { eventually, optionsOf, PATIENTLY, setUp, shorten } from "./read-model.mjs";

const IDLE_TIMEOUT = "idle_in_transaction_session_timeout";
const QUICK_CHECKS = { slowStatementMs: 40, backendCheckIntervalMs: 20 };

describe("a failover", optionsOf(postgres), () => {
  test("discards read-only connections", async (t) => {
    const { store, open, book, project, assertAmounts } = await setUp(t, postgres);
    const pool = open("", { max: 1 });
    const demote = () => pool.query("SET default_transaction_read_only = on");
    await demote();
    await project({}, pool);
    await demote();
    await book(3);
    await project({}, pool);
    await assertAmounts(1, 2, 3);
    await demote();
    await store.reset("model", pool, (db) => db.query("DELETE FROM bookings"));
    await assertAmounts();
  });

  test("is retried while the pool rejects a read-only server", async (t) => {
    const { open, project, assertAmounts } = await setUp(t, postgres);
    let rejections = 3;
    const reject = "DO $$ BEGIN RAISE read_only_sql_transaction; END $$";
    await project({}, open("", { onConnect: (db) => rejections-- > 0 && db.query(reject) }));
    await assertAmounts(1, 2);
  });

  test("does not hide a handler's missing parameter, which has a connection's SQLSTATE", async (t) => {
    const { project } = await setUp(t, postgres);
    const error = await project({
      handler: (db) => db.query("SELECT $1::int, $2::int", [1]),
    }).catch((error) => error);
    assert(error instanceof ProjectionError);
    assert.equal(error.cause.code, "08P01");
  });

  test("to a database without the checkpoint fails instead of creating it", async (t) => {
    const { store, db, open, outcome, project } = await setUp(t, postgres);
    const running = project(
      { untilCaughtUp: false },
      open("", { application_name: `${open.schema}-lost` }),
    );
    const failed = assert.rejects(running, /has no checkpoint.*applied twice/);
    await store.waitFor("model", db, outcome, PATIENTLY);
    await db.query(`DROP TABLE sierradb_read_models;
      SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = '${open.schema}-lost'`);
    await failed;
  });

  test("ends an attempt to connect to a silent server, and a reset gives up", async (t) => {
    shorten(t, { replyMs: 50, resetMs: 150 });
    const closed = gate();
    const server = createServer((socket) =>
      socket
        .on("error", () => {})
        .on("close", closed.open)
        .resume(),
    );
    await once(server.listen(0, "127.0.0.1"), "listening");
    t.after(() => server.close());
    const { store, open } = await setUp(t, postgres);
    const pool = open("", {
      connectionString: `postgres://127.0.0.1:${server.address().port}`,
      max: 1,
    });
    await assert.rejects(store.reset("model", pool, assert.fail), RetryTimeoutError);
    await closed;
  });
});

describe("a handler's statement", optionsOf(postgres), () => {
  test("can outlast all limits, and a handler can pause", async (t) => {
    const { insert, project, assertAmounts } = await setUp(t, postgres);
    shorten(t, { ...QUICK_CHECKS, lockMs: 1 });
    const handler = t.mock.fn(async (db, event) => {
      if (event.data === 1) await db.query("SELECT pg_sleep(0.3)");
      else await new Promise((resolve) => setTimeout(resolve, 200));
      assert.deepEqual((await db.query("SHOW lock_timeout")).rows, [{ lock_timeout: "0" }]);
      await insert(db, event);
    });
    await project({ handler });
    assert.equal(handler.mock.callCount(), 2);
    await assertAmounts(1, 2);
  });

  for (const state of ["ended", "idle"]) {
    test(`is abandoned on a silent connection whose backend is ${state}`, async (t) => {
      const { db, open, insert, project, assertAmounts, logged } = await setUp(t, postgres);
      shorten(t, QUICK_CHECKS);
      const proxy = await startProxy(t, process.env.POSTGRES_URL);
      let pid;
      const endBackend = () => db.query("SELECT pg_terminate_backend($1, 60000)", [pid]);
      async function handler(client, event) {
        if (!pid) {
          pid = client.processID;
          proxy.silence();
          if (state === "ended") await endBackend();
        }
        await insert(client, event);
      }
      const running = project({ handler }, open("", { connectionString: proxy.url }));
      await eventually(() => logged(new RegExp(`silent.*${state}`)).length);
      await endBackend();
      await running;
      await assertAmounts(1, 2);
    });
  }

  test("is abandoned if the host answers no new connection either", async (t) => {
    const { db, open, insert, project, assertAmounts, logged } = await setUp(t, postgres);
    const proxy = await startProxy(t, process.env.POSTGRES_URL);
    shorten(t, { ...QUICK_CHECKS, backendCheckMs: 10, replyMs: 1000 });
    let pid, thaw;
    async function handler(client, event) {
      pid ??= client.processID;
      thaw ??= proxy.freeze();
      await insert(client, event);
    }
    const running = project({ handler }, open("", { connectionString: proxy.url }));
    await eventually(() => logged(/silent.*unreachable/).length);
    thaw();
    await db.query("SELECT pg_terminate_backend($1, 60000)", [pid]);
    await running;
    await assertAmounts(1, 2);
  });
});

describe("a frozen instance", optionsOf(postgres), () => {
  test("releases the checkpoint, and the waiting instance leaks no backend", async (t) => {
    const { db, open, insert, project, assertAmounts, logged } = await setUp(t, postgres);
    shorten(t, { idleTransactionMs: 500, lockMs: 20 });
    const [entered, thawed] = [gate(), gate()];
    async function handler(client, event) {
      entered.open();
      while (logged(/retrying.*lock timeout/).length === 0)
        await client.query("SELECT pg_sleep(0.01)");
      await thawed;
      await insert(client, event);
    }
    const first = project({ handler });
    await entered;
    shorten(t, { idleTransactionMs: 30_000 });
    const pool = open();
    const connected = t.mock.fn();
    await project({}, pool.on("connect", connected));
    assert.equal(connected.mock.callCount(), 1);
    thawed.open();
    await first;
    await assertAmounts(1, 2);
    assert.equal(db.idleCount, db.totalCount);
  });

  /** Returns the timeout of two consecutive pages on one connection. */
  async function timeoutsOfPages({ store, project }, pool) {
    const timeouts = new Set();
    const handler = async (db) =>
      timeouts.add((await db.query(`SHOW ${IDLE_TIMEOUT}`)).rows[0][IDLE_TIMEOUT]);
    await project({ handler }, pool);
    await store.reset("model", pool, handler);
    return [...timeouts];
  }

  test("has the timeout of its connection or session", async (t) => {
    const model = await setUp(t, postgres);
    assert.deepEqual(await timeoutsOfPages(model, model.open(`-c ${IDLE_TIMEOUT}=0`)), ["0"]);
    const pool = model.open("", { max: 1 });
    assert.deepEqual(await timeoutsOfPages(model, pool), ["30s"]);
    await pool.query(`SET ${IDLE_TIMEOUT} = '1h'`);
    assert.deepEqual(await timeoutsOfPages(model, pool), ["1h"]);
  });

  test("has the timeout of its role", async (t) => {
    const model = await setUp(t, postgres);
    const role = model.open.schema;
    await model.db.query(`CREATE ROLE ${role} LOGIN SUPERUSER PASSWORD '${role}';
      ALTER ROLE ${role} SET ${IDLE_TIMEOUT} = '2h'`);
    const url = Object.assign(new URL(process.env.POSTGRES_URL), {
      username: role,
      password: role,
    });
    try {
      const pool = model.open("", { connectionString: url.href });
      assert.deepEqual(await timeoutsOfPages(model, pool), ["2h"]);
    } finally {
      await model.db.query(`DROP OWNED BY ${role}; DROP ROLE ${role}`);
    }
  });

  test("has the server's default only if that is shorter", async (t) => {
    const model = await setUp(t, postgres);
    for (const [setting, expected] of [
      [86_400_000, "30s"],
      [10_000, "10s"],
    ]) {
      // ALTER SYSTEM would affect other tests, so a view stands in for the server's configuration.
      await model.db.query(`CREATE OR REPLACE VIEW pg_settings AS SELECT '${IDLE_TIMEOUT}' AS name,
        '${setting}' AS setting, 'configuration file' AS source`);
      const pool = model.open(
        `-c search_path=${model.open.schema},pg_catalog -c ${IDLE_TIMEOUT}=${setting}`,
      );
      assert.deepEqual(await timeoutsOfPages(model, pool), [expected]);
    }
  });
});
