// Prints decisions per second: node decide.mjs URL client|plain SECONDS
// A decision reads one of the streams cart-0 to cart-19999, parses its events, and appends one.
import assert from "node:assert/strict";
import { randomInt, randomUUID } from "node:crypto";
import { createClient } from "redis";
import { Store } from "sierradb";

const STREAMS = 20_000;
const WARMUP_SECONDS = 2;
const ITEM = { sku: "A-17", quantity: 2, note: "x".repeat(90) };

async function client(url) {
  const store = await Store.connect(url);
  const decide = (stream) =>
    store.decide(async (tx) => {
      const events = await tx.read(stream);
      assert(events.reduce((sum, event) => sum + event.data.quantity, 0) >= 40);
      tx.append(stream, { name: "Added", data: ITEM });
    });
  return { decide, close: () => store.close() };
}

async function plain(url) {
  const redis = await createClient({ url, RESP: 3 }).connect();
  const fields = ["COUNT", "1000", "FIELDS", "3", "stream_version", "event_name", "payload"];
  async function decide(stream) {
    const { events } = await redis.sendCommand(["ESCAN", stream, "0", "+", ...fields]);
    assert(events.reduce((sum, [, , payload]) => sum + JSON.parse(payload).quantity, 0) >= 40);
    const [version] = events.at(-1);
    const event = ["Added", "PAYLOAD", JSON.stringify(ITEM), "EVENT_ID", randomUUID()];
    try {
      await redis.sendCommand(["EAPPEND", stream, ...event, "EXPECTED_VERSION", `${version}`]);
    } catch (error) {
      if (!error.message.startsWith("WRONGVER")) throw error;
      await decide(stream);
    }
  }
  return { decide, close: () => redis.close() };
}

async function rate(decide, seconds) {
  const end = performance.now() + 1000 * seconds;
  let count = 0;
  while (performance.now() < end) {
    await decide(`cart-${randomInt(STREAMS)}`);
    count++;
  }
  return Math.round(count / seconds);
}

const [url, kind, seconds] = process.argv.slice(2);
const connect = { client, plain }[kind];
assert(connect && seconds > 0, "usage: node decide.mjs URL client|plain SECONDS");
const { decide, close } = await connect(url);
await rate(decide, WARMUP_SECONDS);
console.log(String(await rate(decide, Number(seconds))));
await close();
