// Seat reservations: a rule across entities, a payment deadline, a SQLite read model and a worker.
import { DatabaseSync } from "node:sqlite";
import { createClient } from "redis";
import { type Event, Store, type Transaction } from "sierradb";

const url = process.env.STORE_URL ?? "redis://127.0.0.1:9090";
const redis = await createClient({ url }).connect();
const store = new Store<Booking>(redis);

type Booking = { name: "SeatChosen" | "SeatReserved" | "SeatPaid" | "SeatExpired"; data: string };

async function holder(tx: Transaction<Booking>, seat: string): Promise<string | undefined> {
  const last = (await tx.read(seat)).at(-1);
  return last?.name === "SeatExpired" ? undefined : last?.data;
}

function reserve(seat: string, customer: string, dueMs: number): Promise<string> {
  return store.decide(async (tx) => {
    if (await holder(tx, seat)) return "seat taken";
    const chosen = (await tx.read(customer)).at(-1)?.data;
    if (chosen && (await holder(tx, chosen)) === customer) return "one seat per customer";
    tx.append(customer, { name: "SeatChosen", data: seat });
    tx.append(seat, { name: "SeatReserved", data: customer });
    tx.setDeadline(seat, dueMs, { name: "SeatExpired", data: customer });
    return "reserved";
  });
}

function pay(seat: string, customer: string): Promise<string> {
  return store.decide(async (tx) => {
    if ((await holder(tx, seat)) !== customer) return "no reservation";
    tx.append(seat, { name: "SeatPaid", data: customer }); // cancels the deadline
    return "paid";
  });
}

function notify(event: Event<Booking>): void {
  console.log(event.data, "lost", event.stream);
  stop.abort(); // a service would keep working
}

async function project(db: DatabaseSync): Promise<void> {
  const save = db.prepare("REPLACE INTO seats VALUES (?, ?)");
  const { token } = db.prepare("SELECT token FROM checkpoint").get() as { token: string };
  for await (const page of store.follow(token, { prefixes: ["seat-"] })) {
    db.exec("BEGIN");
    for (const event of page.events) save.run(event.stream, event.name);
    db.prepare("UPDATE checkpoint SET token = ?").run(page.token);
    db.exec("COMMIT");
    if (page.caughtUp) return;
  }
}

console.log(await reserve("seat-1:{gala}", "ada:{gala}", 900_000));
console.log(await reserve("seat-1:{gala}", "bob:{gala}", 900_000));
console.log(await reserve("seat-2:{gala}", "ada:{gala}", 900_000));
console.log(await reserve("seat-2:{gala}", "bob:{gala}", 100));
console.log(await pay("seat-1:{gala}", "ada:{gala}"));

const stop = new AbortController();
await store.work("notices", "worker-1", notify, { names: ["SeatExpired"], signal: stop.signal });

const db = new DatabaseSync("seats.db");
db.exec(`
  CREATE TABLE IF NOT EXISTS seats (seat TEXT PRIMARY KEY, state TEXT);
  CREATE TABLE IF NOT EXISTS checkpoint AS SELECT '' AS token`);
await project(db);
for (const row of db.prepare("SELECT seat, state FROM seats ORDER BY seat").all()) console.log(row.seat, row.state);
await redis.close();
