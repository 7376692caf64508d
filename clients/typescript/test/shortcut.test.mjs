// Decisions in two commands, and their fallbacks.
import assert from "node:assert/strict";
import { test } from "node:test";
import { DISCONNECT, inTurn, LOGIN_PROBE, row, setUp } from "./fake-node.mjs";

const ADDED = { name: "Added" };
const DENIED = new Error("NOPERM User ada has no permissions to run the 'emappend' command");

async function setUpStream(t, script) {
  const { store, node } = await setUp(t, script);
  node.rows = [row(0)];
  return { store, node };
}

async function add(tx) {
  tx.append("a", ADDED);
  return (await tx.read("a")).length;
}

function idOf(command) {
  return command[command.indexOf("EVENT_ID") + 1];
}

test("a decision on one stream is two commands", async (t) => {
  const { store, node } = await setUpStream(t);
  assert.deepEqual((await store.execute(add)).versions, { a: 1n });
  const commands = node.roundTrips.flat();
  assert.equal(commands.length, 2);
  assert.match(commands[1].join(" "), /^EMAPPEND key a Added .* EXPECTED_VERSION 0 IF_EXISTS$/);
});

test("other decisions use a transaction", async (t) => {
  const { store, node } = await setUpStream(t);
  for (const step of [
    (tx) => tx.read("b"),
    (tx) => tx.append("b", ADDED),
    (tx) => tx.append("a", ...Array(100).fill(ADDED)),
    (tx) => tx.setDeadline("a", 1, ADDED),
  ]) {
    await store.decide((tx) => Promise.all([add(tx), step(tx)]));
  }
  assert.deepEqual(node.received("EMAPPEND"), []);
});

test("a denied EMAPPEND is suspended for a while", async (t) => {
  const { store, node } = await setUpStream(t, { EMAPPEND: inTurn(DENIED) });
  assert.equal(await store.decide(add), 1);
  assert.equal(await store.decide(add), 1);
  assert.equal(node.received("EMAPPEND").length, 1);

  const later = performance.now() + 60_000;
  t.mock.method(performance, "now", () => later);
  await store.decide(add);
  assert.equal(node.received("EMAPPEND").length, 2);
});

test("a fallback after a lost reply keeps the event id", async (t) => {
  const { store, node } = await setUpStream(t, { EMAPPEND: inTurn(DISCONNECT, DENIED) });
  await store.decide(add);
  await store.decide(add);
  const id = idOf(node.received("EAPPEND")[0]);
  assert.deepEqual(node.received("EMAPPEND").map(idOf), [id, id]);
});

test("a rejected fallback leaves the outcome unknown", async (t) => {
  const { store } = await setUpStream(t, {
    EMAPPEND: inTurn(new Error("UNKNOWN no leader"), DENIED),
    EXEC: inTurn(LOGIN_PROBE, new Error("NOPERM revoked")),
  });
  await assert.rejects(store.decide(add), { outcomeUnknown: true, message: /revoked/ });
});

test("a generated id is a UUIDv7", async (t) => {
  const { store, node } = await setUp(t);
  t.mock.method(Date, "now", () => 0x019b76daa800);
  await store.append("a", [ADDED]);
  assert.match(idOf(node.received("EAPPEND")[0]), /^019b76da-a800-7\w{3}-[89ab]\w{3}-\w{12}$/);
});
