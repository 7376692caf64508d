// The tables of a read model, and the place of its checkpoint. Needs a server at STORE_URL.
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { ReadModelTimeoutError } from "sierradb";
import { postgres, sqlite } from "./databases.mjs";
import { optionsOf, PATIENTLY, send, setUp } from "./read-model.mjs";

const TABLE = "sierradb_read_models";
const COLUMNS = "(name TEXT PRIMARY KEY, token TEXT NOT NULL)";
const FOREVER = { untilCaughtUp: false };
const BRIEFLY = { timeoutMs: 50 };
const LOST = { name: "ProjectionError", message: /no checkpoint.*bookings has rows.*reset/ };
const EMPTIED = { name: "ProjectionError", message: /bookings .* had rows, but is empty/ };

/** Adds an empty schema, and returns its quoted name. */
async function addSchema(t, driver, db) {
  if (driver === postgres) return `"${(await postgres.create(t)).schema}"`;
  db.exec("ATTACH ':memory:' AS other");
  return '"other"';
}

/** Stores the amounts 1 and 2 with a checkpoint that has no definition. */
async function storeWithoutDefinition(driver, { db, stream }, table) {
  let page = { token: "" };
  while (!page.caught_up) page = await send("EFEED", "AFTER", page.token, "STREAMPREFIX", stream);
  await driver.run(
    db,
    `INSERT INTO bookings VALUES (1), (2);
    CREATE TABLE ${table} ${COLUMNS}; INSERT INTO ${table} VALUES ('model', '${page.token}')`,
  );
}

describe("the options of a read model", optionsOf(sqlite), () => {
  test("name the change that an older program needs", async (t) => {
    const { store, db, stream, outcome, filter, project, reset } = await setUp(t, sqlite);
    const rejects = (call, message) => assert.rejects(call, { name: "TypeError", message });
    for (const tables of [undefined, [], "bookings", [""]]) {
      await rejects(project({ tables }), /project needs tables: pass tables/);
    }
    for (const names of [undefined, [], "Booked", ["$erased"]]) {
      await rejects(project({ filter: { prefixes: [stream], names } }), /names.*filterVersion/);
      await rejects(reset({ filter: { names } }), /reset needs the names/);
    }
    await rejects(project({ filter: undefined }), /project needs the names/);
    await rejects(project({ createTable: false }), /no option createTable/);
    await rejects(project({ schema: "main" }), /no option schema: pass qualified tables/);
    await rejects(reset({ schema: "main" }), /no option schema/);
    await rejects(store.waitFor("model", db, outcome, { schema: "main" }), /no option schema/);
    await rejects(project({ allowExpired: "false" }), /true or false/);
    const options = { handler() {}, filter, tables: ["bookings"] };
    await rejects(store.project("$definition:model", db, options), /must not start with/);
  });
});

