// Tests a saved store in Chromium against what browsers do to pages and their storage.
/* global Store, outcome, rows, store, noise, block */

import assert from 'node:assert/strict';
import { readdirSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';

import { chromium } from '@playwright/test';

import { inTabs, reloadSlowly } from './saved.mjs';
import { temporaryFolder } from './workspace.mjs';

export function savedFaults(folder) {
  const test = inTabs(folder, 'saved store');
  ownership(test);
  storage(test);
  durability(test);
  waits(test);
  time(test);
}

async function devtools(tab, command, parameters) {
  const session = await tab.context().newCDPSession(tab);
  await session.send(command, { origin: new URL(tab.url()).origin, ...parameters });
}

/** Gives a profile on disk, and a function that runs a script in a new browser with that profile. */
export function onDisk(url) {
  const profile = temporaryFolder();
  const visit = async (script, quotaSize) => {
    const executablePath = process.env.CHROME ?? '/usr/bin/chromium';
    const context = await chromium.launchPersistentContext(profile, { executablePath });
    try {
      const [tab] = context.pages();
      await tab.goto(url);
      await devtools(tab, 'Storage.overrideQuotaForOrigin', { quotaSize });
      return await tab.evaluate(script);
    } finally {
      await context.close();
    }
  };
  return { profile, visit };
}

function ownership(test) {
  test('a page that has lost its lock neither writes nor reads its old data', async (tab) => {
    const seen = await tab.evaluate(async () => {
      const store = await Store.open('shop');
      const dropLock = () => navigator.locks.request('ringlab:shop', { steal: true }, () => {});
      const counts = [];
      // Each number of earlier transactions leaves the fence in another state.
      for (let writes = 0; writes < 10; writes += 1) {
        for (let done = 0; done < writes; done += 1) await store.connect().put('other', 'x');
        await dropLock();
        const next = await Store.open('shop');
        next.increment('count');
        await next.close();
        counts.push(await store.connect().increment('count'));
      }
      // Release 0.6.0 writes without a claim.
      dispatchEvent(new Event('pagehide'));
      await dropLock();
      await rows('shop', { records: { count: '{"key":"count","siblings":[{"value":"OTk="}]}' } });
      dispatchEvent(new Event('pageshow'));
      const direct = await outcome((async () => store.get('count'))());
      counts.push((await store.connect().get('count')).json());

      await dropLock();
      const next = await Store.open('shop');
      store.put('count', '0');
      const [flush, get] = [await outcome(store.flush()), await outcome(store.connect().get('count'))];
      await next.close();
      counts.push((await store.connect().get('count')).json());
      return [counts, [direct, flush, get, await outcome(store.close())].map((text) => text.split(':')[0])];
    });
    assert.deepEqual(seen, [
      [2, 4, 6, 8, 10, 12, 14, 16, 18, 20, 99, 99],
      ['unavailable', 'unavailable', 'locked', 'ok'],
    ]);
  });

  test('writes on pagehide start to commit without a further task, even behind a running transaction', async (tab) => {
    await tab.evaluate(async () => {
      addEventListener('pagehide', () => store.put('a', 'x'), true);
      window.store = await Store.open('shop');
      addEventListener('pagehide', () => store.connect().update('b', () => 'x'));
      addEventListener('pagehide', () => [store.put('c', 'x'), store.free()]);
    });
    await reloadSlowly(tab);
    assert.deepEqual(await tab.evaluate(async () => (await Store.open('shop', { wait: true })).list()), [
      'a',
      'b',
      'c',
    ]);
  });

  test('a record that an older release rewrites gets a new version, and lower limits damage nothing', async (tab) => {
    const [stale, ...rest] = await tab.evaluate(async () => {
      let store = await Store.open('shop');
      const { context } = store.put('cart', 'old');
      for (const item of ['tea', 'jam']) store.put('cart', item.repeat(100), { context });
      const etags = [];
      for (const owner of ['one', 'another']) {
        etags.push(store.siblings('cart').etag);
        await store.close();
        // Release 0.7.0 claims the store, and saves a record without its versions.
        await rows('shop', { metadata: { owner }, records: { cart: `${(await rows('shop')).records.cart.trim()}\n` } });
        store = await Store.open('shop');
      }
      await store.close();
      store = await Store.open('shop', { settings: { 'value-bytes-max': '64 B', 'siblings-max': 1 } });
      const [stale, found] = [await outcome(store.connect().delete('cart', { context })), store.siblings('cart')];
      store.delete('cart', { context: found.context });
      return [stale, found.values.length, store.list(), new Set([...etags, found.etag]).size];
    });
    assert.match(stale, /^precondition_failed: .*read the key again/);
    assert.deepEqual(rest, [2, [], 3]);
  });
}

function storage(test) {
  test('it reconnects, and what the user has cleared stays gone', async (tab) => {
    const saved = () => tab.evaluate(async () => Object.keys((await rows('shop')).records));
    await tab.evaluate(async () => {
      window.store = await Store.open('shop', { nodes: 2 });
      await store.connect().put('a', '1');
      const { transaction } = IDBDatabase.prototype;
      IDBDatabase.prototype.transaction = function (...args) {
        IDBDatabase.prototype.transaction = transaction;
        this.close();
        return this.transaction(...args);
      };
      await store.connect().put('b', '1');
    });
    assert.deepEqual(await saved(), ['a', 'b']);
    for (const clear of [
      () => devtools(tab, 'Storage.clearDataForOrigin', { storageTypes: 'indexeddb' }),
      () => tab.evaluate(() => void indexedDB.deleteDatabase('ringlab:shop')),
    ]) {
      await clear();
      await tab.waitForFunction(() => store.list().length === 0);
      assert.equal(await tab.evaluate(() => store.connect().increment('a')), 1);
      assert.deepEqual(await saved(), ['a']);
    }
    assert.equal(await tab.evaluate(async () => (await store.close(), await Store.open('shop')).nodes.length), 2);
  });

  test('a clear that has failed cannot delete later writes', async (tab) => {
    const seen = await tab.evaluate(async () => {
      const [store, { clear }] = [await Store.open('shop'), IDBObjectStore.prototype];
      const db = store.connect();
      await db.put('old', 'x');
      IDBObjectStore.prototype.clear = () => {
        throw new DOMException('scripted', 'UnknownError');
      };
      const outcomes = await Promise.all([db.clear(), db.put('beside', 'x')].map(outcome));
      IDBObjectStore.prototype.clear = clear;
      await db.put('later', 'x');
      await store.close();
      outcomes.push(await outcome(db.clear()));
      return [outcomes.map((text) => text.split(':')[0]), Object.keys((await rows('shop')).records)];
    });
    assert.deepEqual(seen, [
      ['storage_failed', 'storage_failed', 'FREED'],
      ['beside', 'later'],
    ]);
  });

  test('a write over the quota fails alone', async (tab) => {
    // A private window can count a refused transaction towards its usage.
    const seen = await onDisk(tab.url()).visit(async () => {
      const store = await Store.open('shop');
      const db = store.connect();
      await db.put('deleted', 'x');
      store.put('direct', noise(900_000));
      store.delete('deleted');
      const outcomes = await Promise.all([db.put('é %', noise(900_000)), db.put('small', 'x')].map(outcome));
      outcomes.push(await outcome(db.put('later', 'x')), await outcome(store.flush()));
      return [outcomes.map((text) => text.split(':')[0]), Object.keys((await rows('shop')).records)];
    }, 500_000);
    assert.deepEqual(seen, [
      ['disk_full', 'ok', 'ok', 'disk_full'],
      ['later', 'small'],
    ]);
  });

  test('repeating a write that is in memory only succeeds only once it is saved', async (tab) => {
    const seen = await tab.evaluate(async () => {
      const [db, { transaction }] = [await Store.connect('shop'), IDBDatabase.prototype];
      await db.batch(['removed', 'deleted'].map((key) => ({ op: 'put', key, value: 'x' })));
      const writes = [
        () => db.update('added', (old) => (old ? undefined : 'x')),
        () => db.update('removed', () => null),
        () => db.delete('deleted'),
      ];
      const codes = async () =>
        (await Promise.all(writes.map((write) => outcome(write())))).map((text) => text.split(':')[0]);
      IDBDatabase.prototype.transaction = function (tables, mode, options) {
        if (mode === 'readwrite') throw new DOMException('scripted', 'QuotaExceededError');
        return transaction.call(this, tables, mode, options);
      };
      const refused = [...(await codes()), ...(await codes())];
      IDBDatabase.prototype.transaction = transaction;
      return [new Set(refused), new Set(await codes()), Object.keys((await rows('shop')).records)].map((all) => [
        ...all,
      ]);
    });
    assert.deepEqual(seen, [['disk_full'], ['ok'], ['added']]);
  });

  test('it opens and deletes without any space, and without the file of a large value', async (first) => {
    const { profile, visit } = onDisk(first.url());
    await visit(async () => {
      const store = await Store.open('shop');
      for (const key of ['a', 'photo', 'z']) store.put(key, noise(key === 'photo' ? 200_000 : 1));
      await store.close();
    });
    for (const path of readdirSync(profile, { recursive: true }).map((path) => join(profile, path)))
      if (path.includes('.indexeddb.blob') && statSync(path).isFile()) rmSync(path);
    const [refusal, put, keys] = await visit(async () => {
      const refusal = await outcome(Store.open('shop'));
      const db = await Store.connect('shop', { onDamage() {} });
      const put = await outcome(db.put('new', 'x'));
      await Promise.all([db.delete('photo'), db.close()]);
      return [refusal, put, (await Store.open('shop')).list()];
    }, 1);
    assert.match(refusal, /^damaged: .*"photo": the browser cannot read it/);
    assert.match(put, /^disk_full/);
    assert.deepEqual(keys, ['a', 'z']);
  });
}

function durability(test) {
  /** Gives a function that runs a script in a tab, and gives the durability of the owner's transactions meanwhile. */
  async function spyOn(owner) {
    await owner.evaluate(() => {
      const { transaction } = IDBDatabase.prototype;
      window.used = [];
      IDBDatabase.prototype.transaction = function (...args) {
        const it = transaction.apply(this, args);
        if (it.mode === 'readwrite') window.used.push(it.durability);
        return it;
      };
    });
    return async (tab, script) => {
      await owner.evaluate(() => void (window.used = []));
      await tab.evaluate(script);
      return owner.evaluate(() => [...new Set(window.used)].join());
    };
  }
  const WRITES = [
    "db.put('k', '1')",
    "db.increment('k')",
    "db.touch('k', { ttl: 60 })",
    "db.update('k', () => 'x')",
    "db.batch([{ op: 'put', key: 'l', value: 'x' }])",
    "db.delete('k')",
    "db.delete('k')",
    'db.export().then((backup) => db.import(backup))',
    'db.clear()',
  ];

  test("every write has its own client's durability, whichever tab owns the store", async (owner, openTab) => {
    const [other, usedBy] = [await openTab(), await spyOn(owner)];
    for (const [name, ...durabilities] of [
      ['first', undefined, 'relaxed'],
      ['second', 'relaxed', undefined],
    ]) {
      for (const [index, tab] of [owner, other].entries()) {
        const options = { durability: durabilities[index], timeout: 120_000 };
        await tab.evaluate(async (args) => void (window.db = await Store.connect(...args)), [name, options]);
        for (const write of WRITES) assert.equal(await usedBy(tab, write), options.durability ?? 'strict', write);
      }
    }
    const together = async () => {
      const clients = [window.db, await Store.connect('second'), window.db];
      await Promise.all(clients.map((db, index) => db.put(`${index}`, 'x')));
    };
    assert.equal(await usedBy(owner, together), 'strict');
  });

  test('Store.open is strict unless it is relaxed, also after the site has been cleared', async (tab) => {
    const usedBy = await spyOn(tab);
    const direct = ["store.put('k', 'x'), store.flush()", "store.add('d'), store.flush()"];
    for (const durability of [undefined, 'relaxed']) {
      await tab.evaluate(
        async (options) => {
          window.store = await Store.open(`${options.durability}`, options);
          window.db = store.connect();
          await window.db.put('old', 'x');
          indexedDB.deleteDatabase(`ringlab:${options.durability}`);
        },
        { durability },
      );
      await tab.waitForFunction(() => store.list().length === 0);
      for (const write of [...WRITES, ...direct]) assert.equal(await usedBy(tab, write), durability ?? 'strict', write);
    }
    assert.match(await tab.evaluate(() => outcome(Store.open('shop', { durability: 'default' }))), /^invalid_argument/);
  });
}

function waits(test) {
  test('a call ends although its transaction gets no event, once the connection has closed', async (tab) => {
    const seen = await tab.evaluate(async () => {
      // This is what Chromium does to a transaction that begins while the site's data is being cleared.
      const loseNext = (name, mode) => {
        const { transaction } = IDBDatabase.prototype;
        IDBDatabase.prototype.transaction = function (...args) {
          const it = transaction.apply(this, args);
          if (this.name !== name || it.mode !== mode) return it;
          IDBDatabase.prototype.transaction = transaction;
          for (const type of ['success', 'error', 'complete', 'abort'])
            it.addEventListener(type, (event) => event.stopImmediatePropagation(), true);
          setTimeout(() => this.dispatchEvent(new Event('close')));
          return it;
        };
      };
      loseNext('ringlab:shop', 'readonly');
      const db = (await Store.open('shop')).connect({ timeout: Infinity });
      const source = new Store();
      // Chromium's quota is checked only for a large import.
      for (const key of ['photo', 'film']) source.put(key, noise(40_000));
      const outcomes = [];
      for (const [name, call] of [
        ['ringlab:shop', () => db.put('k', 'x')],
        ['ringlab:shop', () => db.import(source.export({ prefix: 'none' }))],
        ['probe', () => db.import(source.export())],
      ]) {
        loseNext(name, 'readwrite');
        outcomes.push(await outcome(call()));
      }
      return [outcomes, Object.keys((await rows('shop')).records)];
    });
    assert.deepEqual(seen, [
      ['ok', 'ok', 'ok'],
      ['film', 'k', 'photo'],
    ]);
  });

  test("an import's signal ends each of its waits, and frees the store for other writes", async (tab) => {
    const seen = await tab.evaluate(async () => {
      const [db, source, never] = [
        await Store.connect('shop', { timeout: 120_000 }),
        new Store(),
        () => new Promise(() => {}),
      ];
      source.put('photo', noise(100_000));
      const outcomes = [];
      for (const [owner, method] of [
        [Blob.prototype, 'arrayBuffer'],
        [navigator.storage, 'estimate'],
        [navigator.storageBuckets, 'open'],
        [navigator.storageBuckets, 'delete'],
      ]) {
        const [original, stop] = [owner[method], new AbortController()];
        owner[method] = () => (setTimeout(() => stop.abort()), never());
        const imported = await outcome(db.import(new Blob([source.export()]), { signal: stop.signal }));
        owner[method] = original;
        outcomes.push(`${imported.split(':')[0]} ${await db.increment('count')}`);
      }
      return [outcomes, await Array.fromAsync(db.list())];
    });
    assert.deepEqual(seen, [['aborted 1', 'aborted 2', 'aborted 3', 'aborted 4'], ['count']]);
  });
}

function time(test) {
  test('a blocked page times nothing out, and a clock that goes back revives nothing', async (tab) => {
    const keys = await tab.evaluate(async () => {
      const [store, { now }] = [await Store.open('shop'), Date];
      const db = store.connect({ timeout: 3000 });
      const writes = [db.put('brief', 'x', { ttl: 60 }), ...['1', '2'].map((value) => db.update('kept', () => value))];
      block(3100);
      await Promise.all(writes);
      Date.now = () => now() + 60_000;
      store.get('brief');
      Date.now = now;
      await store.close();
      return (await Store.open('shop')).list();
    });
    assert.deepEqual(keys, ['kept']);
  });

  test('open waits for a slow load or close, and every wait obeys its signal', async (tab) => {
    const seen = await tab.evaluate(async () => {
      let store = await Store.open('shop');
      const request = indexedDB.open('ringlab:shop');
      await new Promise((resolve) => (request.onsuccess = resolve));
      const stall = () => {
        const records = request.result.transaction('records', 'readwrite').objectStore('records');
        const spin = () => (records.get('').onsuccess = spin);
        spin();
        return () => records.transaction.abort();
      };
      const briefly = (method) => outcome(Store[method]('shop', { signal: AbortSignal.timeout(50) }));
      const outcomes = [await briefly('open'), await briefly('connect')];
      setTimeout(stall(), 1500);
      store.put('cart', 'tea');
      store.close();
      store = await Store.open('shop');
      await store.close();
      setTimeout(stall(), 1500);
      // React's StrictMode does this.
      Store.open('shop').then((first) => first.close());
      store = await Store.open('shop');
      const keys = store.list();
      await store.close();
      stall();
      outcomes.push(await briefly('open'), await briefly('delete'), await briefly('open'));
      return [keys, outcomes.map((text) => text.split(':')[0])];
    });
    assert.deepEqual(seen, [['cart'], Array(5).fill('aborted')]);
  });
}
