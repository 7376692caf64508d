// An account service with request keys, ETags, snapshots, tracing, a read model and a worker.
// DATABASE_URL is a postgres:// URL, which needs the package pg, or the path of a SQLite file.
// The argument `reset` rewinds the read model, which the running instances then rebuild.
// Needs @opentelemetry/api. With OTEL_EXPORTER_OTLP_ENDPOINT, the service exports its traces, which
// also needs the packages that `exportTraces` imports.
import { once } from "node:events";
import { createServer, type IncomingMessage } from "node:http";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { context, propagation, SpanKind, SpanStatusCode, trace } from "@opentelemetry/api";
import {
  DiskFullError,
  ErasedEventError,
  type Event,
  KeyReusedError,
  type PostgresClient,
  ReadModelTimeoutError,
  RetryTimeoutError,
  Store,
} from "sierradb";

export type Movement = { name: "Deposited" | "Withdrawn"; data: { amount: number } };
type Account = { balance: number; version: number };
type Answer = { status: number; body: object; version?: bigint };
type Balances = Awaited<ReturnType<typeof inPostgres | typeof inSqlite>>;

class HttpError extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

let isStopped = false;

// Raise the version in each release that changes `evolve`, the filter or the tables.
const balancesVersion = 1;
const names = ["Deposited", "Withdrawn"];
const filter = { prefixes: ["account:"], names, filterVersion: balancesVersion };
const snapshots = { name: "account", every: 1000, version: balancesVersion };

const CREATE_TABLE =
  "CREATE TABLE IF NOT EXISTS balances (account TEXT PRIMARY KEY, balance BIGINT NOT NULL)";
const REJECT_READ_ONLY = `DO $$ BEGIN
  IF current_setting('transaction_read_only') = 'on' THEN RAISE read_only_sql_transaction; END IF;
END $$`;
const CLEAR_BALANCES = "DELETE FROM balances";
const ADD_TO_BALANCE = `INSERT INTO balances VALUES ($1, $2)
  ON CONFLICT (account) DO UPDATE SET balance = balances.balance + excluded.balance`;
const SELECT_BALANCES =
  "SELECT account, CAST(balance AS DOUBLE PRECISION) AS balance FROM balances";

const streamOf = (id: string) => `account:{${id}}`;
const idOf = (stream: string) => stream.slice("account:{".length, -1);

function evolve(balance: number, event: Movement | Event<Movement>): number {
  if (event.name === "Deposited") return balance + event.data.amount;
  if (event.name === "Withdrawn") return balance - event.data.amount;
  return balance;
}

const newAccount = (): Account => ({ balance: 0, version: -1 });

function evolveAccount({ balance }: Account, event: Event<Movement>): Account {
  return { balance: evolve(balance, event), version: Number(event.version) };
}

export function move(
  store: Store<Movement>,
  id: string,
  movement: Movement,
  key: string,
  etag?: string,
) {
  return store.execute(
    async (tx) => {
      const account = await tx.fold(streamOf(id), newAccount, evolveAccount, { snapshots });
      if (etag && etag !== `"${account.version}"`) throw new HttpError(412, "stale ETag");
      const balance = evolve(account.balance, movement);
      if (balance < 0) throw new HttpError(409, "insufficient funds");
      tx.append(streamOf(id), movement);
      return { balance };
    },
    { key: `request:{${id}}:${key}`, fingerprint: `${movement.name} ${movement.data.amount}` },
  );
}

export async function show(store: Store<Movement>, id: string): Promise<Answer> {
  const account = await store.fold(streamOf(id), newAccount, evolveAccount, { snapshots });
  return { status: 200, body: { balance: account.balance }, version: BigInt(account.version) };
}

