// The conformance driver of the TypeScript client. clients/conformance/README.md describes its operations.
import { createInterface } from "node:readline";
import { DatabaseSync } from "node:sqlite";
import { context, propagation, ROOT_CONTEXT, trace } from "@opentelemetry/api";
import { AsyncLocalStorageContextManager } from "@opentelemetry/context-async-hooks";
import { W3CTraceContextPropagator } from "@opentelemetry/core";
import { InMemorySpanExporter, SimpleSpanProcessor, TracerProvider } from "@opentelemetry/sdk-trace";
import pg from "pg";
import { createClient } from "redis";
import { Store } from "sierradb";

const exporter = new InMemorySpanExporter();
const provider = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] });
trace.setGlobalTracerProvider(provider);
context.setGlobalContextManager(new AsyncLocalStorageContextManager());
propagation.setGlobalPropagator(new W3CTraceContextPropagator());

const namedClients = new Map();

// Each operation fills `result`, which thus also holds what the operation has seen before an error.
const operations = {
  async connect(_, { client, addresses, timeoutMillis }) {
    const urls = addresses.map((address) => `redis://${address}`);
    const store = await Store.connect(urls, { signal: AbortSignal.timeout(timeoutMillis) });
    namedClients.set(client, { store, timeoutMillis });
  },

  async append(store, { stream, events, expected, trace: headers = {}, client }, result) {
    const version = expected === undefined ? undefined : BigInt(expected);
    const options = { expected: version, signal: limitOf(client) };
    result.version = await context.with(propagation.extract(ROOT_CONTEXT, headers), () =>
      store.append(stream, events.map(newEvent), options),
    );
  },

  async read(store, { stream, after, last, allowTrimmed, bytes, client }, result) {
    const range = { after: after === undefined ? undefined : BigInt(after), last };
    const events = await store.read(stream, { ...range, allowTrimmed, signal: limitOf(client) });
    result.events = events.map((event) => describe(event, bytes));
  },

  async erase(store, { stream }, result) {
    result.count = await store.erase(stream);
  },

  async fold(store, { stream, initial = [], snapshots, allowTrimmed, allowErased }, result) {
    result.applied = 0;
    const evolve = (state, event) => {
      result.applied++;
      state.push(event.data ? event.data.value : event.name);
      return state;
    };
    result.state = await store.fold(stream, () => [...initial], evolve, {
      snapshots,
      allowTrimmed,
      allowErased,
    });
  },

  async execute(store, request, result) {
    const { key, fingerprint, read = [], append = [], allowErased } = request;
    result.attempts = 0;
    const decision = async (tx) => {
      result.attempts++;
      for (const stream of read) await tx.read(stream, { allowErased });
      for (const { stream, events } of append) tx.append(stream, ...events.map(newEvent));
      return request.result;
    };
    const outcome = await store.execute(decision, { key, fingerprint });
    result.result = outcome.result;
    result.versions = outcome.versions;
    result.repeated = outcome.repeated;
  },

  async follow(store, request, result) {
    const { token, allowExpired } = request;
    result.events = [];
    for await (const page of store.follow(token, { ...filterOf(request), allowExpired })) {
      result.events.push(...page.events.map((event) => describe(event)));
      result.token = page.token;
      if (page.caughtUp) return;
    }
  },

  async work(store, request, result) {
    const { group, until, allowExpired, deleteStreams } = request;
    const awaited = new Set(until);
    const stop = new AbortController();
    result.events = [];
    const handle = async (event) => {
      if (deleteStreams) await deleteStream(event.stream);
      result.events.push(describe(event));
      awaited.delete(event.data?.value);
      if (awaited.size === 0) stop.abort();
    };
    await store.work(group, handle, { ...filterOf(request), allowExpired, signal: stop.signal });
  },

  async project(store, request) {
    const { name, database, tables, allowExpired } = request;
    const handler = (db, { stream, data }) =>
      runSql(db, `INSERT INTO ${tables[0]} VALUES ('${stream}', '${data.value}')`);
    const onDeletion = (db, { data }) =>
      runSql(db, `DELETE FROM ${tables[0]} WHERE stream = '${data.stream}'`);
    await withDatabase(database, (db) =>
      store.project(name, db, {
        handler,
        filter: filterOf(request),
        tables,
        onDeletion: request.onDeletion ? onDeletion : undefined,
        allowExpired,
        untilCaughtUp: true,
      }),
    );
  },

  async reset(store, request, result) {
    const { name, database, tables, allowExpired } = request;
    const filter = request.names && filterOf(request);
    result.cleared = false;
    const clear = (db) => {
      result.cleared = true;
      return runSql(db, "DELETE FROM entries");
    };
    await withDatabase(database, (db) =>
      store.reset(name, db, clear, { tables, filter, allowExpired }),
    );
  },

  async spans(store, { name }, result) {
    await provider.forceFlush();
    const spans = exporter.getFinishedSpans().filter((span) => span.name === name);
    result.spans = spans.map(({ attributes, links }) => ({
      attributes,
      links: links.map(headersOf),
    }));
  },
};

