// Tests the order, the imports and the long reads of a client of a store in memory.

import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { mock } from 'node:test';
import { setImmediate as nextTask } from 'node:timers/promises';

import { LOSSES, checkBytes } from '../consumers/client/bytes.mjs';
import { notFreed } from '../consumers/saved/closed.mjs';
import { outOfOrder } from '../consumers/saved/order.mjs';
import { backupText } from '../src/client/backup.mjs';
import { check } from './harness.mjs';

const keys = (length) => Array.from({ length }, (_, id) => `key/${String(id).padStart(5, '0')}`);
const puts = (length) => keys(length).map((key) => ({ op: 'put', key, value: 'x' }));

export function storeClients(folder) {
  const require = createRequire(join(folder, 'package.json'));
  const { Store } = require('ringlab/store');
  const filled = (length, options) => {
    const store = new Store(options);
    for (const key of keys(length)) store.put(key, 'old');
    return store;
  };
  order(Store);
  updates(Store);
  bytes(Store, require);
  closedStores(filled);
  imports(filled, require('ringlab/client').connect);
  longReads(filled);
  ownWrites(filled);
}

function order(Store) {
  check('store client: unawaited calls take effect in their order, with seeds 1 to 10', async () => {
    for (let seed = 1; seed <= 10; seed += 1) {
      const store = new Store();
      assert.deepEqual(await outOfOrder([store.connect(), store.connect()], seed), [], `seed ${seed}`);
    }
  });

  check('store client: a function that returns a promise can await later calls', async () => {
    const store = new Store();
    const db = store.connect({ merge: () => db.siblings('cart').then(({ values }) => `${values.length}`) });
    const { context } = store.siblings('cart');
    for (const item of ['tea', 'jam']) store.put('cart', item, { context });
    const updates = [
      db.update('cart', (old) => `${old.text()} merged`),
      db.update('k', () => db.export().then(() => 'first')),
      db.update('k', (old) => `${old.text()}, second`),
    ];
    await db.get('k');
    assert.deepEqual(
      (await Promise.all(updates)).map((entry) => entry.text()),
      ['2 merged', 'first', 'first, second'],
    );
  });

  check('store client: a call that waits obeys its signal, and keeps its bytes', async () => {
    const store = new Store();
    const [db, stop, bytes] = [store.connect(), new AbortController(), Uint8Array.of(1)];
    const batch = db.batch(puts(1001));
    const [aborted, kept] = [db.put('aborted', 'x', { signal: stop.signal }), db.put('kept', bytes)];
    bytes[0] = 2;
    stop.abort();
    await assert.rejects(aborted, { code: 'aborted', mayBeStored: false });
    await Promise.all([batch, kept]);
    assert.deepEqual([store.get('aborted'), [...store.get('kept').bytes]], [undefined, [1]]);
  });

  check('store client: puts that wait keep their long strings apart', async () => {
    const store = new Store();
    const [db, texts] = [store.connect(), ['a', 'é'].map((letter) => letter.repeat(100))];
    await Promise.all([db.batch(puts(1001)), ...texts.map((text) => db.put(text[0], text))]);
    assert.deepEqual([store.get('a').text(), store.get('é').text()], texts);
  });

  check('store client: an update calls its function later, and close() waits for it', async () => {
    const store = new Store();
    const db = store.connect();
    let text = 'early';
    const updates = [db.update('a', () => text), db.update('b', () => nextTask(text))];
    text = 'late';
    await Promise.all([db.close(), db.close()]);
    assert.deepEqual(store.list(), ['a', 'b']);
    assert.deepEqual(
      (await Promise.all(updates)).map((entry) => entry.text()),
      ['late', 'late'],
    );
  });

  check('store client: an update does not overtake puts that wait for their `concurrency`', async () => {
    const db = new Store().connect({ concurrency: 1 });
    const earlier = [db.batch(puts(1)), db.put('k', 'first'), db.put('k', 'second')];
    assert.equal((await db.update('k', (old) => `${old.text()}, third`)).text(), 'second, third');
    await Promise.all(earlier);
  });

  check('store client: a clear or a replacing import ends the batches and updates before it', async () => {
    const empty = new Store().export();
    for (const end of [(store) => store.connect().clear(), (store) => store.import(empty, { replace: true })]) {
      const store = new Store();
      const db = store.connect();
      let resume;
      const slow = new Promise((resolve) => (resume = resolve));
      const update = db.update('slow', () => slow);
      await nextTask();
      const batch = db.batch(puts(2001));
      await end(store);
      await db.put('user', 'ben');
      resume('x');
      const { error } = (await batch).at(-1);
      assert.deepEqual([error.code, error.mayBeStored, await update], ['aborted', false, undefined]);
      assert.match(error.message, /cleared, or replaced/);
      assert.deepEqual(store.list(), ['user']);
      const interrupted = (function* () {
        yield* puts(1);
        end(store);
      })();
      assert.deepEqual([(await db.batch(interrupted))[0].error.code, store.list()], ['aborted', []]);
    }
  });
}