async function inPostgres(store: Store<Movement>, databaseUrl: string) {
  const { Pool } = await import("pg");
  const config = {
    connectionString: databaseUrl,
    connectionTimeoutMillis: 5000,
    query_timeout: 60_000,
    allowExitOnIdle: true,
    // After a failover, the address can still lead to the old primary, whose rows are stale.
    onConnect: (db: PostgresClient) => db.query(REJECT_READ_ONLY),
  };
  const pool = new Pool(config);
  pool.on("error", (error) => console.error(`lost a database connection: ${error}`));

  async function createTable(): Promise<boolean> {
    try {
      // Without the lock, instances that start together could fail to create the table.
      await pool.query(`SELECT pg_advisory_xact_lock(1);
        DO $$ BEGIN IF to_regclass('balances') IS NULL THEN ${CREATE_TABLE}; END IF; END $$`);
      return true;
    } catch (error) {
      console.error("cannot create the table yet:", error);
      return false;
    }
  }

  async function project(): Promise<void> {
    while (!isStopped && !(await createTable())) await sleep(1000);
    if (isStopped) return;
    await store.project("balances", pool, {
      filter,
      tables: ["balances"],
      handler: (db, event) => db.query(ADD_TO_BALANCE, [idOf(event.stream), evolve(0, event)]),
    });
  }

  async function reset(): Promise<void> {
    await store.reset("balances", pool, (db) => db.query(CLEAR_BALANCES));
  }
  return { db: pool, project, reset, rows: async () => (await pool.query(SELECT_BALANCES)).rows };
}

async function inSqlite(store: Store<Movement>, databaseUrl: string) {
  const { DatabaseSync } = await import("node:sqlite");
  const db = new DatabaseSync(databaseUrl, { timeout: 5000 });
  db.exec(CREATE_TABLE);
  const add = db.prepare(ADD_TO_BALANCE);

  async function project(): Promise<void> {
    await store.project("balances", db, {
      filter,
      tables: ["balances"],
      handler: (_, event) => add.run({ $1: idOf(event.stream), $2: evolve(0, event) }),
    });
  }

  async function reset(): Promise<void> {
    await store.reset("balances", db, () => db.exec(CLEAR_BALANCES));
  }
  return { db, project, reset, rows: async () => db.prepare(SELECT_BALANCES).all() };
}

async function list(balances: Balances): Promise<Answer> {
  try {
    const rows = await balances.rows();
    return { status: 200, body: Object.fromEntries(rows.map((row) => [row.account, row.balance])) };
  } catch (error) {
    console.error(error);
    throw new HttpError(503, "the database is unavailable");
  }
}

export function notify(event: Event<Movement>): void {
  console.log(`notified ${event.stream} ${event.version}`);
}

async function route(
  store: Store<Movement>,
  balances: Balances,
  request: IncomingMessage,
): Promise<Answer> {
  const { method, url = "", headers } = request;
  if (method === "GET" && url === "/balances") return list(balances);
  const match = /^\/accounts\/([^/?]+)(?:\/(deposits|withdrawals))?$/.exec(url);
  if (!match) throw new HttpError(404, "not found");
  const [, encodedId, action] = match;
  const id = identifier("the account id", decodeURIComponent(encodedId));
  if (method !== (action ? "POST" : "GET")) throw new HttpError(405, "method not allowed");
  if (!action) return show(store, id);

  const key = identifier("Idempotency-Key", headers["idempotency-key"]);
  const name = action === "deposits" ? "Deposited" : "Withdrawn";
  const movement: Movement = { name, data: { amount: await amountOf(request) } };
  const outcome = await move(store, id, movement, key, headers["if-match"]);
  await store.waitFor("balances", balances.db, outcome);
  return { status: 200, body: outcome.result, version: outcome.versions[streamOf(id)] };
}

function identifier(what: string, text: unknown): string {
  if (typeof text === "string" && /^[^{}\0]+$/.test(text) && Buffer.byteLength(text) <= 100) {
    return text;
  }
  throw new HttpError(400, `${what} must have 1 to 100 bytes, and no braces`);
}

async function amountOf(request: IncomingMessage): Promise<number> {
  const body = (await json(request).catch(() => null)) as { amount?: unknown } | null;
  const amount = body?.amount;
  if (typeof amount === "number" && Number.isSafeInteger(amount) && amount > 0) return amount;
  throw new HttpError(400, "amount must be a positive integer");
}

