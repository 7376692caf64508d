// Orders in TypeScript: a command handler, a payment deadline and a read model.
//
//   npm install redis typescript @types/node
//   npx tsc --strict --skipLibCheck --module nodenext --types node orders.mts && node orders.mjs [port]
import { randomUUID } from 'node:crypto';
import { createClient } from 'redis';

// Plumbing
type Stored = { stream_id: string; stream_version: number; event_name: string; payload: unknown };
type Decision = { name: string; payload: object; later?: [delay: string, name: string] };
const client = await createClient({ url: `redis://127.0.0.1:${process.argv[2] ?? 9090}` }).connect();
const read = async (...words: string[]) => JSON.parse(await client.sendCommand<string>([...words, 'FORMAT', 'JSON']));

async function handle(stream: string, decide: (history: Stored[]) => Decision, history: Stored[] = []): Promise<void> {
  const page = await read('ESCAN', stream, `${(history.at(-1)?.stream_version ?? -1) + 1}`, '+');
  history.push(...page.events);
  if (page.has_more) return handle(stream, decide, history);
  const { name, payload, later } = decide(history);
  const version = `${history.at(-1)?.stream_version ?? 'empty'}`;
  const multi = client.multi().addCommand(['EAPPEND', stream, name, JSON.stringify(payload), 'EXPECTED_VERSION', version]);
  if (later) multi.addCommand(['ELATER', later[0], stream, later[1]]);
  await multi.exec().catch((error) => (/WRONGVER/.test(error.message) ? handle(stream, decide) : Promise.reject(error)));
}

async function* follow(prefix: string, token = ''): AsyncGenerator<Stored> {
  const feed = await client.duplicate().connect(); // BLOCK would delay the commands of a shared connection
  try {
    for (;;) {
      const words = ['EFEED', 'AFTER', token, 'STREAMPREFIX', prefix, 'BLOCK', '1000', 'FORMAT', 'JSON'];
      const page = JSON.parse(await feed.sendCommand<string>(words));
      yield* page.events;
      token = page.token;
    }
  } finally {
    feed.destroy();
  }
}

// Application
const place = (total: number, payWithin: string) => (history: Stored[]): Decision => {
  if (history.length > 0) throw new Error('the order exists');
  return { name: 'OrderPlaced', payload: { total }, later: [payWithin, 'OrderExpired'] };
};
const pay = (history: Stored[]): Decision => {
  if (history.at(-1)?.event_name !== 'OrderPlaced') throw new Error('the order is not open');
  return { name: 'OrderPaid', payload: {} };
};

const [paid, unpaid] = [`order-${randomUUID()}`, `order-${randomUUID()}`];
await handle(paid, place(12.5, '+30m'));
const payments = await Promise.allSettled([handle(paid, pay), handle(paid, pay)]);
payments.forEach((result) => console.log('payment:', result.status === 'fulfilled' ? 'accepted' : result.reason.message));
await handle(unpaid, place(8, '+1s'));

const status = new Map<string, string>();
for await (const event of follow('order-')) {
  status.set(event.stream_id, event.event_name);
  if (status.get(unpaid) === 'OrderExpired') break;
}
console.log('read model:', status.get(paid), status.get(unpaid));
await client.close();