function updates(Store) {
  check('store client: an update that changes nothing leaves its result on a quorum', async () => {
    const alone = { r: 1, w: 1 };
    for (const [write, change, expected] of [
      [(store) => store.put('cart', 'tea, jam', alone), () => undefined, 'tea, jam'],
      [(store) => store.delete('cart', alone), () => null, undefined],
    ]) {
      const store = new Store({ nodes: ['a', 'b', 'c'], settings: { 'anti-entropy': false } });
      store.put('cart', 'tea');
      store.crash('b', 'c');
      write(store);
      store.restart('b');
      assert.equal((await store.connect().update('cart', change))?.text(), expected);
      store.crash('a');
      store.restart('c');
      assert.equal(store.get('cart')?.text(), expected);
    }
  });
}

function bytes(Store, require) {
  check('store client: it and its store copy the bytes of a call, and refuse those that are gone', async () => {
    const methods = 'get siblings put delete increment touch list entries page export import'.split(' ');
    await checkBytes(new Store(), methods);
    await checkBytes(new Store().connect(), [...methods, 'update', 'watch', 'watchEntries', 'batch']);
  });

  check('store client: a page can mix keys in ASCII, in UTF-8 and in neither, and values of any size', async () => {
    const db = new Store().connect();
    const names = ['a', 'b'.repeat(16_384), 'cé', 'd', '\uFEFFe', Uint8Array.of(0xff)];
    const values = [0, 1, 5000, 1 << 20, 3, 200].map((length, index) => new Uint8Array(length).fill(index));
    for (const [index, name] of names.entries()) await db.update(name, () => values[index]);
    for (const pageSize of [1, 4, 1000]) {
      assert.deepEqual(await Array.fromAsync(db.list('', { pageSize, reverse: true })), names.toReversed());
      const entries = await Array.fromAsync(db.entries('', { pageSize }));
      assert.deepEqual(
        entries.map(({ key, bytes }) => [key, bytes]),
        names.map((name, index) => [name, values[index]]),
      );
      for (const entry of entries) assert.deepEqual(entry, Object.assign(await db.get(entry.key), { key: entry.key }));
    }
  });

  check('store client: buffers, other views and the simulated cluster follow the same rule', async () => {
    const db = new Store().connect();
    const driver = require('ringlab/unstorage').ringlabDriver({ client: db });
    const ada = new (require('ringlab/cluster').Cluster)({ nodes: 3 }).client('ada');
    const buffer = new ArrayBuffer(8, { maxByteLength: 8 });
    const views = [new DataView(buffer, 0, 8), new Uint16Array(buffer, 0, 4)];
    buffer.resize(4);
    const message = /transferred or has shrunk/;
    for (const lost of [...views, LOSSES[0]('x').buffer]) {
      await assert.rejects(db.import(lost), { code: 'invalid_argument', message });
      await assert.rejects(async () => driver.setItemRaw('k', lost), { code: 'invalid_argument', message });
    }
    for (const lost of LOSSES.map((lose) => lose('x'))) {
      assert.throws(() => ada.put('k', lost), { code: 'BAD_VALUE', message });
      assert.throws(() => ada.put('k', 'x', { context: lost }), { code: 'BAD_CONTEXT', message });
      for (const method of ['get', 'put', 'delete'])
        assert.throws(() => ada[method](lost, method === 'put' ? 'x' : {}), { code: 'BAD_KEY', message });
    }
  });
}

