// Uses the types of the client and its adapters. What must not compile is marked.

import Keyv from 'keyv';
import Keyv6 from 'keyv6';
import { ClientError, connect, type Client, type Key, type Merge } from 'ringlab/client';
import { KeyvRinglab } from 'ringlab/keyv';
import { ringlabDriver } from 'ringlab/unstorage';
import { createStorage } from 'unstorage';

const longest: Merge = (siblings) => siblings.reduce((best, next) => (next.bytes.length > best.bytes.length ? next : best));
const db: Client = connect(['http://127.0.0.1:3000', new URL('http://127.0.0.1:3001')], { token: process.env.TOKEN, merge: longest, fetch });

await db.put('session:7', 'ada', { ttl: 1800 });
await db.update('visits', (old) => String(Number(old?.text() ?? 0) + 1));
for await (const key of db.list('session:')) await db.delete(key satisfies Key);

const entry = await db.get('user', { signal: AbortSignal.timeout(100) });
if (entry) await db.put('user', entry.json<{ name: string }>().name, { ifMatch: entry.etag });
for (const result of await db.batch([{ op: 'get', key: 'a' }, { op: 'put', key: Uint8Array.of(1), value: 'b', ifAbsent: true }])) {
  console.log(result.ok ? result.entry?.text() : result.error.mayBeStored);
}
await db.delete('a').catch((error: unknown) => error instanceof ClientError && error.code === 'timeout');

const hits: number = await db.increment('hits', { by: 2, ttl: 60 });
await db.put('job:1', { to: 'ada', hits });
for await (const job of db.entries('job:', { limit: 10, reverse: true })) console.log(job.key, new Response(job.bytes));
for await (const config of db.watch('config', { signal: AbortSignal.timeout(100) })) console.log(config?.json());

// @ts-expect-error The key may be missing.
(await db.get('visits')).text();
// @ts-expect-error A value is a string, bytes or an object.
await db.put('visits', 1);
// @ts-expect-error A put needs a value.
await db.batch([{ op: 'put', key: 'a' }]);

new Keyv(new KeyvRinglab({ client: db }));
new Keyv6(new KeyvRinglab({ url: 'http://127.0.0.1:3000', prefix: 'cache:' }));
createStorage({ driver: ringlabDriver({ url: 'http://127.0.0.1:3000', ttl: 60 }) });
// @ts-expect-error An adapter needs a url or a client.
ringlabDriver({});
