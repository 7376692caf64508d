// Compiled by run-all, but never run.
import type { DatabaseSync } from "node:sqlite";
import type { Client, Pool, PoolClient } from "pg";
import { type Event, MemoryStore, type Store, type Transaction } from "sierradb";

type Order = { name: "Placed"; data: { total: number } } | { name: "Paid"; data: string };

export async function results(store: Store<Order>): Promise<[Date, string, null]> {
  const withoutKey = await store.execute(() => ({ at: new Date() }));
  const withKey = await store.execute(() => ({ at: new Date() }), {
    key: "request",
    fingerprint: "",
  });
  const empty = await store.execute(async () => {}, { key: "request", fingerprint: "" });
  return [withoutKey.result.at, withKey.result.at, empty.result];
}

export async function folds(): Promise<[number, { total: number } | null]> {
  const store: Store<Order> = new MemoryStore<Order>();
  const latest = (order: { total: number } | null, event: Event<Order>) =>
    event.name === "Placed" ? event.data : order;
  // @ts-expect-error: evolve must be synchronous
  await store.fold("order", 0, async (count: number) => count + 1);
  // @ts-expect-error: an object needs a factory
  await store.fold("order", { count: 0 }, (state) => state);
  // @ts-expect-error: snapshots need a name
  await store.fold("order", 0, (count) => count + 1, { snapshots: { every: 10 } });
  await store.fold("order", false, (isPaid, event) => isPaid || event.name === "Paid");
  await store.fold(
    "order",
    () => ({ versions: 0 }),
    (state, event) => ({ versions: state.versions + event.eventVersion }),
  );
  await store.fold("order", () => null, latest);
  return [
    await store.fold(
      "order",
      0,
      (sum, event) => sum + (event.name === "Placed" ? event.data.total : 0),
    ),
    await store.decide((tx) =>
      tx.fold("order", null, latest, { snapshots: { name: "latest", every: 10 } }),
    ),
  ];
}

export function appends(tx: Transaction<Order>): void {
  // @ts-expect-error: the data belongs to another event type
  tx.append("order", { name: "Placed", data: "card" });
}

export async function handlers(store: Store<Order>): Promise<void> {
  const send = (event: Event<Order>, copies = 1) => event.name.repeat(copies);
  await store.work("group", "member", send, { names: ["Paid"] });
  await store.work("group", "member", (event) => event.name === "Placed" && event.data.total);
  await store.work("group", "member", (_, signal) => signal.aborted, { timeoutMs: 1 });
  await store.work("group", (_, signal) => signal.aborted);
}

export async function readModels(
  store: Store<Order>,
  db: DatabaseSync,
  pool: Pool,
  client: Client,
) {
  const model = { filter: { names: ["Placed"] }, tables: ["orders"] };
  await store.project("orders", db, {
    ...model,
    handler: (db, event) => event.name === "Placed" && db.prepare("").run(event.data.total),
    onDeletion: (db, { data }) => db.prepare("").run(data.stream),
  });
  await store.project("orders", pool, {
    ...model,
    handler: (db: PoolClient) => db.query({ text: "" }),
  });
  await store.waitFor("orders", pool, await store.execute(() => {}));
  await store.waitFor("orders", pool, { readPositions: { 1: 2n } }, { tables: ["blue.orders"] });
  await store.reset("orders", db, (db) => db.exec(""));
  await store.reset("orders", pool, (db: PoolClient) => db.query({ text: "" }), model);
  // @ts-expect-error: a client cannot reconnect
  await store.project("orders", client, { ...model, handler: () => {} });
  // @ts-expect-error: a read model needs tables
  await store.project("orders", db, { filter: model.filter, handler: () => {} });
  // @ts-expect-error: a read model needs names
  await store.project("orders", db, {
    ...model,
    filter: { prefixes: ["order-"] },
    handler: () => {},
  });
}