function failure(error: unknown): Answer {
  if (error instanceof HttpError) return { status: error.status, body: { error: error.message } };
  if (error instanceof URIError) return { status: 400, body: { error: "malformed URL" } };
  if (error instanceof KeyReusedError) return { status: 422, body: { error: "key reused" } };
  if (error instanceof ErasedEventError) return { status: 410, body: { error: "account erased" } };
  console.error(error);
  if (error instanceof ReadModelTimeoutError) {
    const text =
      "the request is stored, but the database is unavailable or lags; repeat the request";
    return { status: 503, body: { error: text } };
  }
  const isUnavailable = error instanceof RetryTimeoutError || error instanceof DiskFullError;
  return { status: isUnavailable ? 503 : 500, body: { error: "the request has failed" } };
}

function inSpan(request: IncomingMessage, respond: () => Promise<Answer>): Promise<Answer> {
  const tracer = trace.getTracer("accounts");
  const caller = propagation.extract(context.active(), request.headers);
  const options = { kind: SpanKind.SERVER };
  return tracer.startActiveSpan(String(request.method), options, caller, async (span) => {
    const answer = await respond().catch(failure);
    if (answer.status >= 500) span.setStatus({ code: SpanStatusCode.ERROR });
    span.setAttribute("http.response.status_code", answer.status).end();
    return answer;
  });
}

async function exportTraces() {
  const { AsyncLocalStorageContextManager } = await import("@opentelemetry/context-async-hooks");
  const { W3CTraceContextPropagator } = await import("@opentelemetry/core");
  const { OTLPTraceExporter } = await import("@opentelemetry/exporter-trace-otlp-proto");
  const { BatchSpanProcessor, TracerProvider } = await import("@opentelemetry/sdk-trace");
  const spanProcessors = [new BatchSpanProcessor({ exporter: new OTLPTraceExporter() })];
  const provider = new TracerProvider({ spanProcessors });
  trace.setGlobalTracerProvider(provider);
  context.setGlobalContextManager(new AsyncLocalStorageContextManager());
  propagation.setGlobalPropagator(new W3CTraceContextPropagator());
  return provider;
}

async function serve(store: Store<Movement>, balances: Balances): Promise<void> {
  const server = createServer(async (request, response) => {
    const { status, body, version } = await inSpan(request, () => route(store, balances, request));
    if (version !== undefined) response.setHeader("ETag", `"${version}"`);
    if (!server.listening) response.setHeader("Connection", "close");
    response.writeHead(status, { "Content-Type": "application/json" }).end(JSON.stringify(body));
  });
  server.listen(Number(process.env.PORT ?? 8000), "127.0.0.1");
  process.once("SIGTERM", () => server.close()).once("SIGINT", () => server.close());

  await Promise.all([
    balances.project(),
    store.work("notifications", notify, { prefixes: ["account:"], concurrency: 16 }),
    once(server, "close").then(() => stop(store)),
  ]);
}

async function stop(store: Store<Movement>): Promise<void> {
  isStopped = true;
  await store.close();
}

async function main(): Promise<void> {
  const provider = process.env.OTEL_EXPORTER_OTLP_ENDPOINT ? await exportTraces() : undefined;
  const urls = (process.env.STORE_URL ?? "redis://127.0.0.1:9090").split(",");
  const store = await Store.connect<Movement>(urls, { tracing: true });
  try {
    const databaseUrl = process.env.DATABASE_URL ?? ":memory:";
    const open = /^postgres(ql)?:/.test(databaseUrl) ? inPostgres : inSqlite;
    const balances = await open(store, databaseUrl);
    await (process.argv[2] === "reset" ? balances.reset() : serve(store, balances));
  } finally {
    await stop(store);
    await provider?.shutdown().catch((error) => console.error(`cannot export traces: ${error}`));
  }
}

if (import.meta.main) await main();
