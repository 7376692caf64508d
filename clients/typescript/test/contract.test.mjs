// Runs one suite against the in-memory store, and against the server at STORE_URL.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { describe, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { KeyReusedError, MemoryStore, Store, WrongVersionError } from "sierradb";

const urls = process.env.STORE_URL?.split(",");
const ADDED = { name: "Added" };
const EXPIRED = { name: "Expired", data: 1, metadata: { by: "clock" } };
const DAY_MS = 86_400_000;
const SOON_MS = 300;

const versionsOf = (events) => events.map((event) => Number(event.version));
const namesOf = async (store, stream) => (await store.read(stream)).map((event) => event.name);

/** `pass` lets a number of milliseconds pass on the store's clock. */
function contract(open, pass) {
  const check = (name, body) =>
    test(name, async (t) => {
      const store = await open();
      t.after(() => store.close());
      await body(store, `größe:{${randomUUID()}}`, t);
    });

  check("events are read as they were appended", async (store, stream) => {
    const id = randomUUID();
    const bytes = Buffer.from([0xff, 0]);
    const events = [
      { name: "客户", data: { at: new Date(0), big: 2n ** 60n }, id: id.toUpperCase() },
      { name: "PAYLOAD", data: bytes, metadata: bytes },
      { name: "" },
    ];
    assert.equal(await store.append(stream, events, { metadata: { by: "ada" } }), 2n);
    (await store.read(stream))[1].payload.fill(1);
    const [first, second, third] = await store.read(stream);
    assert.deepEqual([first.id, first.stream, first.name], [id, stream, "客户"]);
    assert.deepEqual(first.data, { at: "1970-01-01T00:00:00.000Z", big: 2n ** 60n });
    assert.deepEqual([second.name, second.payload, second.metadata], ["PAYLOAD", bytes, bytes]);
    assert.deepEqual([third.name, third.data, third.meta], ["", undefined, { by: "ada" }]);
    assert.equal(third.sequence, first.sequence + 2n);
    assert(Math.abs(first.time - Date.now()) < 60_000);
  });

  check("ranges span pages", async (store, stream) => {
    assert.deepEqual(await store.read(stream, { last: 1 }), []);
    await store.append(stream, Array(1003).fill(ADDED));
    assert.equal((await store.read(stream)).length, 1003);
    assert.equal((await store.read(stream, { last: 1001 }))[0].version, 2n);
    assert.deepEqual(versionsOf(await store.read(stream, { last: 2 })), [1001, 1002]);
    assert.deepEqual(versionsOf(await store.read(stream, { after: 1001n })), [1002]);
    assert.deepEqual(await store.read(stream, { after: 5000n }), []);
    assert.equal(await store.fold(stream, 0, (total) => total + 1), 1003);
  });

  check("a wrong version stores nothing", async (store, stream) => {
    const conflict = (current) => ({ constructor: WrongVersionError, current, stream });
    await assert.rejects(store.append(stream, [ADDED], { expected: 0n }), conflict(-1n));
    assert.equal(await store.append(stream, [ADDED, ADDED], { expected: -1n }), 1n);
    await assert.rejects(store.append(stream, [ADDED, ADDED], { expected: -1n }), conflict(1n));
    await assert.rejects(store.append(stream, [ADDED], { expected: 0n }), conflict(1n));
    assert.equal(await store.append(stream, [ADDED], { expected: 1n }), 2n);
  });

  check("invalid arguments store nothing", async (store, stream) => {
    const deadline = (...words) => store.decide((tx) => tx.setDeadline(...words));
    for (const attempt of [
      () => store.append("", [ADDED]),
      () => store.append("a\0", [ADDED]),
      () => store.append("ö".repeat(128), [ADDED]),
      () => store.append("$erased", [ADDED]),
      () => store.append(stream, [ADDED, { name: "ö".repeat(128) }]),
      () => store.append(stream, [{ name: '{"total":12}' }]),
      () => store.append(stream, [{ name: "EXPECTED_VERSION" }]),
      () => store.append(stream, [ADDED, { ...ADDED, id: "17" }]),
      () => store.append(stream, Array(2).fill({ ...ADDED, id: randomUUID() })),
      () => store.append(stream, [ADDED], { expected: 2n ** 64n }),
      () => store.read(""),
      () => store.erase(""),
      () => store.erase("$erased"),
      () => store.erase("$users"),
      () => store.erase("$pending-a"),
      () => deadline("$a", 1, ADDED),
      () => deadline("a".repeat(246), 1, ADDED),
      () => deadline(stream, 3654 * DAY_MS, ADDED),
      () => deadline(stream, new Date(DAY_MS), ADDED),
      () => deadline(stream, new Date(Date.now() + 3654 * DAY_MS), ADDED),
      () => deadline(stream, 1, { ...ADDED, data: Buffer.alloc(2 ** 20), metadata: 1 }),
      () => store.decide((tx) => tx.cancelDeadline("$a")),
    ]) {
      await assert.rejects(attempt, { name: "SierraError", code: "INVALIDARG" }, String(attempt));
    }
    const huge = { ...ADDED, data: Buffer.alloc(2 ** 25 + 1) };
    await assert.rejects(
      store.append(stream, [huge]),
      /^SierraError: ERR argument of 33554433 bytes/,
    );
    assert.deepEqual(await store.read(stream), []);
  });

  check("the streams of a decision need a common tag", async (store) => {
    const id = randomUUID();
    const decide = (read, written) =>
      store.decide(async (tx) => {
        await tx.read(read);
        tx.append(written, ADDED);
      });
    await decide(id, `a{${id}}{b}`);
    await assert.rejects(decide(`{}{${id}}`, id), /INVALIDARG .* same partition key/);
    await assert.rejects(decide(`a-${id}`, `b-${id}`), /INVALIDARG .* same partition key/);
    const outcome = await store.execute((tx) => tx.append(`${id}:{a}`, ADDED));
    assert.equal(outcome.partition, 28);
  });

  check("a repeated event id is a retry or a conflict", async (store, stream) => {
    const [a, b, c] = [1, 2, 3].map((data) => ({ ...ADDED, data, id: randomUUID() }));
    await store.append(stream, [a, b], { expected: -1n });
    assert.equal(await store.append(stream, [a, b], { expected: -1n }), 1n);
    assert.equal(await store.append(stream, [{ ...a, id: a.id.replaceAll("-", "") }]), 0n);
    for (const events of [
      [b, a],
      [a, c],
      [c, b],
      [a, b, c],
      [{ ...a, data: 0 }],
      [{ ...a, metadata: 0 }],
    ]) {
      await assert.rejects(store.append(stream, events), { code: "IDCONFLICT" });
    }
    await assert.rejects(store.append(`other-${stream}`, [a]), { code: "IDCONFLICT" });
    await store.erase(stream);
    assert.equal(await store.append(stream, [{ ...a, data: 0 }]), 0n);
    await assert.rejects(store.append(stream, [{ ...a, name: "Other" }]), { code: "IDCONFLICT" });
    assert.deepEqual(await namesOf(store, stream), ["$erased", "$erased"]);
  });

  check(
    "concurrent decisions see each other, also in a stream that they only read",
    async (store, stream) => {
      const decision = async (tx) =>
        tx.append(stream, { ...ADDED, data: await tx.fold(stream, 0, (total) => total + 1) });
      await Promise.all(Array.from({ length: 8 }, () => store.decide(decision)));
      assert.deepEqual(
        (await store.read(stream)).map((event) => event.data),
        [0, 1, 2, 3, 4, 5, 6, 7],
      );
      const lengths = [];
      await store.decide(async (tx) => {
        if (lengths.push((await tx.read(stream)).length) === 1) await store.append(stream, [ADDED]);
        tx.append(`log-${stream}`, ADDED);
      });
      assert.deepEqual(lengths, [8, 9]);
      assert.deepEqual(await namesOf(store, `log-${stream}`), ["Added"]);
    },
  );

  check("a request key stores one outcome", async (store, stream) => {
    const options = { key: `request-${stream}`, fingerprint: "a" };
    const execute = (changes) =>
      store.execute((tx) => (tx.append(stream, ADDED), "done"), { ...options, ...changes });
    const outcome = { result: "done", versions: { [stream]: 0n } };
    assert.deepEqual(await execute(), { ...outcome, repeated: false });
    assert.deepEqual(await execute(), { ...outcome, repeated: true });
    await assert.rejects(execute({ fingerprint: "b" }), KeyReusedError);
    await store.erase(options.key);
    await assert.rejects(execute(), { code: "ERASED" });
  });

  check("an erasure covers the receipts of its events, and no others", async (store, stream) => {
    const execute = (id) =>
      store.execute((tx) => tx.append(id, ADDED), { key: `request:${id}`, fingerprint: "a" });
    await Promise.all([execute(stream), execute(`other-${stream}`)]);
    assert.equal(await store.erase(stream), 1);
    await assert.rejects(execute(stream), { code: "ERASED" });
    assert.equal((await execute(`other-${stream}`)).repeated, true);
  });

  check("a key needs a fingerprint, and a stored null matches any", async (store, stream) => {
    const key = `request-${stream}`;
    for (const fingerprint of [undefined, null, { path: "/" }]) {
      await assert.rejects(store.execute(assert.fail, { key, fingerprint }), /needs a fingerprint/);
    }
    const data = { fingerprint: null, result: "stored", versions: {} };
    await store.append(key, [{ name: "RequestCompleted", data }]);
    assert.equal((await store.execute(assert.fail, { key, fingerprint: "any" })).result, "stored");
  });

  check("a version above 1 is merged into the metadata", async (store, stream) => {
    const cases = [
      [undefined, undefined, ""],
      [1, { by: 1 }, '{"by":1}'],
      [2, undefined, '{"event_version":"2"}'],
      [2, { big: 2n ** 60n }, '{"big":1152921504606846976,"event_version":"2"}'],
      [3, { event_version: "2", by: 1 }, '{"event_version":"3","by":1}'],
      [2, Buffer.from(" { } "), '{"event_version":"2"}'],
    ];
    await store.append(
      stream,
      cases.map(([eventVersion, metadata]) => ({
        ...ADDED,
        eventVersion,
        metadata,
        id: randomUUID(),
      })),
    );
    assert.deepEqual(
      (await store.read(stream)).map((event) => [event.eventVersion, String(event.metadata)]),
      cases.map(([eventVersion = 1, , json]) => [eventVersion, json]),
    );
    for (const metadata of [null, [1], "{}", Buffer.of(0xff)]) {
      await assert.rejects(
        store.append(stream, [{ ...ADDED, eventVersion: 2, metadata }]),
        /JSON object/,
      );
    }
    for (const eventVersion of [0, 1.5, "2"]) {
      await assert.rejects(store.append(stream, [{ ...ADDED, eventVersion }]), /positive integer/);
    }
  });

  check("a stated version is a decimal string or an integer", async (store, stream) => {
    const metadata = [{ event_version: 4 }, [], Buffer.of(0xff), { event_version: "new" }];
    await store.append(
      stream,
      metadata.map((metadata) => ({ ...ADDED, metadata })),
    );
    const events = await store.read(stream);
    assert.throws(() => events.pop().eventVersion, /event_version must be a whole number/);
    assert.deepEqual(
      events.map((event) => event.eventVersion),
      [4, 1, 1],
    );
  });

  check("erase includes the snapshots, with or without a tag", async (store, tagged) => {
    for (const stream of [tagged, randomUUID()]) {
      let calls = 0;
      const sum = (total, event) => (calls++, total + (event.data ?? 0));
      const snapshots = { name: "total", every: 2 };
      const fold = (options) => store.fold(stream, 0, sum, { snapshots, ...options });
      assert.equal(await store.erase(stream), 0);
      await store.append(stream, Array(2).fill({ ...ADDED, data: 5, metadata: 5 }));
      assert.deepEqual([await fold(), await fold(), calls], [10, 10, 2]);
      assert.deepEqual([await store.erase(stream), await store.erase(stream)], [2, 2]);
      assert.deepEqual(await namesOf(store, `${stream}~`), stream === tagged ? ["$erased"] : []);
      assert.equal(await fold({ allowErased: true }), 0);
      const [{ name, data, meta }] = await store.read(stream);
      assert.deepEqual([name, data, meta], ["$erased", undefined, undefined]);
    }
  });

  check(
    "a fold and a decision fail at an erased event, unless that read allows it",
    async (store, stream) => {
      await store.append(stream, [ADDED]);
      await store.erase(stream);
      await store.append(stream, [ADDED]);
      const snapshots = { name: "count", every: 1 };
      const count = (total) => total + 1;
      const length = async (events) => (await events).length;
      const erased = { name: "ErasedEventError", message: /version 0 of .* allowErased: true/ };
      for (const read of [
        (tx, options) => length(tx.read(stream, options)),
        (tx, options) => length(tx.read(stream, { last: 2, ...options })),
        (tx, options) => tx.fold(stream, 0, count, options),
        (tx, options) => tx.fold(stream, 0, count, { snapshots, ...options }),
        (_, options) => store.fold(stream, 0, count, { snapshots, ...options }),
      ]) {
        let attempts = 0;
        async function decision(tx) {
          attempts++;
          assert.equal(await read(tx, { allowErased: true }), 2);
          tx.append(stream, ADDED);
          await read(tx, { allowTrimmed: true });
        }
        await assert.rejects(store.decide(decision), erased);
        assert.equal(attempts, 1);
        await assert.rejects(
          store.decide((tx) => read(tx, { allowErased: "no" })),
          TypeError,
        );
      }
      assert.equal(await store.decide((tx) => length(tx.read(stream, { after: 0n }))), 1);
      assert.deepEqual(await namesOf(store, stream), ["$erased", "Added"]);
    },
  );

  check("a snapshot that is stored during an erasure is erased", async (store, stream) => {
    await store.append(stream, [ADDED]);
    let erasure;
    const evolve = () => ((erasure = store.erase(stream)), 1);
    await store.fold(stream, 0, evolve, { snapshots: { name: "total", every: 1 } });
    await erasure;
    assert(!(await namesOf(store, `${stream}~`)).includes("Snapshot"));
  });

  check("a deadline fires unless it is cancelled, replaced or erased", async (store, stream) => {
    const set = (tx, id) => tx.setDeadline(id, SOON_MS, EXPIRED);
    const add = (tx, id) => tx.append(id, ADDED);
    const cancel = (tx, id) => tx.cancelDeadline(id);
    const postpone = (tx, id) => tx.setDeadline(id, DAY_MS, EXPIRED);
    const overdue = (tx, id) => tx.setDeadline(id, new Date(Date.now() - DAY_MS), EXPIRED);
    const read = (tx, id) => tx.read(id);
    const cases = [
      { decisions: [[set]], names: ["Expired"] },
      { decisions: [[read, add, set, add]], names: ["Added", "Added", "Expired"] },
      { decisions: [[cancel, set]], names: ["Expired"] },
      { decisions: [[set, cancel]], names: [] },
      { decisions: [[set, postpone]], names: [] },
      { decisions: [[set], [add]], names: ["Added"] },
      { decisions: [[set], [cancel]], names: [] },
      { decisions: [[set], [postpone]], names: [] },
      { decisions: [[overdue], [add]], names: ["Expired", "Added"] },
      { decisions: [[set], [(_, id) => store.erase(id)]], names: [] },
    ];
    for (const [i, { decisions }] of cases.entries()) {
      for (const steps of decisions) {
        await store.decide(async (tx) => {
          for (const step of steps) await step(tx, `${i}-${stream}`);
        });
      }
    }
    await pass(store, SOON_MS);
    for (const [i, { names }] of cases.entries()) {
      await store.append(`${i}-${stream}`, [ADDED]); // follows the event of an overdue deadline
      assert.deepEqual(await namesOf(store, `${i}-${stream}`), [...names, "Added"], `case ${i}`);
    }
    const [{ data, meta }] = await store.read(`0-${stream}`);
    assert.deepEqual([data, meta], [1, { by: "clock" }]);
  });

  check(
    "a deadline's event gets its id, unless another event has that id",
    async (store, stream) => {
      const [free, taken] = [randomUUID(), randomUUID()];
      const set = (id, ms) => store.decide((tx) => tx.setDeadline(stream, ms, { ...EXPIRED, id }));
      await set(free, 0);
      await set(free, 0);
      await assert.rejects(set(free, 1), { code: "IDCONFLICT" });
      await store.append(stream, [{ ...ADDED, id: taken }]);
      const setAgain = async (tx) => {
        await tx.read(stream);
        tx.setDeadline(stream, 0, { ...EXPIRED, id: free });
      };
      await assert.rejects(store.decide(setAgain), { code: "IDCONFLICT" });
      await set(taken, 0);
      await store.append(stream, [ADDED]);
      const ids = (await store.read(stream)).map((event) => event.id);
      assert.deepEqual([ids[0], ids[1], new Set(ids).size], [free, taken, 4]);
    },
  );

  check("a closed store and an aborted signal reject a call", async (store, stream) => {
    const signal = AbortSignal.abort();
    await assert.rejects(store.append(stream, [ADDED], { signal }), { outcomeUnknown: false });
    assert.deepEqual(await store.read(stream), []);
    await store.close();
    await assert.rejects(store.read(stream), { code: "CLOSED" });
  });
}

