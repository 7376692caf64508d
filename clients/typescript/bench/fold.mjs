// Compares a decision on 100,000 events with a read of 1,000 events: node --expose-gc fold.mjs URL
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { Store } from "sierradb";

const EVERY = 1000;
const PAGES = 100;
const ROUNDS = 200;
const ADDED = { name: "Added", data: { sku: "A-17", quantity: 2, note: "x".repeat(90) } };

const [url] = process.argv.slice(2);
assert(url && globalThis.gc, "usage: node --expose-gc fold.mjs URL");
const store = await Store.connect(url);
const [long, short] = [randomUUID(), randomUUID()];
const evolve = (total, event) => total + event.data.quantity;
const fill = (stream, count) => store.append(stream, Array(count).fill(ADDED));

function decide() {
  return store.decide(async (tx) => {
    await tx.fold(long, 0, evolve, { snapshots: { name: "quantity", every: EVERY } });
    tx.append(long, ADDED);
  });
}

/** Prints the median times of the decision and the read, which alternate. */
async function compare(label) {
  const times = [[], []];
  for (let round = 0; round < ROUNDS; round++) {
    for (const [i, action] of [decide, () => store.read(short)].entries()) {
      const start = performance.now();
      await action();
      times[i].push(performance.now() - start);
    }
  }
  const [decision, read] = times.map((each) => each.sort((a, b) => a - b)[ROUNDS / 2].toFixed(2));
  console.log(`${label}: decision ${decision} ms, read ${read} ms`);
}

function liveBytes() {
  globalThis.gc();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

async function printPeakMemory() {
  const before = liveBytes();
  const peak = await store.fold(long, 0, (peak, { version }) =>
    version % 5000n === 999n ? Math.max(peak, liveBytes()) : peak,
  );
  console.log(`live memory of a full replay: ${((peak - before) / 2 ** 20).toFixed(1)} MB`);
}

await fill(short, EVERY);
for (let page = 0; page < PAGES; page++) await fill(long, EVERY);
await printPeakMemory();
await decide();
await compare(`tails of up to ${ROUNDS} events`);
await fill(long, EVERY - 2 * ROUNDS - 1);
await compare(`tails of ${EVERY - ROUNDS} to ${EVERY - 1} events`);
await store.close();
