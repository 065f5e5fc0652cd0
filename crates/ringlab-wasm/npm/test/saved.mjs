// Tests `Store.open` in Chromium. RINGLAB_REWRITE=1 writes the fixture, if it is missing.
/* global Store, outcome, rows, store, noise, acknowledge, block */

import assert from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { root } from '../paths.mjs';
import { onPage } from './browser.mjs';
import { check } from './harness.mjs';

const FIXTURES = join(root, 'crates/dev/ringlab-compat/fixtures');
/** The first is as releases 0.6.0 and 0.7.0 write it. In the second, the records have their versions. */
const [UNVERSIONED, FIXTURE] = ['indexeddb-v1.json', 'indexeddb-v1-versions.json'].map((name) => join(FIXTURES, name));
/** Since 0.9.0, the metadata says when the store was last emptied. */
const CLEARED = join(FIXTURES, 'indexeddb-v1-cleared.json');

/** Gives a function that adds a test, which gets a tab and a way to open others with the same storage. */
export function inTabs(folder, subject) {
  return (name, run) =>
    check(
      `${subject}: ${name}`,
      () =>
        onPage(folder, async (first) => {
          const context = await first.context().browser().newContext();
          const openTab = async () => {
            const tab = await context.newPage();
            await tab.goto(first.url());
            return tab;
          };
          await run(await openTab(), openTab);
        }),
      { timeout: 300_000 },
    );
}

/**
 * Reloads a page, but blocks it for a second after its other `pagehide` listeners. Chromium aborts the transactions that are
 * unfinished when it destroys a page. The delay lets them finish, and the page still runs no further task.
 */
export async function reloadSlowly(tab) {
  await tab.evaluate(() => addEventListener('pagehide', () => block(1000)));
  await tab.reload();
}

export function saved(folder) {
  const test = inTabs(folder, 'saved store');
  contents(test);
  tabs(test);
  failures(test);
}