describe("the contract, in memory", () =>
  contract(
    () => new MemoryStore({ frozen: true }),
    (store, ms) => store.advance(ms),
  ));

describe("the contract, with a server", { skip: !urls && "STORE_URL is not set" }, () =>
  contract(
    () => Store.connect(urls),
    (_, ms) => sleep(ms + 10),
  ),
);

describe("MemoryStore", () => {
  test("the clock is the real time plus all advances, and never goes back", async (t) => {
    let now = Date.now();
    t.mock.method(Date, "now", () => now);
    const store = new MemoryStore();
    const start = (now += 100);
    await store.decide((tx) => {
      tx.append("early{a}", ADDED);
      tx.setDeadline("early{a}", new Date(now + DAY_MS), EXPIRED);
      tx.setDeadline("late{a}", DAY_MS + 50, EXPIRED);
    });
    now += 10;
    store.advance(DAY_MS);
    const timesOf = async (stream) => (await store.read(stream)).map(({ time }) => time - start);
    assert.deepEqual([await timesOf("early{a}"), await timesOf("late{a}")], [[0, DAY_MS], []]);
    now += 90;
    assert.deepEqual(await timesOf("late{a}"), [DAY_MS + 50]);
    now -= 1000;
    await store.append("end", [ADDED]);
    assert.deepEqual(await timesOf("end"), [DAY_MS + 100]);
  });

  test("only advance moves a frozen clock, and deadlines fire in order at their due time", async () => {
    const store = new MemoryStore({ frozen: true });
    await store.decide((tx) => {
      tx.append("start{a}", ADDED);
      tx.setDeadline("late{a}", 2 * DAY_MS, EXPIRED);
      tx.setDeadline("early{a}", DAY_MS, EXPIRED);
    });
    store.advance(DAY_MS - 1);
    assert.deepEqual(await store.read("early{a}"), []);
    store.advance(2 * DAY_MS + 1);
    await store.append("end{a}", [ADDED]);
    const streams = ["start{a}", "early{a}", "late{a}", "end{a}"];
    const events = (await Promise.all(streams.map((stream) => store.read(stream)))).flat();
    assert.deepEqual(
      events.map(({ time }) => (time - events[0].time) / DAY_MS),
      [0, 1, 2, 3],
    );
    assert.deepEqual(
      events.map(({ sequence }) => sequence),
      [0n, 1n, 2n, 3n],
    );
    assert.deepEqual(await new MemoryStore().read("start{a}"), []);
  });

  test("misuse fails at once", async () => {
    const store = new MemoryStore();
    const handler = () => {};
    for (const attempt of [
      () => store.follow().next(),
      () => store.project("a", {}, { handler }),
      () => store.waitFor("a", {}, {}),
      () => store.reset("a", {}, handler),
      () => store.work("a", handler),
    ]) {
      await assert.rejects(attempt, /call your handler with the events of read/);
    }
    await assert.rejects(MemoryStore.connect(), /use new MemoryStore/);
    assert.throws(() => new MemoryStore("a URL"), TypeError);
    for (const ms of [-1, Infinity, 1e16]) assert.throws(() => store.advance(ms), RangeError);
    for (const ms of [undefined, new Date(), "1h"])
      assert.throws(() => store.advance(ms), TypeError);
  });
});
