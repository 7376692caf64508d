// Needs the OpenTelemetry SDK. The tests of handlers need a server at STORE_URL.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { afterEach, describe, test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { context, SpanKind, SpanStatusCode, trace } from "@opentelemetry/api";
import { AsyncLocalStorageContextManager } from "@opentelemetry/context-async-hooks";
import {
  InMemorySpanExporter,
  SimpleSpanProcessor,
  TracerProvider,
} from "@opentelemetry/sdk-trace";
import { Delay, MemoryStore, ProjectionError, Store } from "sierradb";
import { postgres, sqlite } from "./databases.mjs";
import { optionsOf, url } from "./read-model.mjs";

const ADDED = { name: "Added" };

/** Registers an SDK, and returns a function that lists the finished spans of handlers. */
function startSdk() {
  const exporter = new InMemorySpanExporter();
  const spanProcessors = [new SimpleSpanProcessor({ exporter })];
  trace.setGlobalTracerProvider(new TracerProvider({ spanProcessors }));
  context.setGlobalContextManager(new AsyncLocalStorageContextManager());
  return () => exporter.getFinishedSpans().filter((span) => span.kind === SpanKind.CONSUMER);
}

function traceparentOf(span) {
  const { traceId, spanId } = span.spanContext();
  return `00-${traceId}-${spanId}-01`;
}

/** Runs an action in a new trace, and returns the metadata that the trace should add. */
function inRequest(action) {
  return trace.getTracer("test").startActiveSpan("request", async (span) => {
    await action();
    return { traceparent: traceparentOf(span), correlation_id: span.spanContext().traceId };
  });
}

const attributesOf = (consumer) => ({
  "messaging.system": "sierradb",
  "messaging.operation.name": "process",
  "messaging.operation.type": "process",
  "messaging.consumer.group.name": consumer,
});

const metaOf = async (store, stream) => (await store.read(stream)).map((event) => event.meta);

afterEach(() => {
  trace.disable();
  context.disable();
});

test("the trace is merged only into JSON objects, of events without an id", async () => {
  startSdk();
  const store = new MemoryStore({ tracing: true });
  const own = { correlation_id: null, traceparent: "own" };
  const metadata = [undefined, {}, { big: 2n ** 60n }, own, null, [1], "{", Buffer.from("{}")];
  const events = metadata.map((metadata) => ({ ...ADDED, metadata }));
  const added = await inRequest(() =>
    store.append("a", [...events, { ...ADDED, id: randomUUID() }]),
  );
  assert.deepEqual(await metaOf(store, "a"), [
    added,
    added,
    { big: 2n ** 60n, ...added },
    own,
    null,
    [1],
    "{",
    {},
    undefined,
  ]);
  assert.deepEqual(metadata[1], {});
});

test("a decision captures the trace once, for its events, deadline and receipt", async () => {
  startSdk();
  const store = new MemoryStore({ tracing: true });
  await store.append("{a}", [ADDED]);
  const decision = (tx) =>
    inRequest(async () => {
      await tx.fold("{a}", 0, (total) => total + 1, { snapshots: { name: "total", every: 1 } });
      tx.append("{a}", ADDED);
      tx.setDeadline("{a}", 0, ADDED);
    });
  const added = await inRequest(() =>
    store.execute(decision, { key: "request{a}", fingerprint: "", metadata: { by: "客户" } }),
  );
  const expected = { by: "客户", ...added };
  assert.deepEqual(await metaOf(store, "{a}"), [undefined, expected, expected]);
  assert.deepEqual(await metaOf(store, "request{a}"), [expected]);
  assert.equal((await metaOf(store, "{a}~"))[0].traceparent, undefined);
});

test("nothing is added without an SDK, or without the option", async () => {
  const [traced, plain] = [new MemoryStore({ tracing: true }), new MemoryStore()];
  await inRequest(() => traced.append("a", [ADDED]));
  startSdk();
  await inRequest(() => plain.append("a", [ADDED]));
  assert.deepEqual(
    [await metaOf(traced, "a"), await metaOf(plain, "a")],
    [[undefined], [undefined]],
  );
  assert.throws(() => new MemoryStore({ tracing: "yes" }), /tracing must be true or false/);
});

test("only the option loads OpenTelemetry, and a missing package is named", () => {
  const program = `
    const { Module } = require("node:module");
    const load = Module.prototype.require;
    Module.prototype.require = function (id) {
      return load.call(this, this.id.includes("node_modules") ? id : id.replace("@opentelemetry", "@missing"));
    };
    const { MemoryStore } = require("sierradb");
    new MemoryStore().append("a", [{ name: "Added" }]).then(() => {
      console.log("appended");
      new MemoryStore({ tracing: true });
    }).catch((error) => console.log(error.message));`;
  const output = execFileSync(process.execPath, ["--eval", program], { encoding: "utf8" });
  assert.match(output, /^appended\n.*npm install @opentelemetry\/api\n$/);
});

