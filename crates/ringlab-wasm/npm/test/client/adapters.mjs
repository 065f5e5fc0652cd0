// The adapters, used through Keyv and unstorage on a real server.

import assert from 'node:assert/strict';

import Keyv5 from 'keyv';
import Keyv6 from 'keyv6';
import { createStorage } from 'unstorage';

import { unusedUrl } from './servers.mjs';
import { assertVitestPasses } from './vitest.mjs';

const HOUR_MS = 3_600_000;

async function collect(iterable) {
  const items = [];
  for await (const item of iterable) items.push(item);
  return items.sort();
}

/** Makes the same calls on a library's own store and on the adapter, and expects the same results. */
async function assertSameResults(own, adapted, calls) {
  const call = async (store, [method, ...args]) => {
    const result = await store[method](...args);
    if (method === 'iterator') return collect(result);
    return method === 'getKeys' ? result.sort() : result;
  };
  for (const next of calls) assert.deepEqual(await call(adapted, next), await call(own, next), JSON.stringify(next));
}

const VALUES = ['', 'text', '"quoted"', 'lone \uD800', 0, false, null, [1], { nested: { bytes: 'é' } }];

export function adapters(check, { connect, ClientError, KeyvRinglab, ringlabDriver }, folder) {
  check("Keyv's published test suite", async (servers) => {
    process.env.RINGLAB_URL = await servers.ringlab('--nodes=1');
    await assertVitestPasses(folder, ['keyv.spec.mjs'], 42);
  });

  for (const [name, Keyv] of [
    ['Keyv 5', Keyv5],
    ['Keyv 6', Keyv6],
  ]) {
    check(`${name}: clear and iterator stay within their namespace`, async (servers) => {
      const client = connect(await servers.ringlab());
      await client.put('other', 'data');
      const caches = ['a', 'a:b', undefined].map(
        (namespace) => new Keyv({ store: new KeyvRinglab({ client }), namespace }),
      );
      for (const [index, keyv] of caches.entries())
        await keyv.setMany([
          { key: 'b:c', value: index },
          { key: '..', value: { index } },
        ]);
      for (const [index, keyv] of caches.entries()) {
        const entries = await collect(keyv.iterator());
        assert.deepEqual(
          entries.map(([, value]) => value),
          [{ index }, index],
        );
        // Keyv 5 cuts each key at its first colon, which is right only for a namespace without one.
        if (Keyv === Keyv6 || index === 0)
          assert.deepEqual(
            entries.map(([key]) => key),
            ['..', 'b:c'],
          );
        assert.deepEqual(await keyv.getMany(['b:c', 'none']), [index, undefined]);
        assert.deepEqual(
          [await keyv.delete('..'), await keyv.delete('..'), await keyv.has('b:c')],
          [true, false, true],
        );
        await keyv.clear();
      }
      assert.deepEqual(await collect(client.list()), ['other']);
    });

    check(`${name}: the adapter answers like Keyv's own store`, async (servers) => {
      await assertSameResults(
        new Keyv(),
        new Keyv({ store: new KeyvRinglab({ url: await servers.ringlab('--nodes=1') }) }),
        [
          ...VALUES.flatMap((value) => [
            ['set', 'k', value],
            ['get', 'k'],
            ['has', 'k'],
          ]),
          ['set', 'lasting', 'x', 100_000 * HOUR_MS],
          ['get', 'lasting'],
          ['has', 'lasting'],
          ['set', 'bytes', Buffer.of(0, 255)],
          ['get', 'bytes'],
          ['get', 'none'],
          ['has', 'none'],
          [
            'setMany',
            [
              { key: 'a', value: 1 },
              { key: 'b', value: 2, ttl: HOUR_MS },
            ],
          ],
          ['getMany', ['a', 'none', 'b']],
          ['getMany', []],
          ['hasMany', ['a', 'none']],
          ['delete', 'k'],
          ['delete', 'k'],
          ['deleteMany', ['a', 'none']],
          ['deleteMany', ['bytes']],
          ['iterator'],
          ['clear'],
          ['get', 'b'],
        ],
      );
    });

    check(`${name}: each call during an outage emits one error`, async () => {
      const keyv = new Keyv({ store: new KeyvRinglab({ url: await unusedUrl(), retries: 0 }) });
      const codes = [];
      keyv.on('error', ({ code }) => codes.push(code));
      await keyv.get('k');
      await keyv.set('k', 'x');
      await keyv.delete('k');
      assert.deepEqual(codes, ['network', 'network', 'network']);
    });

    check(`${name}: the server expires a value, no earlier than Keyv`, async (servers) => {
      const client = connect(await servers.ringlab());
      const keyv = new Keyv({ store: new KeyvRinglab({ client }) });
      await keyv.set('long', 'x', HOUR_MS + 400);
      const entry = await client.get((await collect(client.list()))[0]);
      assert.ok(entry.expiresAt >= entry.json().expires && entry.expiresAt < Date.now() + HOUR_MS + 2000);
      await keyv.set('short', 'x', 1);
      await new Promise((resolve) => setTimeout(resolve, 5));
      assert.equal(await keyv.has('short'), false);
    });
  }

  check('unstorage: items, raw items, keys and clear', async (servers) => {
    const url = await servers.ringlab();
    const db = connect(url);
    await db.put('other', 'data');
    const storage = createStorage().mount('db', ringlabDriver({ url, prefix: 'app:' }));
    await storage.setItem('db:users/ada', { age: 36 });
    await storage.setItems([
      { key: 'db:users:ben', value: 'text' },
      { key: 'db:usersx', value: 0 },
    ]);
    await storage.setItemRaw('db:raw', Uint8Array.of(0, 255).buffer);
    assert.deepEqual([await storage.getItem('db:users:ada'), await storage.getItem('db:none')], [{ age: 36 }, null]);
    assert.deepEqual(await storage.getItems(['db:usersx', 'db:none']), [
      { key: 'db:usersx', value: 0 },
      { key: 'db:none', value: null },
    ]);
    assert.deepEqual(await storage.getItemRaw('db:raw'), Uint8Array.of(0, 255));
    assert.deepEqual((await storage.getKeys('db:users')).sort(), ['db:users:ada', 'db:users:ben']);
    await storage.removeItem('db:raw');
    assert.deepEqual([await storage.hasItem('db:raw'), await storage.hasItem('db:usersx')], [false, true]);
    assert.equal((await db.get('app:users:ben')).text(), 'text');
    await storage.clear();
    assert.deepEqual(await collect(db.list()), ['other']);
  });

  check("unstorage: the driver, mounted as Nitro does it, answers like unstorage's own", async (servers) => {
    const mount = { driver: 'ringlab/unstorage', url: await servers.ringlab('--nodes=1') };
    await assertSameResults(createStorage(), createStorage({ driver: ringlabDriver(mount) }), [
      ...VALUES.filter((value) => value !== 'lone \uD800').flatMap((value) => [
        ['setItem', 'k', value],
        ['getItem', 'k'],
        ['hasItem', 'k'],
      ]),
      ['setItemRaw', 'raw', Uint8Array.of(0, 255)],
      ['getItemRaw', 'raw'],
      ['getItemRaw', 'none'],
      [
        'setItems',
        [
          { key: 'a/b', value: 1 },
          { key: 'a:c:d', value: 2 },
          { key: 'ab', value: 3 },
        ],
      ],
      ['getItems', ['a:b', 'none']],
      ['getKeys'],
      ['getKeys', 'a'],
      ['getKeys', '', { maxDepth: 1 }],
      ['removeItem', 'k'],
      ['hasItem', 'k'],
      ['clear'],
      ['getKeys'],
    ]);
  });

  check('unstorage: ttl', async (servers) => {
    const storage = createStorage({ driver: ringlabDriver({ url: await servers.ringlab(), ttl: 3600 }) });
    await storage.setItem('default', 'x');
    await storage.setItem('never', 'x', { ttl: 0 });
    await storage.setItems([{ key: 'own', value: 'x' }], { ttl: 7200 });
    const hours = await Promise.all(
      ['default', 'never', 'own'].map(async (key) => Math.round((await storage.getMeta(key)).ttl / 3600)),
    );
    assert.deepEqual(hours, [1, NaN, 2]);
  });

  check('adapters pick one sibling, and pass failures on', async (servers) => {
    const client = connect(await servers.ringlab());
    const { context } = await client.siblings('unstorage:k');
    for (const value of ['b', 'c', 'a']) await client.put('unstorage:k', value, { context });
    assert.equal(await createStorage({ driver: ringlabDriver({ client }) }).getItem('k'), 'c');
    const unreachable = createStorage({ driver: ringlabDriver({ url: await unusedUrl(), retries: 0 }) });
    await assert.rejects(unreachable.getItem('k'), (error) => error instanceof ClientError && error.code === 'network');
    assert.throws(() => new KeyvRinglab('http://127.0.0.1:3000'), { code: 'invalid_argument' });
  });
}
