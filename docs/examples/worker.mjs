// A worker on the stream jobs, as one writes it for Redis with node-redis.
//
//   npm install redis
//   node worker.mjs [port]
import { setTimeout as sleep } from 'node:timers/promises';
import { createClient } from 'redis';

const [port = '9090'] = process.argv.slice(2);
const [stream, group, consumer] = ['jobs', 'javascript', `worker-${process.pid}`];

// Without a listener a lost connection ends the process.
const client = createClient({ url: `redis://127.0.0.1:${port}` }).on('error', (error) => console.error(`${error}`));
await client.connect();

/** Entries that were given out and not acknowledged for five seconds, or else new ones. */
async function nextEntries() {
  const abandoned = await client.xAutoClaim(stream, group, consumer, 5000, '0-0', { COUNT: 10 });
  if (abandoned.messages.length > 0) return abandoned.messages;
  const streams = await client.xReadGroup(group, consumer, { key: stream, id: '>' }, { COUNT: 10, BLOCK: 2000 });
  return streams?.[0].messages ?? [];
}

try {
  await client.xGroupCreate(stream, group, '0', { MKSTREAM: true });
} catch (error) {
  if (!error.message.startsWith('BUSYGROUP')) throw error;
}

for (;;) {
  try {
    for (const { id, message } of await nextEntries()) {
      console.log('handling', id, message.job);
      await client.xAck(stream, group, id);
      console.log('acknowledged', id);
    }
  } catch (error) {
    console.error(`${error}`);
    await sleep(1000);
  }
}
