// Counts all events by name, with EFEED through node-redis.
// The counts and the token are in one file, so the process can be killed and restarted at any time.
//
//   npm install redis
//   node count-events.mjs counts.json [port]
import fs from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { createClient } from 'redis';

const [file, port = '9090'] = process.argv.slice(2);
const client = createClient({ url: `redis://127.0.0.1:${port}` });
client.on('error', (error) => console.error('reconnecting:', error.message));
await client.connect();

/** Retries until the server returns a page. Throws DIVERGED, which no retry can fix. */
async function nextPage(token) {
  for (;;) {
    try {
      return JSON.parse(await client.sendCommand(['EFEED', 'AFTER', token, 'BLOCK', '1000', 'FORMAT', 'JSON']));
    } catch (error) {
      if (error.message.startsWith('DIVERGED')) throw error;
      console.error('retrying:', error.message);
      await sleep(1000);
    }
  }
}

const state = fs.existsSync(file) ? JSON.parse(fs.readFileSync(file, 'utf8')) : { token: '', counts: {} };
Object.setPrototypeOf(state.counts, null); // an event may be named "constructor"
for (;;) {
  const page = await nextPage(state.token);
  for (const { event_name: name } of page.events) {
    state.counts[name] = (state.counts[name] ?? 0) + 1;
  }
  state.token = page.token;
  fs.writeFileSync(`${file}.new`, JSON.stringify(state));
  fs.renameSync(`${file}.new`, file); // stores the counts and the token atomically
}
