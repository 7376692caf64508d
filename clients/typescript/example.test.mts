// Tests the account service without a server: node --test example.test.mts
import assert from "node:assert/strict";
import { test } from "node:test";
import { ErasedEventError, KeyReusedError, MemoryStore } from "sierradb";
import { move, type Movement, notify, show } from "./example.mts";

const deposit = (amount: number): Movement => ({ name: "Deposited", data: { amount } });
const withdrawal = (amount: number): Movement => ({ name: "Withdrawn", data: { amount } });

test("a withdrawal needs funds", async () => {
  const store = new MemoryStore<Movement>();
  await move(store, "ada", deposit(10), "request-1");
  await assert.rejects(move(store, "ada", withdrawal(11), "request-2"), /insufficient funds/);
  const { result } = await move(store, "ada", withdrawal(4), "request-3");
  assert.deepEqual(result, { balance: 6 });
});

test("a repeated request moves the money once", async () => {
  const store = new MemoryStore<Movement>();
  await move(store, "ada", deposit(10), "request-1");
  await move(store, "ada", deposit(10), "request-1");
  await assert.rejects(move(store, "ada", deposit(11), "request-1"), KeyReusedError);
  assert.deepEqual(await show(store, "ada"), { status: 200, body: { balance: 10 }, version: 0n });
});

test("the ETag is the account's version, also after a snapshot", async () => {
  const store = new MemoryStore<Movement>();
  await move(store, "ada", deposit(1), "request-1", '"-1"');
  await store.append("account:{ada}", Array(999).fill(deposit(1)));
  await assert.rejects(move(store, "ada", deposit(1), "request-2", '"0"'), /stale ETag/);
  assert.equal((await store.read("account:{ada}~")).length, 1);
  const { result } = await move(store, "ada", deposit(1), "request-3", '"999"');
  assert.deepEqual(result, { balance: 1001 });
});

test("an erased account has no balance, and accepts no movement", async () => {
  const store = new MemoryStore<Movement>();
  await move(store, "ada", deposit(10), "request-1");
  await store.erase("account:{ada}");
  await assert.rejects(show(store, "ada"), ErasedEventError);
  await assert.rejects(move(store, "ada", deposit(10), "request-2"), ErasedEventError);
});

test("the worker reports each movement", async (t) => {
  const log = t.mock.method(console, "log", () => {});
  const store = new MemoryStore<Movement>();
  await move(store, "ada", deposit(10), "request-1");
  for (const event of await store.read("account:{ada}")) notify(event);
  assert.deepEqual(log.mock.calls[0].arguments, ["notified account:{ada} 0"]);
});
