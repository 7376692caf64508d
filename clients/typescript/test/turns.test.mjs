import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { Call } from "../dist/call.js";
import { Turn } from "../dist/turns.js";
import { stopClock } from "./fake-node.mjs";

/** Queues a decision for each limit, all after a conflict on one stream. */
async function queueUp(t, limits) {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const advance = stopClock(t);
  const queues = new Map();
  const log = [];
  const turns = limits.map((limit) => new Turn(queues, new Call(undefined, limit)));
  turns.forEach((turn, i) =>
    turn.awaitRetry("a").then(
      () => log.push(i),
      (error) => log.push(error.code),
    ),
  );
  async function tick(ms) {
    await nextTurn();
    advance(ms);
    t.mock.timers.tick(ms);
    await nextTurn();
  }
  await tick(0);
  return { queues, turns, log, tick };
}

test("decisions take turns in order, and do not time out while the queue advances", async (t) => {
  const { queues, turns, log, tick } = await queueUp(t, [500, 500, 500, 500]);
  assert.equal(
    new Turn(queues).findQueue(() => ["b", "a"]),
    "a",
  );
  for (const [i, turn] of turns.entries()) {
    await tick(400);
    assert.deepEqual(log.slice(i), [i]);
    turn.finish();
  }
  assert.equal(queues.size, 0);
});

test("a hanging decision loses its turn, and an ended decision leaves the queue", async (t) => {
  const cancel = new AbortController();
  const { queues, turns, log, tick } = await queueUp(t, [9000, cancel.signal, 500, 9000, 9000]);
  cancel.abort();
  await tick(500);
  await tick(500);
  turns[0].finish();
  await tick(0);
  assert.deepEqual(log, [0, "TIMEOUT", "TIMEOUT", 3]);
  for (const turn of turns) turn.finish();
  assert.equal(queues.size, 0);
});

test("a decision that keeps losing to other processes lets the queue advance", async (t) => {
  const { turns, log, tick } = await queueUp(t, [9000, 9000]);
  for (let losses = 0; losses < 9; losses++) {
    assert.deepEqual(log, [0]);
    void turns[0].awaitRetry("a");
    await tick(500);
  }
  assert.deepEqual(log, [0, 1]);
});