function contents(test) {
  test('every kind of write survives a reload, and format 1 opens', async (tab) => {
    const before = await tab.evaluate(async () => {
      const store = await Store.open('shop', { nodes: ['a', 'b', 'c'], virtualNodes: 4, n: 2 });
      const other = new Store({ startTime: Date.UTC(3000, 0) });
      other.put('a/é %', { name: 'ada' }, { ttl: 60 });
      store.import(other.export());
      const { context } = store.siblings('cart');
      for (const item of ['tea', 'jam']) store.put('cart', item, { context });
      const { etag } = await store.connect().put('visits', '1');
      await store.connect().put('deleted', 'x');
      store.increment('visits');
      store.delete('deleted');
      store.put(Uint8Array.of(0, 255), new Uint8Array());
      store.add({ name: 'd', weight: 2, zone: 'west' });
      store.clone().put('only in the clone', 'x');
      const state = [store.export(), store.nodes, store.replicas('cart')];
      const etags = store.list().map((key) => store.siblings(key).etag);
      store.crash('a', 'b', 'c', 'd');
      await store.flush();
      return { state, etag, etags, rows: await rows('shop') };
    });
    if (process.env.RINGLAB_REWRITE && !existsSync(FIXTURE))
      writeFileSync(FIXTURE, `${JSON.stringify({ ...before.rows, etags: before.etags }, null, 2)}\n`);
    await tab.reload();
    for (const name of ['shop', UNVERSIONED, FIXTURE]) {
      const { etags, ...tables } = name === 'shop' ? { etags: before.etags } : JSON.parse(readFileSync(name, 'utf8'));
      await tab.evaluate((args) => rows(...args), [name, tables]);
      const open = async ([name, ifMatch]) => {
        const store = await Store.open(name, { nodes: ['a', 'b', 'c'] });
        const stale = await outcome(store.connect().put('visits', '0', { ifMatch }));
        const etags = store.list().map((key) => store.siblings(key).etag);
        const state = [store.export(), store.nodes, store.replicas('cart')];
        await store.close();
        return { stale, etags, state };
      };
      const [first, second] = [
        await tab.evaluate(open, [name, before.etag]),
        await tab.evaluate(open, [name, before.etag]),
      ];
      assert.match(first.stale, /^precondition_failed/);
      assert.deepEqual(first.state, before.state);
      assert.deepEqual(second.etags, etags ?? first.etags);
    }
    // Older releases must find the same JSON as they write.
    const parsed = ({ records }) => Object.values(records).map((record) => JSON.parse(record));
    assert.deepEqual(parsed(before.rows), parsed(JSON.parse(readFileSync(UNVERSIONED, 'utf8'))));
  });

  test('a store that 0.9.0 has cleared opens, and accepts writes on a clock that is behind the clear', async (tab) => {
    if (process.env.RINGLAB_REWRITE && !existsSync(CLEARED)) {
      const tables = await tab.evaluate(async () => {
        const db = await Store.connect('recorded');
        await db.put('cart', 'tea');
        await db.clear();
        await db.increment('visits');
        return rows('recorded');
      });
      writeFileSync(CLEARED, `${JSON.stringify(tables, null, 2)}\n`);
      await tab.reload();
    }
    const tables = JSON.parse(readFileSync(CLEARED, 'utf8'));
    const { keys, visits, clear } = await tab.evaluate(async (tables) => {
      Date.now = () => Date.UTC(2020, 0);
      await rows('shop', tables);
      const db = await Store.connect('shop');
      const [{ keys }, visits] = [await db.page(), await db.increment('visits')];
      await db.clear();
      return { keys, visits, clear: (await rows('shop')).metadata.clear };
    }, tables);
    assert.deepEqual({ keys, visits }, { keys: ['visits'], visits: 2 });
    assert.ok(clear.time > tables.metadata.clear.time, 'the next clear counts as later than the saved one');
  });

  const opensStoreOf = async (release, tab) => {
    const { tables, state } = JSON.parse(readFileSync(join(FIXTURES, release, 'indexeddb.json'), 'utf8'));
    const { etag } = state.keys.find(({ key }) => key === 'visits');
    const opened = await tab.evaluate(async (tables) => {
      await rows('shop', tables);
      const store = await Store.open('shop');
      const keys = store.list().map((key) => {
        const { values, etag } = store.siblings(key);
        return { key: typeof key === 'string' ? key : [...key], replicas: store.replicas(key), etag, values };
      });
      return JSON.stringify({ nodes: store.nodes, keys });
    }, tables);
    assert.deepEqual(JSON.parse(opened), state);
    await tab.reload();
    await tab.evaluate(async (ifMatch) => (await Store.connect('shop')).put('visits', '7', { ifMatch }), etag);
    await tab.reload();
    assert.equal(await tab.evaluate(async () => (await Store.connect('shop')).increment('visits')), 8);
  };
  for (const release of ['1.1.0', '2.0.0'])
    test(`a store of ${release} opens with its nodes, values and ETags, and takes writes`, (tab) =>
      opensStoreOf(release, tab));

  test('concurrent writes share a transaction, and expired records are deleted', async (tab) => {
    const seen = await tab.evaluate(async () => {
      let store = await Store.open('shop');
      const [db, { put }, transactions] = [store.connect(), IDBObjectStore.prototype, []];
      IDBObjectStore.prototype.put = function (...args) {
        transactions.push(this.transaction);
        return put.apply(this, args);
      };
      await Promise.all(Array.from({ length: 1200 }, (_, id) => db.put(`k${id}`, 'x', { ttl: id < 100 ? 600 : 6000 })));
      await db.touch('k0', { ttl: 60_000 });
      const seen = [transactions.length, new Set(transactions).size];
      const start = Date.now();
      Date.now = () => start + 1_000_000;
      await db.delete('missing');
      seen.push(Object.keys((await rows('shop')).records).length);
      await store.close();
      Date.now = () => start + 10_000_000;
      store = await Store.open('shop');
      return [...seen, store.list(), Object.keys((await rows('shop')).records)];
    });
    assert.deepEqual(seen, [1201, 2, 1101, ['k0'], ['k0']]);
  });
}

function tabs(test) {
  test('closing the page at random moments loses no acknowledged write', async (_, openTab) => {
    const acknowledged = new Map();
    for (let round = 0, random = 7; round < 12; round += 1) {
      const tab = await openTab();
      const found = await tab.evaluate(async () => {
        window.store = await Store.open('shop', { wait: true });
        return Object.fromEntries(store.entries().map((entry) => [entry.key, entry.json()]));
      });
      for (const [key, count] of acknowledged) assert.ok(found[key] >= count, `${key}: ${found[key]} < ${count}`);
      random = (random * 48_271) % 0x7fff_ffff;
      let [left, stop] = [1 + (random % 80)];
      const stopped = new Promise((resolve) => (stop = resolve));
      await tab.exposeFunction('acknowledge', (key, count) => {
        acknowledged.set(key, count);
        if (--left === 0) stop();
      });
      await tab.evaluate(() => {
        const db = store.connect();
        const direct = async (key) => [store.increment(key), await store.flush()][0];
        ['a', 'b', 'c', 'direct'].forEach(async (key) => {
          for (;;) acknowledge(key, await (key === 'direct' ? direct(key) : db.increment(key)));
        });
      });
      await stopped;
      await tab.close();
    }
    assert.equal(acknowledged.size, 4);
  });

  test('one tab owns it, another can wait, and it can be deleted', async (tab, openTab) => {
    await tab.evaluate(async () => void (window.store = await Store.open('shop')));
    const other = await openTab();
    const [opened, deleted, aborted] = await other.evaluate(() => {
      const briefly = { wait: true, signal: AbortSignal.timeout(10) };
      return Promise.all([Store.open('shop'), Store.delete('shop'), Store.open('shop', briefly)].map(outcome));
    });
    assert.match(opened, /^locked: .*another tab.*wait: true/);
    assert.match(deleted, /^locked: .*another tab.*clear\(\)/);
    assert.match(aborted, /^aborted/);
    const listings = other.evaluate(async () => {
      const store = await Store.open('shop', { wait: true });
      const keys = store.list();
      await store.close();
      await Store.delete('shop');
      return [keys, (await Store.open('shop')).list()];
    });
    await tab.evaluate(() => [store.put('cart', 'tea'), store.free()]);
    assert.deepEqual(await listings, [['cart'], []]);
  });

  test("an immediate abort ends a new tab's first wait for it", async (tab, openTab) => {
    await tab.evaluate(async () => void (window.store = await Store.open('shop')));
    for (const method of ['open', 'delete']) {
      const other = await openTab();
      const result = await other.evaluate((method) => {
        const controller = new AbortController();
        const call = Store[method]('shop', { wait: true, signal: controller.signal });
        controller.abort();
        return Promise.race([outcome(call), new Promise((resolve) => setTimeout(resolve, 20_000, 'still waiting'))]);
      }, method);
      assert.match(result, /^aborted/, method);
      assert.deepEqual(await other.evaluate(async () => (await navigator.locks.query()).pending), [], method);
    }
  });
}

