import assert from "node:assert/strict";
import { test } from "node:test";
import { ExpiryDetector } from "../dist/projection/expiry.js";

const HASH = [0, 0, 0, 0];

/** Returns the token of one partition, for a sequence from 1 to 127. */
function tokenAt(next) {
  return Buffer.of(1, ...HASH, 1, next, ...HASH, ...HASH).toString("base64url");
}

/** Returns a function that judges a page from `start` to before `end` with events at `sequences`. */
function detectorOf(prefixes, tombstones) {
  const rows = tombstones.map(({ name, ...fields }, version) => [
    version,
    name,
    JSON.stringify(fields),
    "",
    "",
    0,
    0,
    10_000 + version,
  ]);
  const call = {
    read([[, , newest, , , count]]) {
      const older = rows.filter(([version]) => newest === "+" || version <= newest);
      const page = older.reverse().slice(0, count);
      judge.rowsRead += page.length;
      return [["events", page]];
    },
  };
  const detector = new ExpiryDetector(prefixes);
  function judge(start, end, sequences = []) {
    const events = sequences.map((sequence) => ({ partition: 0, sequence: BigInt(sequence) }));
    return detector.describeLoss(call, tokenAt(start), { token: tokenAt(end), events });
  }
  judge.rowsRead = 0;
  return judge;
}

function expired(prefix, except = [], first_sequence = 3, last_sequence = 4) {
  return { name: "PrefixExpired", prefix, except, first_sequence, last_sequence };
}

test("a retention policy matters only if it can cover a selected stream", async () => {
  for (const [prefixes, tombstone, matters] of [
    [["order-"], expired("request:"), false],
    [["order-"], expired("", ["ord*"]), false],
    [[], expired("$deadline-"), false],
    [[], expired("request:"), false],
    [["request:"], expired(""), false],
    [[], expired("req"), true],
    [["order-"], expired("", ["order-"]), true],
    [["order-"], expired("order-1"), true],
  ]) {
    const loss = await detectorOf(prefixes, [tombstone])(1, 9);
    assert.equal(loss !== undefined, matters, JSON.stringify([prefixes, tombstone]));
  }
});

test("the trim of snapshots, system streams and receipts never matters", async () => {
  for (const stream of ["order-1", "order-1~", "$own", "request:{ada}:1"]) {
    const versions = { first_version: 0, last_version: 1 };
    const tombstone = { ...expired(), name: "StreamTrimmed", stream, ...versions };
    const loss = await detectorOf([], [tombstone])(1, 9);
    assert.equal(loss !== undefined, stream === "order-1", stream);
  }
});

test("a page that skips only the first events of a trim lacks events", async () => {
  const fields = { stream: "order-1", first_version: 0, last_version: 1 };
  const trim = { ...expired("", [], 3, 50), name: "StreamTrimmed", ...fields };
  assert.match(await detectorOf(["order-"], [trim])(1, 9), /order-1/);
  assert.equal(await detectorOf(["order-"], [trim])(1, 60, [3, 50]), undefined);
});

test("a retention policy matters only up to the last event of an application", async () => {
  const judge = (events_end) => detectorOf([], [{ ...expired("", [], 0, 20), events_end }]);
  assert.equal(await judge(0)(1, 9), undefined);
  assert.equal(await judge(5)(5, 9), undefined);
  assert.match(await judge(5)(4, 9), /streams \*/);
});

test("passed and received sequences do not count, until the position moves back", async () => {
  const judge = detectorOf(["order-"], [expired("order-"), expired("request:", [], 0, 99)]);
  assert.equal(await judge(1, 9, [3, 4]), undefined);
  assert.equal(await judge(3, 9, [3, 4]), undefined);
  assert.equal(await judge(5, 9), undefined);
  assert.match(await judge(3, 9, [3]), /order-\*/);
});

test("many tombstones are read once", async () => {
  const judge = detectorOf(
    ["order-"],
    Array.from({ length: 2500 }, (_, i) => expired(`s${i}`, [], 10 + i, 10 + i)),
  );
  assert.equal(await judge(1, 10), undefined);
  assert.equal(await judge(10, 11), undefined);
  assert.equal(judge.rowsRead, 2501);
});

test("a gap without a readable tombstone is reported", async () => {
  assert.match(await detectorOf(["order-"], [])(1, 9), /lost.*permission/);
});
