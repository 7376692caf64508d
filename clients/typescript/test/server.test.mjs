// Needs a server at STORE_URL.
import assert from "node:assert/strict";
import { createHash, randomUUID } from "node:crypto";
import { after, before, beforeEach, describe, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { createClient } from "redis";
import { KeyReusedError, Store, TrimmedError } from "sierradb";
import { Connection } from "../dist/connection.js";
import { gate } from "./fake-node.mjs";

const urls = process.env.STORE_URL?.split(",");
const ADDED = { name: "Added" };

describe("with a server", { skip: !urls && "STORE_URL is not set" }, () => {
  let store, redis, stream, key;
  const send = (...command) => redis.sendCommand(command);
  const fill = (count, options) => store.append(stream, Array(count).fill(ADDED), options);
  const versionsOf = (events) => events.map((event) => Number(event.version));
  const decideOn = (range) => store.decide((tx) => tx.read(stream, range)).then(versionsOf);

  before(async () => {
    store = await Store.connect(urls);
    redis = await createClient({ url: urls[0], RESP: 3 }).connect();
  });
  after(() => Promise.all([store.close(), redis.close()]));
  beforeEach(() => {
    stream = `größe-{${randomUUID()}}`;
    key = `request-${stream}`;
  });

  test("racing repetitions store one request, and all get its outcome", async () => {
    const log = `log-${stream}`;
    await store.append(log, [ADDED]);
    async function decision(tx) {
      assert.deepEqual(await tx.read(stream), []);
      tx.append(stream, ADDED, { ...ADDED, metadata: "own" });
      tx.append(log, ADDED);
      return new Date(0);
    }
    const options = { key, fingerprint: "客户", metadata: { trace: 1 } };
    const outcomes = await Promise.all(
      Array.from({ length: 8 }, () => store.execute(decision, options)),
    );

    const result = "1970-01-01T00:00:00.000Z";
    assert.equal(outcomes.filter((outcome) => !outcome.repeated).length, 1);
    for (const outcome of outcomes) {
      assert.equal(outcome.result, result);
      assert.deepEqual(outcome.versions, { [stream]: 1n, [log]: 1n });
    }
    assert.deepEqual(
      (await store.read(stream)).map((event) => event.meta),
      [{ trace: 1 }, "own"],
    );
    const [receipt] = await store.read(key);
    for (const { partition, sequence } of outcomes) {
      assert.deepEqual([partition, sequence], [receipt.partition, receipt.sequence]);
    }
    const fingerprint = createHash("sha256").update("客户").digest("hex");
    assert.deepEqual(receipt.data, { fingerprint, result, versions: { [stream]: 1, [log]: 1 } });
    await assert.rejects(store.execute(decision, { key, fingerprint: "other" }), KeyReusedError);
  });

  test("a key needs its own stream with the decision's tag", async () => {
    const decision = (tx) => tx.append(stream, ADDED);
    await assert.rejects(store.execute(decision, { key: randomUUID(), fingerprint: "" }), /tag/);
    await assert.rejects(store.execute(decision, { key: stream, fingerprint: "" }), /own stream/);
    assert.deepEqual(await store.read(stream), []);
  });

  test("a repeated event id succeeds with a warning", async (t) => {
    const warn = t.mock.method(console, "warn", () => {});
    const id = randomUUID();
    for (const expectedWarnings of [0, 1, 2]) {
      const { versions } = await store.execute(async (tx) => {
        if (expectedWarnings < 2) await tx.read(stream);
        tx.append(stream, { ...ADDED, id });
      });
      assert.equal(versions[stream], 0n);
      const warnings = warn.mock.calls.filter((call) => /request key/.test(call.arguments[0]));
      assert.equal(warnings.length, expectedWarnings);
    }
  });

  test("ranges span pages, and only their own events must remain", async () => {
    await fill(600);
    await fill(600);
    assert.equal((await decideOn()).length, 1200);
    assert.equal((await decideOn({ last: 1100 }))[0], 100);
    await send("ETRIM", stream, "KEEP", "2");
    assert.deepEqual(await decideOn({ after: 1197n }), [1198, 1199]);
    assert.deepEqual(await decideOn({ last: 2 }), [1198, 1199]);
    assert.deepEqual(await decideOn({ after: 1198n, last: 5 }), [1199]);
    assert.deepEqual(await decideOn({ after: 1199n }), []);
    for (const range of [{}, { after: 1196n }, { after: 1200n }, { last: 3 }]) {
      await assert.rejects(decideOn(range), TrimmedError);
    }
  });

  test("a deleted stream is empty, continues its versions, and outdates snapshots", async () => {
    await fill(2);
    await send("ETRIM", stream, "ALL");
    assert.equal(await fill(2, { expected: -1n }), 3n);
    await assert.rejects(fill(2, { expected: -1n }), { current: 3n, stream });
    assert.deepEqual(await decideOn(), [2, 3]);
    assert.deepEqual(await decideOn({ last: 5 }), [2, 3]);
    await assert.rejects(decideOn({ after: 1n }), TrimmedError);
  });

  test("a further attempt forgets trimmed and deleted events", async () => {
    await fill(2);
    const changes = [
      () => fill(1).then(() => send("ETRIM", stream, "KEEP", "2")),
      () => send("ETRIM", stream, "ALL"),
    ];
    const seen = [];
    await store.decide(async (tx) => {
      seen.push(versionsOf(await tx.read(stream, { allowTrimmed: true })));
      await changes.shift()?.();
      tx.append(stream, ADDED);
    });
    assert.deepEqual(seen, [[0, 1], [1, 2], []]);
  });

  test("a further attempt sees an erasure", async () => {
    await fill(2);
    const names = await store.decide(async (tx) => {
      const events = await tx.read(stream, { allowErased: true });
      if (events.length === 2) await store.erase(stream).then(() => fill(1));
      tx.append(stream, ADDED);
      return events.map((event) => event.name);
    });
    assert.deepEqual(names, ["$erased", "$erased", "Added"]);
  });

  test("the server is recognized as one that needs no empty transaction", async (t) => {
    await fill(1);
    const sent = t.mock.method(Connection.prototype, "send");
    await fill(2);
    assert.deepEqual(
      sent.mock.calls[0].arguments[0].map(([name]) => name),
      ["MULTI", "EAPPEND", "EAPPEND", "EXEC"],
    );
  });

  test("a decision appends to a stream named like an option", async () => {
    const { result, versions } = await store.execute(async (tx) => {
      tx.append("metadata", ADDED, ADDED);
      return (await tx.read("metadata")).length;
    });
    assert.deepEqual(versions, { metadata: BigInt(result + 1) });
  });

  test("a deadline fires, and reaches a follower", async () => {
    await store.decide(async (tx) => {
      await tx.read(stream);
      tx.setDeadline(stream, 1, { name: "Due", data: Uint8Array.of(0, 255) });
    });
    for await (const { events } of store.follow("", { name: stream, prefixes: [stream] })) {
      if (events.length === 0) continue;
      assert.deepEqual([events[0].stream, events[0].payload], [stream, Buffer.of(0, 255)]);
      break;
    }
  });

  test("an outcome has the position of its last event, which comparisons ignore", async () => {
    const outcome = await store.execute(async (tx) => {
      tx.append(stream, ADDED, ADDED);
      return (await tx.read(stream)).length;
    });
    const [, last] = await store.read(stream);
    assert.deepEqual([outcome.partition, outcome.sequence], [last.partition, last.sequence]);
    assert.deepEqual(outcome, { result: 0, versions: { [stream]: 1n }, repeated: false });
  });

  test("a burst of decisions on two streams, in either order, takes turns", async () => {
    let runs = 0;
    const streams = [stream, `other-${stream}`];
    async function sell(tx, order) {
      runs++;
      for (const each of order) {
        await tx.read(each, { last: 1 });
        tx.append(each, ADDED);
      }
    }
    const orders = Array.from({ length: 100 }, (_, i) => (i % 2 ? streams : streams.toReversed()));
    await Promise.all(orders.map((order) => store.decide((tx) => sell(tx, order))));
    assert.equal((await store.read(stream)).length, 100);
    assert(runs < 400, `${runs} runs`);
  });

  test("a deadline takes a time, and can be cancelled", async () => {
    const due = new Date(Date.now() + 3_600_000);
    const isPending = async () =>
      JSON.stringify(await send("ELATERS", "PREFIX", stream)).includes(due.getTime());
    const outcome = await store.execute((tx) => tx.setDeadline(stream, due, ADDED));
    assert.equal(outcome.sequence, undefined);
    assert(await isPending());
    await store.decide((tx) => tx.cancelDeadline(stream));
    assert(!(await isPending()));
  });

  test("a follower can start at the latest event", async () => {
    await fill(1);
    for await (const { events } of store.follow("", { prefixes: [stream], start: "latest" })) {
      if (events.length > 0) return assert.equal(events[0].version, 1n);
      await fill(1);
    }
  });

  test("other streams continue beside a hanging handler, and a stop repeats nothing", async () => {
    const [group, hang, handled] = [randomUUID(), gate(), []];
    async function handle({ name }, stop) {
      if (name === "Hangs") {
        await store.append(`${stream}-other`, [ADDED]);
        await hang;
      } else {
        stop.abort();
        hang.open();
      }
      handled.push(name);
    }
    await store.append(stream, [{ name: "Hangs" }, { name: "Follows" }]);
    for (const stop of [new AbortController(), new AbortController()]) {
      const options = { prefixes: [stream], concurrency: 2, signal: stop.signal };
      await store.work(group, (event) => handle(event, stop), options);
    }
    assert.deepEqual(handled, ["Added", "Hangs", "Follows"]);
  });

  test("only a new group takes the options, and the next worker gets the unbegun events", async (t) => {
    const warnings = t.mock.method(console, "warn", () => {}).mock;
    const name = randomUUID();
    const group = async () => (await send("ESUBS", "GROUPS")).find((each) => each.group === name);
    const handled = [];
    function handleOne(options) {
      const stop = new AbortController();
      const handler = (event) => {
        handled.push(event);
        stop.abort();
      };
      return store.work(name, handler, { ...options, prefixes: [stream], signal: stop.signal });
    }
    await fill(1);
    const first = handleOne({ start: "latest", maxDeliveries: 3 });
    while (!(await group())?.members.length) await Promise.race([first, sleep(50)]);
    await fill(3);
    await first;
    await handleOne({ start: new Date(0), maxDeliveries: 7 });
    assert.deepEqual(versionsOf(handled), [1, 2]);
    assert.equal((await group()).max_deliveries, 3);
    const commands = warnings.calls.flatMap((call) => /EGROUP.*/.exec(call.arguments) ?? []);
    assert.deepEqual(commands, [`EGROUP ${name} MAXDELIVERIES 7 BACKOFF 1000`]);
  });
});
