// The fixture of the read model tests. Needs a server at STORE_URL.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { format } from "node:util";
import { createClient } from "redis";
import { Store } from "sierradb";
import { limits } from "../dist/projection/limits.js";

const DEFAULT_LIMITS = { ...limits };

export const url = process.env.STORE_URL?.split(",")[0];
export const PATIENTLY = { timeoutMs: 60_000 };
export const optionsOf = (driver) => ({ skip: url ? driver.skip : "STORE_URL is not set" });

/** Books the amounts 1 and 2, and prepares a read model that lists all amounts. */
export async function setUp(t, driver) {
  const warnings = t.mock.method(console, "warn", () => {}).mock;
  const store = await Store.connect(url);
  t.after(() => store.close());
  const open = await driver.create(t);
  const db = open();
  await driver.run(db, "CREATE TABLE bookings (amount INTEGER)");
  const stream = `{${randomUUID()}}`;
  const insert = (db, { data }) => driver.run(db, `INSERT INTO bookings VALUES (${data})`);
  const book = (data, id = stream) =>
    store.execute((tx) => tx.append(id, { name: "Booked", data }));
  const filter = { prefixes: [stream], names: ["Booked"] };
  const defaults = { handler: insert, filter, tables: ["bookings"], untilCaughtUp: true };
  const project = (options, handle = db) =>
    store.project("model", handle, { ...defaults, ...options });
  async function assertAmounts(...expected) {
    const rows = await driver.select(db, "SELECT amount FROM bookings ORDER BY amount");
    assert.deepEqual(
      rows.map((row) => row.amount),
      expected,
    );
  }
  const storedToken = async (name = "model") =>
    (await driver.select(db, `SELECT token FROM sierradb_read_models WHERE name = '${name}'`))[0]
      ?.token;
  const storedDefinition = async () => JSON.parse(await storedToken("$definition:model"));
  const reset = (options, clear = (db) => driver.run(db, "DELETE FROM bookings")) =>
    store.reset("model", db, clear, options);
  const logged = (pattern) =>
    warnings.calls.map((call) => format(...call.arguments)).filter((line) => pattern.test(line));
  await book(1);
  const outcome = await book(2);
  return {
    store,
    db,
    open,
    stream,
    filter,
    outcome,
    warnings,
    insert,
    book,
    project,
    reset,
    assertAmounts,
    storedToken,
    storedDefinition,
    logged,
  };
}

/** Sends a command for which the client has no method. */
export async function send(...command) {
  const redis = await createClient({ url, RESP: 3 }).connect();
  return redis.sendCommand(command).finally(() => redis.close());
}

export async function trim(stream) {
  await send("ETRIM", stream, "KEEP", "0");
  await sleep(2); // a trim in the millisecond of a consumer's start counts as later
}

/** Replaces time limits of the client for one test. */
export function shorten(t, shorter) {
  Object.assign(limits, shorter);
  t.after(() => Object.assign(limits, DEFAULT_LIMITS));
}

export async function eventually(condition) {
  const deadline = performance.now() + PATIENTLY.timeoutMs;
  while (!(await condition())) {
    assert(performance.now() < deadline, `timed out: ${condition}`);
    await sleep(5);
  }
}
