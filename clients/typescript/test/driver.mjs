// Runs the jobs of `dev/crash-test languages`. LanguageDriver.java describes them.
import { once } from "node:events";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { createClient } from "redis";
import * as sierradb from "sierradb";

async function decision(tx, actions, streams) {
  const allowTrimmed = actions.includes("remaining");
  const count = (await Promise.all(streams.map((stream) => tx.read(stream, { allowTrimmed })))).flat().length;
  if (actions.includes("deadline")) tx.setDeadline(streams[0], 50, { name: "Due", data: count });
  if (actions.includes("append")) tx.append(streams[0], { name: "Counted", data: count });
  if (actions.includes("refuse")) throw new Error("refused");
  return count;
}

async function handle(event, seen, say, signal) {
  if (!seen.has(event.id)) {
    seen.add(event.id);
    say("first", event.name);
    if (event.name === "Fail") throw new Error("poison");
    if (event.name === "Delay") throw new sierradb.Delay(3000, "later");
    if (event.name === "Park") throw new sierradb.Park("größe");
    if (event.name === "Slow") await sleep(1000 * event.data);
    if (event.name === "Hold") await once(signal, "abort");
  }
  say("event", event.stream, event.version);
}

const operations = (store, limit, say, signal) => ({
  async append(stream, version, count) {
    const expected = version === "any" ? undefined : BigInt(version);
    say(await store.append(stream, Array(Number(count)).fill({ name: "Added" }), { expected, ...limit() }));
  },
  async samples(stream) {
    const raw = { name: "Raw", data: Uint8Array.of(0, 255, 13, 10), metadata: Buffer.of(128) };
    await store.append(stream, [raw, { name: "größe", data: { 客户: 2n ** 63n - 1n } }], limit());
  },
  async read(stream) {
    for (const event of await store.read(stream, { allowTrimmed: true, ...limit() })) {
      const contents = [event.payload, event.metadata].map((bytes) => bytes.toString("hex"));
      say(event.stream, event.version, event.name, ...contents, event.name === "größe" ? event.data.客户 : 0);
    }
  },
  async decide(actions, times, ...streams) {
    for (let i = 0; i < Number(times) && !signal.aborted; i++) {
      say(await store.decide((tx) => decision(tx, actions, streams), limit()));
      await sleep(100);
    }
  },
  async follow(token, prefix) {
    for await (const page of store.follow(token, { prefixes: [prefix], allowExpired: true, signal })) {
      for (const event of page.events) say("event", event.stream, event.version);
      if (page.expired) say("expired");
      if (page.caughtUp) say("token", page.token);
    }
  },
  async work(prefix, member, ...names) {
    const seen = new Set();
    await store.work(prefix, member, (event) => handle(event, seen, say, signal), { prefixes: [prefix], names, signal });
  },
});

function outcome(error) {
  if (error instanceof sierradb.WrongVersionError) return `wrong version ${error.stream} ${error.current}`;
  if (error instanceof sierradb.RetryTimeoutError) return error.outcomeUnknown ? "unknown" : "not stored";
  if (error instanceof sierradb.DivergedError) return "diverged";
  if (error instanceof sierradb.TrimmedError) return "trimmed";
  return error instanceof sierradb.SierraError ? error.code : error.message;
}

async function job(signal, number, url, millis, operation, ...words) {
  const say = (...text) => console.log([number, ...text].join(" "));
  const limit = () => ({ signal: AbortSignal.timeout(Number(millis)) });
  const redis = createClient({ url, RESP: Number(process.argv[2]) });
  const store = new sierradb.Store(redis);
  redis.connect().catch(() => null); // not awaited, so that the store meets the faults, as after a reconnection
  say("end", await operations(store, limit, say, signal)[operation](...words).then(() => "ok", outcome));
  if (redis.isOpen) redis.destroy();
}

const stops = new Map();
for await (const line of createInterface({ input: process.stdin })) {
  const [number, ...words] = line.split(" ");
  if (words[0] === "stop") stops.get(number).abort();
  else job(stops.set(number, new AbortController()).get(number).signal, number, ...words);
}
process.exit();