function closedStores(filled) {
  check('store client: every call on a closed store gives FREED', async () => {
    for (const clock of ['virtual', 'system']) {
      const store = filled(1, { clock });
      const db = store.connect();
      const backup = store.export();
      await store.close();
      assert.deepEqual(await notFreed(store, db, backup), [], clock);
    }
  });
}

function imports(filled, connect) {
  check('store client: an import takes text, bytes or a file, whole or not at all', async () => {
    const backup = filled(3).export();
    const utf16 = Buffer.from(`\uFEFF${backup.replaceAll('\n', '\r\n')}`, 'utf16le');
    for (const file of [backup, utf16, new Uint8Array(utf16).buffer, new File([utf16], 'backup.ndjson')]) {
      const store = filled(5, { nodes: 4, n: 2 });
      const [db, { etag }] = [store.connect(), store.get('key/00000')];
      for (const length of [0, 40, file.size ?? file.byteLength ?? file.length].map((end) => Math.max(end - 9, 0)))
        await assert.rejects(db.import(file.slice(0, length), { replace: true }), {
          code: 'bad_request',
          mayBeStored: false,
        });
      assert.deepEqual(await db.import(file, { missingOnly: true }), { keys: 0, kept: 3 });
      assert.deepEqual([store.list().length, store.get('key/00000').etag], [5, etag]);
      const lists = db.watchEntries();
      await lists.next();
      assert.deepEqual(await db.import(file, { replace: true }), { keys: 3 });
      assert.deepEqual([store.export(), store.nodes.length, store.replicas('k').length], [backup, 4, 2]);
      assert.deepEqual((await lists.next()).value, store.entries());
      await assert.rejects(db.put('key/00000', 'x', { ifMatch: etag }), { code: 'precondition_failed' });
    }
  });

  check('store client: a long text is imported whole, wherever a character falls', async () => {
    for (const padding of ['', ' ']) {
      const [store, key] = [filled(0), '😀'.repeat(4000)];
      const lines = [1, 2, 3].map((id) => JSON.stringify({ key: `${key}${id}`, siblings: [{ value: '' }] }));
      await store.connect().import(padding + lines.join('\n'));
      assert.deepEqual(store.list(), [`${key}1`, `${key}2`, `${key}3`]);
    }
  });

  check('store client: an import names a wrong argument', async () => {
    const db = filled(0).connect();
    await assert.rejects(db.import(undefined), { code: 'invalid_argument', message: /a Blob or a File/ });
    await assert.rejects(db.import('', { replace: true, missingOnly: true }), { message: /only one of them/ });
    const moved = Object.assign(new Blob([]), { arrayBuffer: () => Promise.reject(new Error('gone')) });
    await assert.rejects(db.import(moved), { message: /cannot be read \(gone\).*no effect/ });
    await assert.rejects(connect('http://127.0.0.1:1').import(''), { code: 'unsupported', message: /ringlab import/ });
  });

  check('store client: an import reports rising progress, and 1 only once it has taken effect', async () => {
    const [backup, store, reports] = [filled(5000).export(), filled(0), []];
    const onProgress = (fraction) => reports.push([fraction, store.get('key/00000') !== undefined]);
    await assert.rejects(store.connect().import(backup.slice(0, -9), { onProgress }), { code: 'bad_request' });
    assert.ok(reports.splice(0).every(([fraction]) => fraction < 1));
    await store.connect().import(backup, { onProgress });
    assert.ok(reports.length > 1 && reports.every(([fraction], index) => fraction > (reports[index - 1]?.[0] ?? 0)));
    assert.deepEqual(reports.at(-1), [1, true]);

    const logged = mock.method(console, 'error', () => {});
    const imported = await store.connect().import(filled(1).export(), { onProgress: () => assert.fail() });
    logged.mock.restore();
    assert.deepEqual([imported, logged.mock.callCount() > 0], [{ keys: 1 }, true]);
  });

  check('store client: a long import keeps a direct write, and can be aborted', async () => {
    const [backup, store, stop] = [filled(5000).export(), filled(0), new AbortController()];
    const db = store.connect();
    const aborted = db.import(backup, { signal: stop.signal });
    stop.abort();
    await assert.rejects(aborted, { code: 'aborted', mayBeStored: false });
    const imported = db.import(backup);
    store.put('direct', 'x');
    assert.deepEqual(store.list(), ['direct']);
    assert.deepEqual([await imported, store.list().length], [{ keys: 5000 }, 5001]);
  });
}

