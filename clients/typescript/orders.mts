import { DatabaseSync } from "node:sqlite";
import { type Event, Store, type Transaction } from "sierradb";

async function place(tx: Transaction, order: string): Promise<void> {
  const events = await tx.read(order);
  if (events.length === 0) tx.append(order, { name: "OrderPlaced", data: { total: 12 } });
}

async function pay(tx: Transaction, order: string): Promise<string> {
  const events = await tx.read(order);
  if (events.at(-1)?.name !== "OrderPlaced") return "the order is not open";
  tx.append(order, { name: "OrderPaid" });
  return "paid";
}

function saveStatus(db: DatabaseSync, event: Event): void {
  db.prepare("REPLACE INTO orders VALUES (?, ?)").run(event.stream, event.name);
}

function sendEmail(event: Event): void {
  console.log("email for", event.stream);
}

const store = await Store.connect("redis://127.0.0.1:9090");
process.on("SIGINT", () => store.close());

// Decide: however many processes try, the order is paid once.
await store.decide((tx) => place(tx, "order-17"));
console.log(await store.decide((tx) => pay(tx, "order-17")));
console.log(await store.decide((tx) => pay(tx, "order-17")));

// Project: build a SQL read model from the events of all orders.
const db = new DatabaseSync(":memory:");
db.exec("CREATE TABLE orders (id TEXT PRIMARY KEY, status TEXT)");
const filter = { prefixes: ["order-"], names: ["OrderPlaced", "OrderPaid"] };
const tables = ["orders"];
await store.project("orders", db, { handler: saveStatus, filter, tables, untilCaughtUp: true });
console.log(JSON.stringify(db.prepare("SELECT * FROM orders").all()));

// Work: handle each payment at least once, until you press Ctrl-C.
await store.work("emails", sendEmail, { prefixes: ["order-"], names: ["OrderPaid"] });
