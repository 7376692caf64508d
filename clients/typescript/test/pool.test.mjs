// The reserved connection obeys its pool. Needs a server at STORE_URL.
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { Lender } from "../dist/projection/postgres-lender.js";
import { postgres } from "./databases.mjs";
import { eventually, optionsOf, PATIENTLY, setUp } from "./read-model.mjs";

const NEVER = new AbortController().signal;

describe("the reserved connection", optionsOf(postgres), () => {
  for (const isContended of [false, true]) {
    const situation = isContended ? "while requests wait for the pool" : "in an idle pool";

    /** Reserves a connection. `use` returns the process id of the backend that it has used. */
    async function withReserve(t, config, body) {
      const pool = (await postgres.create(t))("", { max: 2, ...config });
      const lender = Lender.of(pool);
      const endReservation = lender.reserve();
      async function use() {
        const client = await lender.borrow(NEVER);
        await client.query("SELECT 1");
        lender.takeBack(client);
        return client.processID;
      }
      await use();
      const held = isContended ? await pool.connect() : undefined;
      const waiting = isContended ? pool.connect() : undefined;
      try {
        await body(pool, use);
        assert.equal(pool.waitingCount > 0, isContended);
      } finally {
        endReservation();
        held?.release();
        (await waiting)?.release();
      }
    }

    test(`is released and acquired between its uses, ${situation}`, (t) =>
      withReserve(t, {}, async (pool, use) => {
        const events = [];
        for (const name of ["release", "acquire"]) pool.on(name, () => events.push(name));
        await use();
        await Promise.all(isContended ? [use(), use()] : [use().then(use)]);
        assert.deepEqual(events, Array(3).fill(["release", "acquire"]).flat());
      }));

    test(`is replaced after maxUses, ${situation}`, (t) =>
      withReserve(t, { maxUses: 2 }, async (_, use) => {
        const backends = [await use(), await use(), await use(), await use()];
        assert.deepEqual(
          backends.map((pid) => backends.indexOf(pid)),
          [0, 1, 1, 3],
        );
      }));

    test(`is replaced after maxLifetimeSeconds, ${situation}`, (t) =>
      withReserve(t, { maxLifetimeSeconds: 0.05 }, async (pool, use) => {
        const first = await use();
        await eventually(() => pool.expiredCount === pool.totalCount);
        assert.notEqual(await use(), first);
      }));
  }

  test("gets the reset of a listener between two pages", async (t) => {
    const { store, db, open, outcome, book, project } = await setUp(t, postgres);
    const pool = open("-c app.tenant=house");
    pool.on("acquire", (client) => void client.query("RESET app.tenant").catch(() => {}));
    const tenants = [];
    async function handler(client, { data }) {
      if (data > 2) tenants.push((await client.query("SHOW app.tenant")).rows[0]["app.tenant"]);
      await client.query("SET app.tenant = 'acme'");
    }
    const running = project({ handler, untilCaughtUp: false }, pool);
    await store.waitFor("model", db, outcome, PATIENTLY);
    for (const amount of [3, 4]) await store.waitFor("model", db, await book(amount), PATIENTLY);
    await Promise.all([store.close(), running]);
    assert.deepEqual(tenants, ["house", "house"]);
  });
});