function longReads(filled) {
  check('store client: a backup that is too long for a string names its size and a remedy', () => {
    const parts = Array(1200).fill('x'.repeat(1e6));
    assert.throws(() => backupText(parts), { code: 'too_large', message: /1200 MB.*`prefix`/ });
  });

  check('store client: a live list drops an expired key, even if the clock then steps back', async () => {
    for (const isWaiting of [false, true]) {
      const store = filled(0);
      store.put('brief', 'x', { ttl: 3600 });
      const lists = store.connect().watchEntries();
      await lists.next();
      const next = isWaiting && lists.next();
      await nextTask();
      const later = Date.now() + 7_200_000;
      const clock = mock.method(Date, 'now', () => later);
      store.get('brief');
      clock.mock.restore();
      store.put('new', 'x');
      assert.deepEqual((await (next || lists.next())).value, store.entries());
    }
  });

  check(
    'store client: a long export is one snapshot, and a long live list includes the writes made meanwhile',
    async () => {
      const store = filled(10_000);
      const [db, backup, lists] = [store.connect(), store.export(), store.connect().watchEntries()];
      // A task ends by the clock, so this one keeps the number of tasks independent of the machine's speed.
      let time = performance.now();
      const clock = mock.method(performance, 'now', () => (time += 10));
      let isRead = false;
      const [reading, listing] = [db.export().finally(() => (isRead = true)), lists.next()];
      let tasks = 0;
      for (; !isRead; tasks += 1) await nextTask().then(() => store.put(`key/0${9999 - tasks}`, 'new'));
      clock.mock.restore();
      assert.ok(tasks > 2, `${tasks} tasks`);
      assert.ok((await reading) === backup);
      assert.deepEqual((await listing).value, store.entries());
    },
  );
}

function ownWrites(filled) {
  check(
    'store client: no state is older than a write of the client or of the store, whenever that is made',
    async () => {
      const backupOf = (text) => JSON.stringify({ key: 'k', siblings: [{ value: btoa(text) }] });
      for (const write of [
        ({ store }, text) => store.put('k', text),
        ({ store }, text) => store.import(backupOf(text)),
        ({ db }, text) => db.put('k', text),
        ({ db }, text) => db.update('k', async () => text),
        ({ db }, text) => db.import(new Blob([backupOf(text)])),
        ({ db }) => db.clear(),
      ]) {
        const store = filled(0);
        const [db, seen] = [store.connect(), []];
        let latest;
        const loops = [db.watch('k'), db.watchEntries()].map(async (states) => {
          for await (const state of states) seen.push([[state].flat()[0]?.text(), latest]);
        });
        for (let ticks = 0; ticks < 60; ticks += 1) {
          store.put('k', (latest = `before ${ticks}`));
          for (let tick = 0; tick < ticks; tick += 1) await undefined;
          latest = write.length === 2 ? `after ${ticks}` : undefined;
          await write({ store, db }, latest);
          for (let task = 0; task < 4; task += 1) await nextTask();
        }
        await Promise.all([db.close(), ...loops]);
        assert.deepEqual(
          [seen.filter(([text, expected]) => text !== expected), seen.at(-1)[0]],
          [[], latest],
          `${write}`,
        );
      }
    },
  );

  check('store client: writes to other keys do not pause a watch, and a paused one obeys its signal', async () => {
    const [db, stop, stopImport] = [filled(1).connect(), new AbortController(), new AbortController()];
    let isRead = false;
    const firsts = [db.watch('key/00000'), db.watchEntries('key/')].map((states) => states.next());
    Promise.all(firsts).then(() => (isRead = true));
    for (let puts = 0; !isRead; puts += 1) assert.ok((await db.put('other', 'x')) && puts < 10_000);

    const stalled = Object.assign(new Blob([]), { arrayBuffer: () => new Promise(() => {}) });
    const imported = db.import(stalled, { signal: stopImport.signal });
    const paused = db.watch('other', { signal: stop.signal }).next();
    await nextTask();
    stop.abort();
    await assert.rejects(paused, { code: 'aborted' });
    stopImport.abort();
    await assert.rejects(imported, { code: 'aborted', mayBeStored: false });
  });
}