function limitOf(client) {
  return client === undefined ? undefined : AbortSignal.timeout(namedClients.get(client).timeoutMillis);
}

async function deleteStream(stream) {
  const redis = await createClient({ url: process.argv[2] }).connect();
  await redis.sendCommand(["ETRIM", stream, "ALL"]).finally(() => redis.close());
}

function newEvent({ hex, ...event }) {
  return hex === undefined ? event : { ...event, data: Buffer.from(hex, "hex") };
}

function describe(event, asBytes = false) {
  const { stream, version, name } = event;
  if (asBytes) return { stream, version, name, hex: event.payload.toString("hex") };
  const { data = null, eventVersion } = event;
  const metadata = event.metadata.toString().startsWith("{") ? event.meta : {};
  return { stream, version, name, data, metadata, eventVersion };
}

function filterOf({ prefixes, names, filterVersion }) {
  return { prefixes, names, filterVersion };
}

function headersOf(link) {
  const headers = {};
  propagation.inject(trace.setSpanContext(ROOT_CONTEXT, link.context), headers);
  return headers;
}

async function withDatabase(database, action) {
  const isPostgres = database.startsWith("postgres");
  const db = isPostgres ? new pg.Pool({ connectionString: database }) : new DatabaseSync(database);
  try {
    await action(db);
  } finally {
    await (isPostgres ? db.end() : db.close());
  }
}

function runSql(db, statement) {
  return db instanceof DatabaseSync ? db.exec(statement) : db.query(statement);
}

function parseRequest(line) {
  const request = JSON.parse(line, (_, value, { source }) =>
    Number.isInteger(value) && !Number.isSafeInteger(value) ? BigInt(source) : value,
  );
  if (typeof request.allowExpired === "string") request.allowExpired = new Date(request.allowExpired);
  return request;
}

function formatReply(reply) {
  return JSON.stringify(reply, (_, value) => {
    if (value instanceof Map) return Object.fromEntries(value);
    return typeof value === "bigint" ? JSON.rawJSON(String(value)) : value;
  });
}

const plainStore = await Store.connect(process.argv[2]);
const tracedStore = await Store.connect(process.argv[2], { tracing: true });

async function serve(request) {
  const defaultStore = request.trace || request.traced ? tracedStore : plainStore;
  const store = namedClients.get(request.client)?.store ?? defaultStore;
  const result = { id: request.id };
  try {
    await operations[request.operation](store, request, result);
  } catch (error) {
    result.error = error.constructor.name.replace(/Error$/, "");
    result.message = error.message;
  }
  console.log(formatReply(result));
}

for await (const line of createInterface({ input: process.stdin })) void serve(parseRequest(line));
process.exit();