for (const driver of [sqlite, postgres]) {
  describe(`the tables of a read model in ${driver.name}`, optionsOf(driver), () => {
    test("are recorded with the filter, and with the rows of each commit", async (t) => {
      const { db, stream, book, project, storedDefinition } = await setUp(t, driver);
      await driver.run(db, 'CREATE TABLE "A ""b""" (id INTEGER)');
      const tables = ["BOOKINGS", '"A ""b"""'];
      await project({ tables });
      assert.deepEqual(await storedDefinition(), {
        tables: ['A "b"', "bookings"],
        filled: ["bookings"],
        names: ["Booked"],
        prefixes: [stream],
        version: 0,
      });
      await book(3);
      await project({ tables, handler: (db) => driver.run(db, "DELETE FROM bookings") });
      assert.deepEqual((await storedDefinition()).filled, []);
      await project({ tables });
    });

    test("must exist in one schema", async (t) => {
      const { db, project } = await setUp(t, driver);
      const other = await addSchema(t, driver, db);
      await driver.run(db, `CREATE TABLE ${other}.totals (id INTEGER)`);
      await assert.rejects(project({ tables: ["bookings", "absent"] }), {
        name: "ProjectionError",
        message: /absent .* does not exist/,
      });
      await assert.rejects(project({ tables: ["bookings", `${other}.totals`] }), /in one schema/);
    });

    for (const loss of [`DROP TABLE ${TABLE}`, `DELETE FROM ${TABLE}`]) {
      test(`are not doubled after ${loss}, and reset repairs them`, async (t) => {
        const model = await setUp(t, driver);
        const { store, db, outcome, filter, project, reset, assertAmounts } = model;
        const running = assert.rejects(project(FOREVER), LOST);
        await store.waitFor("model", db, outcome, PATIENTLY);
        await driver.run(db, loss);
        await running;
        await assert.rejects(project(), LOST);
        for (const options of [{}, { filter }, { tables: ["bookings"] }]) {
          await assert.rejects(reset(options, assert.fail), /nothing was reset/);
        }
        await assertAmounts(1, 2);
        await reset({ filter, tables: ["bookings"] });
        await project();
        await assertAmounts(1, 2);
      });
    }

    test("are rebuilt by a running instance if they vanish with the checkpoint", async (t) => {
      const { store, db, outcome, book, project, assertAmounts } = await setUp(t, driver);
      const running = project(FOREVER);
      await store.waitFor("model", db, outcome, PATIENTLY);
      await driver.run(db, `DROP TABLE ${TABLE}; DELETE FROM bookings`);
      await store.waitFor("model", db, await book(3), PATIENTLY);
      await assertAmounts(1, 2, 3);
      await Promise.all([store.close(), running]);
    });

    for (const [statement, expected] of [
      ["DELETE FROM bookings", EMPTIED],
      ["DROP TABLE bookings", { name: "ProjectionError", message: /does not exist/ }],
    ]) {
      test(`are checked before a page and at the start, after ${statement}`, async (t) => {
        const { store, db, outcome, book, project } = await setUp(t, driver);
        const running = assert.rejects(project(FOREVER), expected);
        await store.waitFor("model", db, outcome, PATIENTLY);
        await driver.run(db, statement);
        await book(3);
        await running;
        await assert.rejects(project({ handler: assert.fail }), expected);
      });
    }

    test("change only with the filter's version, and never to empty replacements", async (t) => {
      const { db, filter, project, storedDefinition } = await setUp(t, driver);
      await project();
      await driver.run(db, "CREATE TABLE totals (id INTEGER)");
      const tables = ["bookings", "totals"];
      const raised = { ...filter, filterVersion: 1 };
      await assert.rejects(project({ tables }), /has the tables .* Raise filterVersion to 1/);
      await assert.rejects(project({ tables: ["totals"], filter: raised }), /new tables are empty/);
      await project({ tables, filter: raised });
      assert.deepEqual((await storedDefinition()).tables, tables);
    });

    test("may have rows before the first page only if a reset has covered them", async (t) => {
      const { db, project, reset, assertAmounts } = await setUp(t, driver);
      await project();
      await reset({}, (db) => driver.run(db, "DELETE FROM bookings WHERE amount = 2"));
      await driver.run(db, "CREATE TABLE totals AS SELECT 1 AS id");
      await assert.rejects(project({ tables: ["bookings", "totals"] }), /totals has rows/);
      await project();
      await assertAmounts(1, 1, 2);
    });

    test("have their own checkpoint in each schema", async (t) => {
      const { store, db, outcome, filter, insert, assertAmounts } = await setUp(t, driver);
      const name = "o'\\brien; 客户";
      const table = `${await addSchema(t, driver, db)}.bookings`;
      const tables = [table];
      await driver.run(db, `CREATE TABLE ${table} (amount INTEGER)`);
      const project = (options) =>
        store.project(name, db, { filter, untilCaughtUp: true, ...options });
      const clear = (db) => driver.run(db, `DELETE FROM ${table}`);
      const count = async () => (await driver.select(db, `SELECT * FROM ${table}`)).length;
      await project({ handler: insert, tables: ["bookings"] });
      await assert.rejects(store.waitFor(name, db, outcome, { tables, ...BRIEFLY }), /TIMEOUT/);
      await assert.rejects(store.reset(name, db, clear, { tables }), /nothing was reset/);

      await project({ handler: (db) => driver.run(db, `INSERT INTO ${table} VALUES (0)`), tables });
      await store.waitFor(name, db, outcome, { tables, ...PATIENTLY });
      assert.equal(await count(), 2);
      await store.reset(name, db, clear, { tables });
      await store.waitFor(name, db, outcome, PATIENTLY);
      assert.equal(await count(), 0);
      await assertAmounts(1, 2);
    });
  });

  describe(`a checkpoint without a definition in ${driver.name}`, optionsOf(driver), () => {
    test("keeps its position with a higher version, without a search", async (t) => {
      const model = await setUp(t, driver);
      const { store, db, outcome, filter, book, project, assertAmounts, storedDefinition } = model;
      await storeWithoutDefinition(driver, model, TABLE);
      await store.waitFor("model", db, outcome, PATIENTLY);
      await assert.rejects(project(), /records no tables and names: raise filterVersion to 1/);
      await book(3);
      await project({ filter: { ...filter, filterVersion: 1 } });
      await assertAmounts(1, 2, 3);
      assert.equal((await storedDefinition()).version, 1);
    });

    test("is moved from another schema by the error's statements", async (t) => {
      const model = await setUp(t, driver);
      const { db, filter, project, assertAmounts } = model;
      const other = await addSchema(t, driver, db);
      await storeWithoutDefinition(driver, model, `${other}.${TABLE}`);
      const raised = { filter: { ...filter, filterVersion: 1 } };
      const { message } = await project(raised).catch((error) => error);
      assert.match(message, LOST.message);
      const own = driver === sqlite ? "main" : model.open.schema;
      await assert.rejects(async () => driver.select(db, `SELECT * FROM ${own}.${TABLE}`));

      // The schemas of concurrent tests can also have a checkpoint of this name.
      const moves = message.match(/CREATE TABLE .*?DELETE FROM .*?;/g);
      await driver.run(
        db,
        moves.find((statements) => statements.includes(other)),
      );
      await project(raised);
      await assertAmounts(1, 2);
      assert.deepEqual(await driver.select(db, `SELECT * FROM ${other}.${TABLE}`), []);
    });

    test("can be reset", async (t) => {
      const model = await setUp(t, driver);
      await storeWithoutDefinition(driver, model, TABLE);
      await model.reset({ allowExpired: true });
      await model.project();
      await model.assertAmounts(1, 2);
    });
  });
}

