// What every client must do, whether it talks to the server, the Valkey gateway or the simulation.
//
// A case takes an environment, whose store has no faults and has not run that case before:
//   connect(options)  creates another client of the store
//   sleep(ms)         lets time pass
//   contexts          whether the store keeps siblings
//   conditions        whether it has conditional writes

import { equal, equalSets, fails } from './assert.mjs';
import { checkBytes } from './bytes.mjs';

const HOUR = 3600;

const range = (length) => Array.from({ length }, (_, index) => index);
const bytesOf = (text) => new TextEncoder().encode(text);
const textOf = async (db, key, options) => (await db.get(key, options))?.text();
const increment = (old) => String(Number(old?.text() ?? 0) + 1);
const union = (siblings) => [...new Set(siblings.flatMap((sibling) => sibling.text().split(',')))].sort().join();

async function collect(iterable) {
  const items = [];
  for await (const item of iterable) items.push(item);
  return items;
}

async function writeSiblings(db, key, values, options = []) {
  const { context } = await db.siblings(key);
  for (const [index, value] of values.entries()) await db.put(key, value, { ...options[index], context });
}

const cases = {
  async 'put, get and delete'({ connect }) {
    const db = connect();
    equal(await db.get('basic'), undefined);
    await db.put('basic', '\uFEFFtea ☕');
    const entry = await db.get('basic');
    equal([entry.text(), entry.contentType, entry.expiresAt], ['\uFEFFtea ☕', 'text/plain; charset=utf-8', undefined]);
    await db.put('basic', '{"cups":2}', { contentType: 'application/json' });
    const json = await connect().get('basic');
    equal([json.json(), json.contentType], [{ cups: 2 }, 'application/json']);
    await db.delete('basic');
    await db.delete('basic');
    equal(await db.get('basic'), undefined);
  },

  async 'values are any bytes, or none'({ connect }) {
    const db = connect();
    const large = Uint8Array.from(range(100_000));
    for (const value of [new Uint8Array(), large, large.subarray(250, 260)]) {
      await db.put('bytes', value);
      const [{ entry }] = await db.batch([
        { op: 'get', key: 'bytes' },
        { op: 'put', key: 'bytes:batch', value },
      ]);
      equal([entry.bytes, entry.contentType], [value, 'application/octet-stream']);
      equal((await db.get('bytes:batch')).bytes, value);
    }
  },

  async 'a call copies its bytes, and refuses those that are gone'({ connect, contexts, conditions }) {
    const reads = ['get', 'siblings', 'list', 'entries', 'page', 'watch', 'watchEntries'];
    const writes = ['put', 'delete', 'batch', ...(conditions ? ['increment', 'touch', 'update'] : [])];
    await checkBytes(connect(), [...reads, ...writes], contexts ? { r: 2 } : { retries: 1 });
  },

  async 'objects and arrays are stored as JSON'({ connect }) {
    const db = connect({ merge: ([first]) => first });
    await db.put('json', { to: 'ada', tags: ['\uD800'] });
    const entry = await db.get('json');
    equal([entry.json(), entry.contentType], [{ to: 'ada', tags: ['\uD800'] }, 'application/json']);
    await db.put('json', '1');
    await db.update('json', (old) => [old.json()]);
    const updated = await db.get('json');
    equal([updated.text(), updated.contentType], ['[1]', 'application/json']);
  },

  async 'any key can be written, listed, read and deleted'({ connect }) {
    const db = connect();
    const keys = [
      '.',
      '..',
      '...',
      './a',
      '../a',
      '.a/../b',
      '.a/.',
      '.a//b/',
      '.a/b/',
      '.b',
      '.%2E',
      '.%',
      '. +?#&=\\',
      '.\0\n',
      '.ключ🔑',
      `.${'é'.repeat(8000)}`,
      Uint8Array.of(0x2e, 0xff),
      Uint8Array.of(0x2e, 0xed, 0xa0, 0x80),
      Uint8Array.of(0x2e, ...range(256)),
    ];
    for (const [index, key] of keys.entries()) await db.put(key, `value ${index}`);
    for (const [index, key] of keys.entries()) equal(await textOf(db, key), `value ${index}`);
    equal(await textOf(db, bytesOf('.ключ🔑')), await textOf(db, '.ключ🔑'));
    equalSets(await collect(db.list('. +')), ['. +?#&=\\']);
    equalSets(await collect(db.list(Uint8Array.of(0x2e, 0xed))), [Uint8Array.of(0x2e, 0xed, 0xa0, 0x80)]);
    const listed = await collect(db.list('.'));
    equalSets(listed, keys);
    for (const key of listed) await db.delete(key);
    equal(await collect(db.list('.')), []);
    await db.put('\uFEFFmarked', 'x');
    equal(await collect(db.list('\uFEFF')), ['\uFEFFmarked']);
  },

  async 'invalid arguments are refused'({ connect }) {
    const db = connect();
    for (const key of ['', 'lone \uD800', 7, undefined]) await fails(db.put(key, 'x'), 'invalid_argument');
    for (const options of [
      { ttl: 0 },
      { ttl: 1.5 },
      { tll: 5 },
      { ifMatch: 'bare' },
      { ifMatch: '*', ifAbsent: true },
      { contentType: 'a\nb' },
      60,
    ]) {
      await fails(db.put('invalid', 'x', options), 'invalid_argument');
    }
    // Encoding would alter each of these.
    for (const value of [
      'lone \uD800',
      new Map([[1, 2]]),
      { count: NaN },
      [new Set()],
      [new Date(NaN)],
      new Uint16Array(1),
      null,
    ]) {
      await fails(db.put('invalid', value), 'invalid_argument');
    }
    await fails(
      db.update('invalid', () => 1),
      'invalid_argument',
    );
    await fails(db.get('k'.repeat(16_385)), 'key_too_long');
    await fails(db.put('invalid', new Uint8Array(2 ** 20 + 1)), 'too_large');
    await fails(
      db.batch([
        { op: 'put', key: 'invalid', value: 'x' },
        { op: 'set', key: 'invalid' },
      ]),
      'invalid_argument',
    );
    equal(await db.get('invalid'), undefined);
  },

  async 'an aborted call writes nothing'({ connect }) {
    const db = connect();
    const error = await fails(db.put('aborted', 'x', { signal: AbortSignal.abort('enough') }), 'aborted');
    equal(error.cause, 'enough');
    equal(await db.get('aborted'), undefined);
  },

  async 'a listing follows its pages'({ connect }) {
    const db = connect();
    const keys = range(25).map((index) => `page:${index}`);
    await db.batch([...keys, 'pages'].map((key) => ({ op: 'put', key, value: '' })));
    equal(await collect(db.list('page:', { pageSize: 4 })), keys.sort());
  },

  async 'entries have their keys and values'({ connect }) {
    const db = connect();
    await db.batch(range(5).map((index) => ({ op: 'put', key: `entry:${index}`, value: { index } })));
    const entries = await collect(db.entries('entry:', { pageSize: 2 }));
    equalSets(
      entries.map((entry) => [entry.key, entry.json().index]),
      range(5).map((index) => [`entry:${index}`, index]),
    );
    equal(entries[0].etag, (await db.get(entries[0].key)).etag);
  },

  async 'a listing is in byte order'({ connect }) {
    const db = connect();
    // In UTF-16, the last two sort the other way round.
    const keys = ['log:10', 'log:2', 'log:2/..', 'log:3', 'log:\uFFFD', 'log:🔑'];
    await db.batch([...keys, 'log', 'log;'].map((key) => ({ op: 'put', key, value: '' })));
    for (const [options, expected] of [
      [{}, keys],
      [{ limit: 100 }, keys],
      [{ limit: 3 }, keys.slice(0, 3)],
      [{ start: 'log:2' }, keys.slice(1)],
      [{ end: 'log:3' }, keys.slice(0, 3)],
      [{ reverse: true }, [...keys].reverse()],
      [{ start: 'log:2', end: 'log:3', reverse: true, limit: 1 }, ['log:2/..']],
    ]) {
      const listed = () => collect(db.list('log:', { ...options, pageSize: 2 }));
      const entries = async () => (await collect(db.entries('log:', options))).map(({ key }) => key);
      for (const list of [listed, entries]) equal(await list(), expected);
    }
  },

  async 'a page has a cursor, which any client can use with the same prefix'({ connect }) {
    await connect().batch(range(5).map((index) => ({ op: 'put', key: `paged:${index}`, value: [index] })));
    const first = await connect().page('paged:', { limit: 3 });
    equal([first.keys, first.entries], [['paged:0', 'paged:1', 'paged:2'], []]);
    const { entries, cursor } = await connect().page('paged:', { limit: 3, cursor: first.cursor, values: true });
    equal(
      [entries.map((entry) => [entry.key, entry.json()]), cursor],
      [
        [
          ['paged:3', [3]],
          ['paged:4', [4]],
        ],
        undefined,
      ],
    );
    await fails(connect().page('pages:', { cursor: first.cursor }), 'invalid_argument');
    await fails(connect().page('paged:', { cursor: 'x&limit=1' }), 'invalid_argument');
  },

  async 'touch moves a deadline, and leaves a missing key missing'({ connect, conditions }) {
    const db = connect();
    await db.put('touched', { user: 'ada' }, { ttl: HOUR });
    await fails(db.touch('touched', {}), 'invalid_argument');
    if (!conditions) {
      await fails(db.touch('touched', { ttl: HOUR }), 'unsupported');
      return;
    }
    const before = await db.get('touched');
    equal(await Promise.all(range(3).map(() => db.touch('touched', { ttl: 2 * HOUR }))), [true, true, true]);
    const after = await db.get('touched');
    equal(
      [after.json(), after.contentType, after.expiresAt > before.expiresAt],
      [{ user: 'ada' }, before.contentType, true],
    );
    await db.delete('touched');
    equal([await db.touch('touched', { ttl: HOUR }), await db.get('touched')], [false, undefined]);
  },

  async 'a waiting watch ends when it is returned, or its client is closed'({ connect, sleep }) {
    const db = connect({ merge: union });
    const watches = range(2).map(() => db.watch('quiet'));
    await Promise.all(watches.map((watch) => watch.next()));
    const [returned, closed] = watches.map((watch) => watch.next());
    await sleep(10);
    await watches[0].return();
    equal((await returned).done, true);
    const update = db.update('closing', () => 'finished');
    await db.close();
    equal([(await closed).done, await textOf(connect(), 'closing')], [true, 'finished']);
    await update;
    await fails(db.get('quiet'), 'closed');
    await fails(db.watch('quiet').next(), 'closed');
  },

  async 'increments are atomic, and only the first sets the deadline'({ connect, conditions }) {
    const db = connect();
    if (!conditions) {
      equal((await fails(db.increment('hits'), 'unsupported')).message.includes('merge'), false);
      return;
    }
    equal(await db.increment('hits', { by: -1, ttl: HOUR }), -1);
    const { expiresAt } = await db.get('hits');
    equalSets(await Promise.all(range(20).map(() => connect().increment('hits', { ttl: 2 * HOUR }))), range(20));
    await fails(db.increment('hits', { by: Number.MAX_SAFE_INTEGER }), 'overflow');
    await fails(db.increment('hits', { by: 0.5 }), 'invalid_argument');
    const entry = await db.get('hits');
    equal([entry.text(), entry.expiresAt], ['19', expiresAt]);
    equal(await db.increment('hits', { withExpiry: true }), { value: 20, expiresAt });
    await db.put('hits', 'many');
    await fails(db.increment('hits'), 'not_an_integer');
  },

  async 'a watch gives the current entry, then each change, deletion and expiry'({ connect }) {
    const db = connect();
    const stop = new AbortController();
    const watch = connect().watch('watched/..', { signal: stop.signal });
    const after = async (change) => (await Promise.all([watch.next(), change()]))[0].value?.text();
    equal(await watch.next(), { value: undefined, done: false });
    equal(await after(() => db.put('watched/..', 'tea')), 'tea');
    equal(await after(() => db.delete('watched/..')), undefined);
    await db.put('watched/..', 'skipped');
    await db.put('watched/..', 'brief', { ttl: 1 });
    // On a busy machine, the value may have expired already.
    const expiring = connect().watch('watched/..');
    for await (const entry of expiring) if (!entry) break;
    await db.put('watched/..', 'last');
    equal((await watch.next()).value.text(), 'last');
    const pending = watch.next();
    stop.abort();
    await fails(pending, 'aborted');
  },

  async "a watch or live list gives no state that is older than its client's writes"({ connect, sleep, conditions }) {
    const db = connect();
    const writes = [
      (text) => db.put('typed/note', text),
      (text) => db.batch([{ op: 'put', key: 'typed/note', value: text }]),
      ...(conditions ? [(text) => db.update('typed/note', () => text), () => db.increment('typed/note')] : []),
      () => db.delete('typed/note'),
    ];
    for (const states of [db.watch('typed/note'), db.watchEntries('typed/')]) {
      await states.next();
      for (const [index, write] of writes.entries()) {
        const next = states.next();
        await sleep(5);
        // The second write begins while the state of the first is on its way.
        await db.put('typed/note', `${10 * index}`);
        const written = write(`${10 * index + 1}`);
        equal([(await next).value].flat()[0]?.text(), write === writes.at(-1) ? undefined : `${10 * index + 1}`);
        await written;
      }
      await states.return();
    }
  },

  async "a watch goes on after its client's write has failed, and while an update awaits it"({ connect, conditions }) {
    if (!conditions) return;
    const [db, other] = [connect(), connect()];
    const watch = db.watch('awaited');
    await watch.next();
    const next = watch.next();
    await other.put('awaited', 'first');
    await fails(db.put('awaited', 'refused', { ifAbsent: true }), 'precondition_failed');
    await db.update('awaited', async () => `after ${(await next).value.text()}`);
    equal((await watch.next()).value.text(), 'after first');
    await watch.return();
  },

  async 'many watches leave room for other requests'({ connect }) {
    const db = connect();
    const watches = range(20).map((index) => db.watch(`crowd:${index}`));
    await Promise.all(watches.map((watch) => watch.next()));
    const changes = Promise.all(watches.map((watch) => watch.next()));
    for (const index of range(20)) await db.put(`crowd:${index}`, [index]);
    equal(
      (await changes).map(({ value }) => value.json()[0]),
      range(20),
    );
    await Promise.all(watches.map((watch) => watch.return()));
  },

  async 'a value expires, unless a put clears its ttl'({ connect, sleep }) {
    const db = connect();
    await db.put('ttl:long', 'x', { ttl: HOUR });
    await db.put('ttl:cleared', 'x', { ttl: 1 });
    await db.put('ttl:cleared', 'y');
    await db.put('ttl:short', 'x', { ttl: 1 });
    for (let waits = 0; waits < 600 && (await db.get('ttl:short')); waits += 1) await sleep(200);
    equal(await db.get('ttl:short'), undefined);
    equalSets(await collect(db.list('ttl:')), ['ttl:long', 'ttl:cleared']);
    equal(typeof (await db.get('ttl:long')).expiresAt, 'number');
    equal((await db.get('ttl:cleared')).expiresAt, undefined);
  },

  async 'a batch gives an outcome for each operation, in order'({ connect }) {
    const results = await connect().batch([
      { op: 'get', key: 'batch' },
      { op: 'put', key: 'batch', value: 'one', contentType: 'text/x-one', ttl: HOUR },
      { op: 'put', key: 'batch', value: 'refused', context: 'invalid' },
      { op: 'get', key: 'batch' },
      { op: 'delete', key: 'batch' },
      { op: 'get', key: 'batch' },
    ]);
    equal(
      results.map(({ ok }) => ok),
      [true, true, false, true, true, true],
    );
    equal(
      results.map(({ entry }) => entry?.text()),
      [undefined, undefined, undefined, 'one', undefined, undefined],
    );
    equal(
      [results[2].error.mayBeStored, results[3].entry.contentType, typeof results[3].entry.expiresAt],
      [false, 'text/x-one', 'number'],
    );
    equal(await connect().batch([]), []);
  },

  async 'a batch may have more than 1,000 operations'({ connect }) {
    const operations = range(1002).map((index) => ({ op: 'get', key: `many:${index}` }));
    operations[999] = { op: 'put', key: 'many:1000', value: 'found' };
    const results = await connect({ timeout: 120_000 }).batch(operations);
    equal(results.filter(({ ok }) => ok).length, 1002);
    equal(
      results.flatMap(({ entry }, index) => (entry ? [[index, entry.text()]] : [])),
      [[1000, 'found']],
    );
  },

  async 'siblings are merged, or raise an error'({ connect, contexts }) {
    const db = connect();
    if (!contexts) {
      await fails(writeSiblings(db, 'cart', ['tea']), 'unsupported');
      return;
    }
    await writeSiblings(db, 'cart', ['tea,jam', 'tea,milk']);
    const { siblings } = await fails(db.get('cart'), 'siblings');
    equalSets(
      siblings.values.map((value) => value.text()),
      ['tea,jam', 'tea,milk'],
    );
    await fails(
      db.update('cart', () => 'lost'),
      'siblings',
    );
    equal((await db.batch([{ op: 'get', key: 'cart' }]))[0].error.code, 'siblings');
    equal(
      await textOf(db, 'cart', { merge: (values) => values.find((value) => value.text() === 'tea,jam') }),
      'tea,jam',
    );
    const merged = await connect({ merge: union }).get('cart');
    equal(merged.text(), 'jam,milk,tea');
    await db.put('cart', merged.bytes, { context: merged.context });
    equal(await textOf(db, 'cart'), 'jam,milk,tea');

    // A merged value lasts as long as the longest of its siblings.
    await writeSiblings(db, 'lasting', ['a', 'b'], [{ ttl: HOUR }, { ttl: 2 * HOUR }]);
    const latest = (await db.siblings('lasting')).values.find((value) => value.text() === 'b').expiresAt;
    await db.update('lasting', (old) => `${old.text()},c`, { merge: union });
    equal(
      (await db.siblings('lasting')).values.map((value) => [value.text(), value.expiresAt]),
      [['a,b,c', latest]],
    );
  },

  async 'watchEntries gives a range now, and after changes and expiry'({ connect }) {
    const db = connect();
    const lists = connect().watchEntries('live/', { end: 'live/x', reverse: true, limit: 2 });
    const reaches = async (expected) => {
      while ((await lists.next()).value.map((entry) => `${entry.key}=${entry.text()}`).join() !== expected);
    };
    equal((await lists.next()).value, []);
    await Promise.all(['a', 'b', 'c', 'x'].map((name) => db.put(`live/${name}`, '1')));
    await reaches('live/c=1,live/b=1');
    await db.put('live/c', '2', { ttl: 1 });
    await db.delete('live/b');
    await reaches('live/a=1');
    const pending = lists.next();
    await lists.return();
    equal((await pending).done, true);
  },

  async 'a conditional write needs the current ETag'({ connect, conditions }) {
    const db = connect();
    if (!conditions) {
      await fails(db.put('lock', 'ada', { ifAbsent: true }), 'unsupported');
      equal(await db.get('lock'), undefined);
      return;
    }
    await fails(db.put('lock', 'ada', { ifMatch: '*' }), 'precondition_failed');
    const first = await db.put('lock', 'ada', { ifAbsent: true });
    await fails(db.put('lock', 'ben', { ifAbsent: true }), 'precondition_failed');
    equal((await db.get('lock')).etag, first.etag);
    const second = await db.put('lock', 'ada', { ifMatch: first.etag });
    await fails(db.put('lock', 'ben', { ifMatch: first.etag }), 'precondition_failed');
    await fails(db.delete('lock', { ifMatch: first.etag }), 'precondition_failed');
    const results = await db.batch([
      { op: 'put', key: 'lock', value: 'ben', ifAbsent: true },
      { op: 'delete', key: 'lock', ifMatch: second.etag },
    ]);
    equal(
      results.map(({ error }) => error?.code),
      ['precondition_failed', undefined],
    );
    equal(await db.get('lock'), undefined);
  },

  async 'update keeps the deadline and the content type, unless told otherwise'({ connect }) {
    const db = connect({ merge: union });
    await db.put('kept', '1', { ttl: HOUR, contentType: 'application/json' });
    const { expiresAt } = await db.get('kept');
    equal((await db.update('kept', increment)).text(), '2');
    const kept = await db.get('kept');
    equal([kept.text(), kept.contentType, kept.expiresAt], ['2', 'application/json', expiresAt]);
    await db.update('kept', increment, { ttl: 2 * HOUR, contentType: 'text/plain' });
    const changed = await db.get('kept');
    equal([changed.contentType, changed.expiresAt > expiresAt], ['text/plain', true]);
    await db.update('kept', increment, { ttl: null });
    equal((await db.get('kept')).expiresAt, undefined);
  },

  async 'update can create a key, leave it alone or delete it'({ connect }) {
    const db = connect({ merge: union });
    const created = await db.update('changing', async (old) => `was ${old}`);
    equal((await db.update('changing', () => undefined)).text(), 'was undefined');
    equal((await db.get('changing')).etag, created.etag);
    equal(await db.update('changing', () => null), undefined);
    equal(await db.get('changing'), undefined);
    equal(await db.update('changing', () => Promise.reject('mine')).catch((reason) => reason), 'mine');
  },

  async 'eight clients bring a counter to exactly 200'({ connect, conditions }) {
    if (!conditions) {
      const error = await fails(connect().update('counter', increment), 'unsupported');
      equal(error.message.includes('`merge` would lose'), true);
      return;
    }
    await Promise.all(
      range(8).map(async () => {
        const db = connect();
        for (let count = 0; count < 25; count += 1) await db.update('counter', increment);
      }),
    );
    equal(await textOf(connect(), 'counter'), '200');
  },

  async 'an update may wait for another update of its key'({ connect, conditions }) {
    if (!conditions) return;
    const db = connect();
    let inner;
    await db.update('nested', async (old) => {
      await (inner ??= db.update('nested', increment));
      return increment(old);
    });
    equal(await textOf(db, 'nested'), '2');
  },

  async 'update gives up when it cannot write'({ connect, conditions }) {
    const db = connect();
    let calls = 0;
    const interfere = async () => {
      calls += 1;
      await db.put('contended', `other ${calls}`);
      return 'mine';
    };
    await fails(db.update('contended', interfere, { attempts: 3 }), conditions ? 'contention' : 'unsupported');
    equal(await textOf(db, 'contended'), conditions ? 'other 3' : 'other 1');
  },

  async 'concurrent updates with merge lose nothing'({ connect }) {
    const items = range(6).map((index) => `item-${index}`);
    await Promise.all(
      items.map((item) => connect({ merge: union }).update('set', (old) => (old ? `${old.text()},${item}` : item))),
    );
    equalSets((await textOf(connect(), 'set', { merge: union })).split(','), items);
  },
};

export const CONTRACT = Object.entries(cases).map(([name, run]) => ({ name, run }));
