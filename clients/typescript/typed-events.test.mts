// Validates events with zod, and reads an event whose fields have changed.
import assert from "node:assert/strict";
import { test } from "node:test";
import { type Event, MemoryStore } from "sierradb";
import { z } from "zod";

// The first release stored no currency.
const Money = z.object({ amount: z.int(), currency: z.string().default("EUR") });
const WalletEvent = z.discriminatedUnion("name", [
  z.object({ name: z.literal("Deposited"), data: Money }),
  z.object({ name: z.literal("Opened") }),
]);

function evolve(euros: number, stored: Event): number {
  const event = WalletEvent.parse(stored);
  const isInEuros = event.name === "Deposited" && event.data.currency === "EUR";
  return isInEuros ? euros + event.data.amount : euros;
}

test("old and new events are read, and an invalid event is rejected", async () => {
  const store = new MemoryStore();
  await store.append("wallet", [
    { name: "Opened" },
    { name: "Deposited", data: { amount: 1 } },
    { name: "Deposited", data: { amount: 2, currency: "EUR" } },
    { name: "Deposited", data: { amount: 4, currency: "CHF" } },
  ]);
  assert.equal(await store.fold("wallet", 0, evolve), 3);
  await store.append("wallet", [{ name: "Deposited", data: { amount: "8" } }]);
  await assert.rejects(store.fold("wallet", 0, evolve), z.ZodError);
});
