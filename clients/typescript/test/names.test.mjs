// Filters that add events to a read model. Needs a server at STORE_URL.
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { MissedEventsError, SupersededError } from "sierradb";
import { PostgresCheckpoint } from "../dist/projection/postgres.js";
import { SqliteCheckpoint } from "../dist/projection/sqlite.js";
import { postgres, sqlite } from "./databases.mjs";
import { optionsOf, PATIENTLY, setUp, trim } from "./read-model.mjs";

const REFUNDED = { name: "Refunded", data: -1 };

const withRefunds = (filter, filterVersion = 1) => ({
  filter: { ...filter, names: ["Booked", "Refunded"], filterVersion },
});

for (const driver of [sqlite, postgres]) {
  /** Runs an action before the next transaction that locks a checkpoint to replace it. */
  function beforeLock(t, action) {
    const { prototype } = driver === sqlite ? SqliteCheckpoint : PostgresCheckpoint;
    const replacement = t.mock.method(prototype, "replace", async function (...args) {
      replacement.mock.restore();
      await action();
      return this.replace(...args);
    });
  }

  describe(`a wider filter in ${driver.name}`, optionsOf(driver), () => {
    test("fails if an added name has passed, until a reset with that filter", async (t) => {
      const { store, stream, filter, book, project, reset, assertAmounts } = await setUp(t, driver);
      await store.append(stream, [REFUNDED]);
      await project();
      await assert.rejects(project({ ...withRefunds(filter), allowExpired: true }), {
        name: "MissedEventsError",
        message: /^MISSED .* Refunded, version 2 of .* reset with the new filter/,
      });
      await book(3);
      await project();
      await assertAmounts(1, 2, 3);

      await reset(withRefunds(filter));
      await assert.rejects(project(), SupersededError);
      await assert.rejects(reset({ filter }, assert.fail), SupersededError);
      await project(withRefunds(filter));
      await assertAmounts(-1, 1, 2, 3);
    });

    for (const moment of ["before", "after"]) {
      test(`fails if the old release passes an event that was stored ${moment} the search`, async (t) => {
        const { store, stream, filter, project, storedDefinition } = await setUp(t, driver);
        await project();
        if (moment === "before") await store.append(stream, [REFUNDED]);
        beforeLock(t, async () => {
          if (moment === "after") await store.append(stream, [REFUNDED]);
          await project();
        });
        await assert.rejects(project(withRefunds(filter)), MissedEventsError);
        assert.equal((await storedDefinition()).version, 0);
      });
    }

    test("is accepted if the old release passes only its own events after the search", async (t) => {
      const { filter, book, project, assertAmounts, storedDefinition } = await setUp(t, driver);
      await project();
      beforeLock(t, () => book(3).then(() => project()));
      await project(withRefunds(filter));
      assert.deepEqual((await storedDefinition()).names, ["Booked", "Refunded"]);
      await assertAmounts(1, 2, 3);
    });

    test("of a reset stops a running instance with the same version", async (t) => {
      const { store, db, stream, outcome, filter, project, reset, assertAmounts } = await setUp(
        t,
        driver,
      );
      await store.append(stream, [REFUNDED]);
      const stopped = assert.rejects(project({ untilCaughtUp: false }), /another filter/);
      await store.waitFor("model", db, outcome, PATIENTLY);
      await reset(withRefunds(filter, 0));
      await stopped;
      await project(withRefunds(filter, 0));
      await assertAmounts(-1, 1, 2);

      // Without a filter, a reset leaves the choice to the first page.
      await reset();
      await project();
      await assertAmounts(1, 2);
    });

    test("that is stored during a reset's check is checked too", async (t) => {
      const { filter, book, project, reset, assertAmounts, stream } = await setUp(t, driver);
      await project();
      const added = `added-${stream}`;
      beforeLock(t, async () => {
        await book(3, added);
        await project({ filter: { ...filter, prefixes: [stream, added], filterVersion: 1 } });
        await trim(added);
      });
      await assert.rejects(reset({}, assert.fail), { name: "ExpiredError" });
      await assertAmounts(1, 2, 3);
    });
  });
}

describe("the search for missed events", optionsOf(sqlite), () => {
  test("covers added prefixes, except for the streams that were selected before", async (t) => {
    const { stream, filter, book, project, assertAmounts } = await setUp(t, sqlite);
    const withPrefixes = (...prefixes) => ({ filter: { ...filter, prefixes, filterVersion: 1 } });
    await book(3, `other-${stream}`);
    await book(4, `${stream.slice(0, -1)}~`);
    await project();
    await assert.rejects(project(withPrefixes(stream, `other-${stream}`)), MissedEventsError);
    await assert.rejects(project({ ...withPrefixes(), allowExpired: true }), MissedEventsError);
    await project(withPrefixes(stream.slice(0, -1)));
    await assertAmounts(1, 2);
  });

  for (const removal of ["erased", "expired"]) {
    test(`fails at an ${removal} event, unless gaps are allowed`, async (t) => {
      const { store, stream, filter, project } = await setUp(t, sqlite);
      const other = `${stream}-refunds`;
      await store.append(other, [REFUNDED]);
      await project();
      await (removal === "erased" ? store.erase(other) : trim(other));
      await assert.rejects(project(withRefunds(filter)), { name: "ExpiredError" });
      await project({ ...withRefunds(filter), allowExpired: true });
    });
  }

  test("ignores a definition of another version than the token's", async (t) => {
    const { store, db, stream, filter, project, storedDefinition } = await setUp(t, sqlite);
    await store.append(stream, [REFUNDED]);
    await project();
    db.exec("UPDATE sierradb_read_models SET token = token || '.1' WHERE name = 'model'");
    await project(withRefunds(filter, 2));
    assert.equal((await storedDefinition()).version, 2);
  });
});