describe("a search path with a shared schema", optionsOf(postgres), () => {
  test("never leads a tenant to the checkpoint of other tables", async (t) => {
    const { store, open, outcome, project } = await setUp(t, postgres);
    const { schema } = await postgres.create(t);
    const tenant = open(`-c search_path=${schema},${open.schema}`);
    await project();
    await store.waitFor("model", tenant, outcome, PATIENTLY);

    await tenant.query("CREATE TABLE bookings (amount INTEGER)");
    await assert.rejects(store.waitFor("model", tenant, outcome, BRIEFLY), ReadModelTimeoutError);
    await assert.rejects(store.reset("model", tenant, assert.fail), /nothing was reset/);
    await project({}, tenant);
    await store.waitFor("model", tenant, outcome, PATIENTLY);
    assert.equal((await tenant.query("SELECT * FROM bookings")).rowCount, 2);
  });
});

describe("a handler in PostgreSQL", optionsOf(postgres), () => {
  test("can set a tenant without which a policy shows no rows, or fails", async (t) => {
    for (const tenant of [
      "current_setting('app.tenant', true)",
      "current_setting('app.tenant')::int::text",
    ]) {
      const { db, open, book, insert, project, assertAmounts } = await setUp(t, postgres);
      await db.query(`CREATE TABLE ${TABLE} ${COLUMNS};
        GRANT ALL ON ${TABLE}, bookings TO PUBLIC;
        ALTER TABLE bookings ENABLE ROW LEVEL SECURITY;
        CREATE POLICY own ON bookings USING (${tenant} = '7')`);
      const pool = open("-c role=pg_read_all_data");
      async function handler(client, event) {
        await client.query("SET LOCAL app.tenant = '7'");
        await insert(client, event);
      }
      await project({ handler }, pool);
      await book(3);
      await project({ handler }, pool);
      await assertAmounts(1, 2, 3);
    }
  });

  for (const partitions of ["", "PARTITION BY LIST (amount)"]) {
    test(`never doubles the rows that row-level security hides ${partitions}`, async (t) => {
      const { store, db, open, filter, insert, project, assertAmounts } = await setUp(t, postgres);
      await db.query(`DROP TABLE bookings; CREATE TABLE bookings (amount INTEGER) ${partitions};
        ${partitions && "CREATE TABLE part PARTITION OF bookings DEFAULT"};
        GRANT ALL ON SCHEMA ${open.schema} TO pg_read_all_data;
        GRANT ALL ON bookings TO pg_read_all_data;
        ALTER TABLE bookings ENABLE ROW LEVEL SECURITY;
        CREATE POLICY own ON bookings USING (current_setting('app.tenant', true) = '7')`);
      const pool = open("-c role=pg_read_all_data");
      async function handler(client, event) {
        await client.query("SET LOCAL app.tenant = '7'");
        await insert(client, event);
      }
      await project({ handler }, pool);
      await db.query("DROP TABLE sierradb_read_models");
      await assert.rejects(project({ handler }, pool), { message: /hidden.*applied twice/ });

      const options = { tables: ["bookings"], filter };
      await store.reset("model", pool, (client) => client.query("TRUNCATE bookings"), options);
      await project({ handler }, pool);
      await assertAmounts(1, 2);

      // The hidden rows now belong to a known read model.
      await store.project("other", pool, { ...options, handler, untilCaughtUp: true });
      await assertAmounts(1, 1, 2, 2);
    });
  }

  test("can switch to a role without access to the checkpoint", async (t) => {
    const { insert, project, reset, storedDefinition } = await setUp(t, postgres);
    const restrict = (client) => client.query("SET LOCAL ROLE pg_monitor");
    await project({
      handler: (client, event) => (event.data === 1 ? insert(client, event) : restrict(client)),
    });
    assert.deepEqual((await storedDefinition()).filled, ["bookings"]);
    await reset({}, restrict);
  });
});