describe("with a server", { skip: !url && "STORE_URL is not set" }, () => {
  async function setUp(t) {
    t.mock.method(console, "warn", () => {});
    const store = await Store.connect(url, { tracing: true });
    t.after(() => store.close());
    const stream = randomUUID();

    /** Runs a worker until the handler has been called `count` times. */
    function work(count, handler) {
      const stop = new AbortController();
      const options = { prefixes: [stream], concurrency: 4, signal: stop.signal };
      const counting = (event) => {
        if (--count === 0) stop.abort();
        return handler(event);
      };
      return store.work(stream, counting, options);
    }
    return { store, stream, work };
  }

  test("concurrent handlers link to their events' traces, and continue their correlation", async (t) => {
    const spans = startSdk();
    const { store, stream, work } = await setUp(t);
    const origins = [];
    for (const i of [0, 1])
      origins.push(await inRequest(() => store.append(`${stream}-${i}`, [ADDED])));
    await store.fold(`${stream}-0`, 0, () => 1, { snapshots: { name: "total", every: 1 } });
    await inRequest(() =>
      work(2, async (event) => {
        await nextTurn();
        await store.decide((tx) => tx.append(`effect-${event.stream}`, ADDED));
      }),
    );
    assert.equal(spans().length, 2);
    for (const [i, { traceparent, correlation_id }] of origins.entries()) {
      const span = spans().find(({ links }) => links[0].context.traceId === correlation_id);
      assert(traceparent.includes(span.links[0].context.spanId));
      assert.deepEqual([span.name, span.parentSpanContext], [`process ${stream}`, undefined]);
      const [{ id }] = await store.read(`${stream}-${i}`);
      assert.deepEqual(await metaOf(store, `effect-${stream}-${i}`), [
        { traceparent: traceparentOf(span), correlation_id, causation_id: id },
      ]);
    }
    await store.append(`later-${stream}`, [ADDED]);
    assert.deepEqual(await metaOf(store, `later-${stream}`), [undefined]);
  });

  test("without an SDK, a handler continues the correlation of any metadata", async (t) => {
    const { store, stream, work } = await setUp(t);
    const metadata = [
      { correlation_id: "order-7" },
      { correlation_id: 7, traceparent: [] },
      null,
      Buffer.from([0xff]),
      undefined,
    ];
    await store.append(
      stream,
      metadata.map((metadata) => ({ ...ADDED, metadata })),
    );
    await work(metadata.length, () => store.append(`effect-${stream}`, [ADDED]));
    const ids = (await store.read(stream)).map((event) => event.id);
    assert.deepEqual(
      await metaOf(store, `effect-${stream}`),
      ids.map((id, i) => ({ correlation_id: i === 0 ? "order-7" : id, causation_id: id })),
    );
  });

  test("a failure is recorded on the span, but a delay is not", async (t) => {
    const spans = startSdk();
    const { store, stream, work } = await setUp(t);
    const traceparent = `00-${"0".repeat(32)}-${"0".repeat(16)}-01`;
    await store.append(stream, [{ ...ADDED, metadata: { traceparent } }]);
    const errors = [new Delay(1, "later"), new RangeError("broken")];
    await work(2, () => Promise.reject(errors.shift()));
    assert.deepEqual(
      spans().map(({ status, events, links, attributes }) => [
        status.code,
        events.length,
        links.length,
        attributes["error.type"],
      ]),
      [
        [SpanStatusCode.UNSET, 0, 0, undefined],
        [SpanStatusCode.ERROR, 1, 0, "RangeError"],
      ],
    );
  });

  test(
    "a page links to at most 128 spans, and its handlers keep their causes",
    optionsOf(sqlite),
    async (t) => {
      const spans = startSdk();
      const { store, stream } = await setUp(t);
      const events = Array.from({ length: 200 }, (_, i) => {
        const traceparent = `00-${"a".repeat(32)}-${String(i + 1).padStart(16, "0")}-01`;
        return { ...ADDED, metadata: { traceparent } };
      });
      await store.append(stream, events);
      const db = sqlite.create(t)();
      db.exec("CREATE TABLE unused (id)");
      const effects = new MemoryStore({ tracing: true });
      await store.project("model", db, {
        handler: () => void effects.append("effects", [ADDED]),
        filter: { prefixes: [stream], names: ["Added"] },
        tables: ["unused"],
        untilCaughtUp: true,
      });
      assert.deepEqual(
        spans().map(({ links, droppedLinksCount }) => [links.length, droppedLinksCount]),
        [[128, 0]],
      );
      assert.deepEqual(
        (await metaOf(effects, "effects")).map((meta) => meta.causation_id),
        (await store.read(stream)).map((event) => event.id),
      );
    },
  );

  for (const driver of [sqlite, postgres]) {
    test(
      `each page of a read model in ${driver.name} has one span`,
      optionsOf(driver),
      async (t) => {
        const spans = startSdk();
        const { store, stream } = await setUp(t);
        const db = (await driver.create(t))();
        await driver.run(db, "CREATE TABLE unused (id INTEGER)");
        const active = [];
        const note = () => active.push(trace.getActiveSpan());
        // Like the query of a query builder, which runs each time that it is awaited.
        const handler = driver === sqlite ? note : () => ({ then: (resolve) => resolve(note()) });
        const project = (handler) =>
          store.project("model", db, {
            handler,
            onDeletion: handler,
            filter: { prefixes: [stream], names: ["Added"] },
            tables: ["unused"],
            untilCaughtUp: true,
          });

        const { correlation_id } = await inRequest(() => store.append(stream, [ADDED, ADDED]));
        await assert.rejects(
          project(() => assert.fail("broken")),
          ProjectionError,
        );
        await project(handler);
        await store.erase(stream);
        await project(handler);
        const [failed, ...others] = spans();
        assert.equal(failed.status.code, SpanStatusCode.ERROR);
        assert.equal(failed.attributes["error.type"], "AssertionError");
        assert.deepEqual(active.map(traceparentOf), [others[0], ...others].map(traceparentOf));
        assert.deepEqual(others[0].attributes, {
          ...attributesOf("model"),
          "messaging.batch.message_count": 2,
        });
        assert.deepEqual(
          others.map(({ name, links }) => [name, ...links.map((link) => link.context.traceId)]),
          [["process model", correlation_id], ["process model"]],
        );
        if (driver === sqlite)
          await assert.rejects(
            project(async () => {}),
            /must be synchronous/,
          );
      },
    );
  }
});