function failures(test) {
  test('every call on a closed store gives FREED', async (tab) => {
    const wrong = await tab.evaluate(async () => {
      const store = await Store.open('shop');
      const [db, backup] = [store.connect(), store.export()];
      await store.close();
      return (await import('/closed.mjs')).notFreed(store, db, backup);
    });
    assert.deepEqual(wrong, []);
  });

  test('a full quota loses nothing, and deletes still work', async (tab) => {
    const session = await tab.context().newCDPSession(tab);
    const origin = new URL(tab.url()).origin;
    await session.send('Storage.overrideQuotaForOrigin', { origin, quotaSize: 500_000 });
    const [put, close, deleted] = await tab.evaluate(async () => {
      window.store = await Store.open('shop');
      const db = store.connect();
      await Promise.all([db.put('kept', 'x'), db.put('deleted', 'x')]);
      return [
        await outcome(db.put('large', noise(900_000))),
        await outcome(store.close()),
        await outcome(db.delete('deleted')),
      ];
    });
    assert.match(put, /^disk_full: put "large" .*quota.*may have taken effect/);
    assert.match(close, /^disk_full/);
    assert.equal(deleted, 'ok');
    await session.send('Storage.overrideQuotaForOrigin', { origin });
    await tab.evaluate(() => store.flush());
    await tab.reload();
    assert.deepEqual(await tab.evaluate(async () => (await Store.open('shop')).list()), ['kept', 'large']);
  });

  test('damage and a newer format are named, and left as they are', async (tab) => {
    const seen = await tab.evaluate(async () => {
      let store = await Store.open('shop');
      store.put('cart', 'tea');
      await store.close();
      const { cart } = (await rows('shop')).records;
      const before = await rows('shop', {
        records: { cut: cart.slice(0, 30), empty: '', moved: cart, number: 7, 'é\ud800': '\udc00' },
      });
      const [record, reported] = [await outcome(Store.open('shop')), []];
      await rows('shop', { metadata: { store: 'nonsense' } });
      const metadata = [await outcome(Store.open('shop'))];
      await rows('shop', { metadata: { store: { nodes: ['a', 'a'] } } });
      metadata.push(await outcome(Store.open('shop')));
      store = await Store.open('shop', { onDamage: ({ code }) => reported.push(code) });
      const keys = store.list();
      await store.close();
      await rows('shop', {}, 2);
      const newer = await outcome(Store.open('shop'));
      return { before, record, metadata, reported, keys, newer, after: await rows('shop', {}, 2) };
    });
    assert.match(seen.record, /^damaged: .*the record "cut".*onDamage/);
    for (const error of seen.metadata) assert.match(error, /^damaged: .*its nodes and settings/);
    assert.match(seen.newer, /^newer_format: .*upgrade/);
    assert.deepEqual([seen.keys, seen.reported, seen.after], [['cart'], Array(6).fill('damaged'), seen.before]);
  });

  test('a sandboxed page is told that it has no storage', async (tab) => {
    await tab.route('**/*', async (route) => {
      const response = await route.fetch();
      const sandbox = { 'content-security-policy': 'sandbox allow-scripts', 'access-control-allow-origin': '*' };
      await route.fulfill({ response, headers: { ...response.headers(), ...sandbox } });
    });
    await tab.reload();
    assert.match(await tab.evaluate(() => outcome(Store.open('shop'))), /^storage_denied: .*new Store\(\)/);
    // The refusal does not wait for the module, whose download may still be in this route.
    await tab.unrouteAll({ behavior: 'ignoreErrors' });
  });
}
