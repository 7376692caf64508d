import assert from "node:assert/strict";
import { test } from "node:test";
import signals from "../dist/signals.js";
import { inTurn, setUp, stopClock, until } from "./fake-node.mjs";

const REFUSAL = new Error(
  "ERR all members of a consumer group must use the same NAMES and STREAMPREFIX; this group " +
    "uses NAMES Paid. To replace the filter, poll with a FILTERVERSION above 2",
);
const ACTIVE = { filter_version: 2, members: 1 };
const DESERTED = { filter_version: 2, members: 0 };

/** Starts a superseded worker, for which four minutes pass before each check. */
async function start(t, script) {
  const advance = stopClock(t);
  t.mock.method(signals, "sleep", async () => advance(240_000));
  const fixture = await setUp(t, { EFEED: inTurn(REFUSAL), ...script });
  return { ...fixture, working: fixture.store.work("group", String, { filterVersion: 1 }) };
}

for (const [cause, checks, script] of [
  ["a rollback", 2, { EGROUP: inTurn(ACTIVE, { filter_version: 1, members: 1 }) }],
  ["the group's deletion", 1, { EGROUP: inTurn(new Error("NOTFOUND no such group")) }],
  [
    "ten minutes without members",
    5,
    { EGROUP: inTurn(DESERTED, ACTIVE, DESERTED, DESERTED, DESERTED) },
  ],
]) {
  test(`a superseded worker polls again only after ${cause}`, async (t) => {
    const { store, node, warnings, working } = await start(t, script);
    await until(() => node.received("EFEED").length > 1);
    await Promise.all([store.close(), working]);
    assert.equal(node.received("EGROUP").filter((words) => words.includes("INFO")).length, checks);
    assert.match(String(warnings.calls[0].arguments), /superseded/);
  });
}

test("a superseded worker that cannot check keeps waiting, and stops without a poll", async (t) => {
  const script = { EGROUP: () => new Error("NOPERM denied") };
  const { store, node, warnings, working } = await start(t, script);
  await until(() => node.received("EGROUP").length > 5);
  await Promise.all([store.close(), working]);
  assert.equal(node.received("EFEED").length, 1);
  assert.equal(warnings.calls.filter((call) => /NOPERM/.test(call.arguments)).length, 1);
});

test("another filter of the same version is an error", async (t) => {
  const { store } = await setUp(t, { EFEED: () => REFUSAL });
  await assert.rejects(store.work("group", String, { filterVersion: 2 }), { code: "ERR" });
});
