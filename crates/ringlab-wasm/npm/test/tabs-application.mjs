// Tests what an application does with `Store.connect` in Chromium: restoring a backup, logging out, and starting up.
/* global Store, outcome, db, pending, rows, noise, backupOf, puts, lists, release */

import assert from 'node:assert/strict';

import { onDisk } from './saved-faults.mjs';
import { inTabs } from './saved.mjs';

/** Connects, and gives the page ways to make a batch and a backup of `length` keys. */
const connect = (tab) =>
  tab.evaluate(async () => {
    window.db = await Store.connect('shop', { timeout: 120_000 });
    window.puts = (length) => Array.from({ length }, (_, id) => ({ op: 'put', key: `row/${id}`, value: 'x' }));
    window.backupOf = (length) => {
      const source = new Store();
      for (const { key } of puts(length)) source.put(key, 'saved');
      return source.export();
    };
  });
const savedKeys = (tab) => tab.evaluate(async () => Object.keys((await rows('shop')).records));

export function application(folder) {
  const inOneTab = inTabs(folder, 'application');
  const test = (name, run) =>
    inOneTab(name, async (owner, openTab) => {
      const other = await openTab();
      for (const tab of [owner, other]) await connect(tab);
      await run(owner, other, openTab);
    });
  order(test);
  restores(test, inOneTab);
  quotaChecks(inOneTab);
  readsDuringRestores(test);
  logouts(test);
  startUp(inOneTab);
}

function order(test) {
  test('unawaited calls take effect in their order, in the owner, another tab and Store.open', async (owner, other) => {
    const run = async (seed) => {
      const { outOfOrder } = await import('/order.mjs');
      if (seed === 3) return outOfOrder([(await Store.open('alone')).connect()], seed);
      await db.clear();
      return outOfOrder([db, await Store.connect('shop', { timeout: 120_000 })], seed);
    };
    for (const [index, tab] of [owner, other, other].entries())
      assert.deepEqual(await tab.evaluate(run, index + 1), []);
  });

  test('a page that freezes sends the writes that wait for an update, and that update fails', async (owner, other) => {
    const outcomes = await other.evaluate(async () => {
      const calls = [db.update('a', () => 'updated'), db.update('b', () => 'updated'), db.put('a', 'put')].map(outcome);
      document.dispatchEvent(new Event('freeze'));
      await calls[2];
      document.dispatchEvent(new Event('resume'));
      return Promise.all(calls);
    });
    assert.match(outcomes.join('|'), /^unavailable: .*suspended.*no effect.\|ok\|ok$/);
    await other.evaluate(() => addEventListener('pagehide', () => [db.update('b', () => 'late'), db.put('b', 'last')]));
    await other.reload();
    const texts = await owner.evaluate(async () => {
      for await (const entries of db.watchEntries())
        if (entries[1].text() !== 'updated') return entries.map((entry) => entry.text());
    });
    assert.deepEqual(texts, ['put', 'last']);
  });
}

function restores(test, inOneTab) {
  test('a restore replaces everything for all tabs, and long results arrive whole', async (owner, other) => {
    const etag = await owner.evaluate(async () => {
      const [{ etag }] = await Promise.all([db.put('row/0', 'saved'), db.put('extra', 'x')]);
      await (window.lists = db.watchEntries()).next();
      return etag;
    });
    // The first part of the export gets lost.
    await owner.evaluate(() => {
      const { postMessage } = BroadcastChannel.prototype;
      let parts = 0;
      BroadcastChannel.prototype.postMessage = function (message) {
        if (message.type !== 'part' || (parts += 1) > 1) postMessage.call(this, message);
      };
    });
    const seen = await other.evaluate(async (ifMatch) => {
      const backup = backupOf(3000);
      const imported = await db.import(new File([backup], 'backup.ndjson'), { replace: true });
      // Text of over a megabyte travels in another form.
      await db.import(backup + '\n'.repeat(1 << 20), { replace: true });
      const stale = await outcome(db.put('row/0', 'x', { ifMatch }));
      const [exported, { value }] = [await db.export(), await db.watchEntries().next()];
      return [imported, stale.split(':')[0], exported === backup, value.length];
    }, etag);
    assert.deepEqual(seen, [{ keys: 3000 }, 'precondition_failed', true, 3000]);
    const listed = await owner.evaluate(async () => (await lists.next()).value.map(({ etag }) => etag));
    await owner.close();
    const reloaded = await other.evaluate(async () => (await Array.fromAsync(db.entries())).map(({ etag }) => etag));
    assert.deepEqual([listed.length, reloaded], [3000, listed]);
  });

  for (const fault of ['closes', 'freezes']) {
    test(`a restore has no effect if the owner ${fault} in the middle of its transaction`, async (owner, other) => {
      await owner.evaluate(async (fault) => {
        await db.put('old', 'x');
        const { put } = IDBObjectStore.prototype;
        let count = 0;
        IDBObjectStore.prototype.put = function (...args) {
          if ((count += 1) === 600 && fault === 'closes') {
            console.log('inside');
            for (;;);
          }
          if (count === 600) queueMicrotask(() => document.dispatchEvent(new Event('freeze')));
          return put.apply(this, args);
        };
      }, fault);
      const closed = fault === 'closes' && owner.waitForEvent('console').then(() => owner.close());
      const imported = await other.evaluate(() => outcome(db.import(backupOf(1000), { replace: true })));
      await closed;
      assert.match(imported, /^unavailable/);
      assert.deepEqual(await other.evaluate(() => Array.fromAsync(db.list())), ['old']);
      assert.deepEqual(await savedKeys(other), ['old']);
    });
  }

  test('a restore that may have been committed says so, whatever its retry meets', async (owner, other) => {
    for (const name of ['QuotaExceededError', 'UnknownError']) {
      await owner.evaluate(async (name) => {
        await db.clear();
        const { transaction } = IDBDatabase.prototype;
        let attempts = 0;
        IDBDatabase.prototype.transaction = function (tables, mode, options) {
          const it = transaction.call(this, tables, mode, options);
          if (mode !== 'readwrite') return it;
          // The first attempt is committed, but reports an abort.
          if ((attempts += 1) === 1) it.addEventListener('complete', () => it.onabort());
          else {
            IDBDatabase.prototype.transaction = transaction;
            throw new DOMException('scripted', name);
          }
          return it;
        };
      }, name);
      const imported = await other.evaluate(() => outcome(db.import(backupOf(1))));
      assert.match(imported, /^(disk_full|storage_failed): .*may have taken effect/);
      assert.deepEqual(await savedKeys(other), ['row/0']);
    }
  });

  inOneTab('a restore over the quota keeps the old data', async (tab) => {
    const [refusal, ...seen] = await onDisk(tab.url()).visit(async () => {
      const store = await Store.open('shop');
      const [db, source] = [store.connect(), new Store()];
      const state = async () => [store.list(), Object.keys((await rows('shop')).records)].join(' | ');
      await db.put('old', 'x');
      source.put('small', 'x');
      source.put('large', noise(900_000));
      const seen = [await outcome(db.import(source.export(), { replace: true })), await state()];
      seen.push(await outcome(store.flush()));
      // A direct import takes effect in memory at once, like any direct write.
      store.import(source.export(), { replace: true });
      seen.push((await outcome(store.flush())).split(':')[0], await state());
      store.delete('large');
      await store.flush();
      return [...seen, await state()];
    }, 500_000);
    assert.match(refusal, /^disk_full: .*beside the present data.*clear this site's data.*no effect/);
    assert.deepEqual(seen, ['old | old', 'ok', 'disk_full', 'large,small | old', 'small | small']);
  });

  inOneTab("Store.open refuses a direct write during a client's import, and closes after it", async (tab) => {
    const [refusal, ...seen] = await tab.evaluate(async () => {
      const store = await Store.open('shop');
      store.put('a', 'saved');
      const backup = store.export();
      store.put('a', 'later');
      store.put('b', 'kept');
      const imported = store.connect().import(backup);
      const [refusal, read] = [await outcome((async () => store.put('c', 'x'))()), store.get('a').text()];
      await store.close();
      return [refusal, read, await imported, (await Store.open('shop')).entries().map((entry) => entry.text())];
    });
    assert.match(refusal, /^unavailable: .*importing/);
    assert.deepEqual(seen, ['later', { keys: 1 }, ['saved', 'kept']]);
  });
}

function quotaChecks(inOneTab) {
  /** Runs a script with a quota of 2 MB. In it, `restore` imports 27 kB for each `random` value, and 12 kB for each `plain` one. */
  const withQuota = (tab, script) => onDisk(tab.url()).visit(`(${prepare})().then(${script})`, 2_000_000);
  async function prepare() {
    const db = await Store.connect('shop', { timeout: 120_000 });
    const restore = async (length, value) => {
      const source = new Store();
      for (let id = 0; id < length; id += 1) source.put(`photo/${id}`, value());
      const result = await outcome(db.import(source.export(), { replace: true }));
      return result.replace(/:.*delete keys first\. It had no effect\.$/, ' at once');
    };
    return { restore, random: () => noise(20_000), plain: () => new Uint8Array(200_000) };
  }

  inOneTab('a restore that cannot fit is refused before it is written, and one that can is not', async (tab) => {
    const seen = await withQuota(tab, async ({ restore, random, plain }) => [
      await restore(150, random),
      (await navigator.storage.estimate()).usage < 100_000,
      await restore(20, plain),
      await restore(30, random),
      await navigator.storageBuckets.keys(),
    ]);
    assert.deepEqual(seen, ['disk_full at once', true, 'ok', 'ok', []]);
  });

  inOneTab('the quota check uses the estimate in browsers other than Chromium', async (tab) => {
    const seen = await withQuota(tab, async ({ restore, random, plain }) => {
      navigator.storage.estimate = async () => ({ quota: 200_000, usage: 190_000 });
      return [await restore(30, random), await restore(2, plain)];
    });
    assert.deepEqual(seen, ['disk_full at once', 'ok']);
  });

  inOneTab("the quota check does not make another store's writes fail", async (tab) => {
    const seen = await withQuota(tab, async ({ restore, random }) => {
      const [other, puts, restores] = [await Store.connect('other', { timeout: 120_000 }), new Set(), []];
      const lengths = [80, 80, 80, 80, 80, 20];
      const writing = (async () => {
        while (restores.length < lengths.length) puts.add(await outcome(other.put('a', 'x')));
      })();
      for (const length of lengths) restores.push(await restore(length, random));
      await writing;
      return { puts: [...puts], restores };
    });
    assert.deepEqual(seen, { puts: ['ok'], restores: [...Array(5).fill('disk_full at once'), 'ok'] });
  });

  inOneTab('a restore goes ahead if the quota check cannot have a storage bucket', async (tab) => {
    const seen = await withQuota(tab, async ({ restore, random }) => {
      navigator.storageBuckets.open = () => Promise.reject(new DOMException('too many buckets', 'QuotaExceededError'));
      const atLimit = await restore(5, random);
      delete Navigator.prototype.storageBuckets;
      return [atLimit, await restore(5, random)];
    });
    assert.deepEqual(seen, ['ok', 'ok']);
  });

  inOneTab("the space of the quota check's own database does not count against a restore", async (tab) => {
    // This tab is in a private window, where an empty database takes 74 kB.
    await connect(tab);
    const { usage } = await tab.evaluate(() => navigator.storage.estimate());
    const session = await tab.context().newCDPSession(tab);
    const origin = new URL(tab.url()).origin;
    await session.send('Storage.overrideQuotaForOrigin', { origin, quotaSize: usage + 170_000 });
    const seen = await tab.evaluate(async () => {
      const source = new Store();
      for (let id = 0; id < 5; id += 1) source.put(`photo/${id}`, noise(20_000));
      return outcome(db.import(source.export()));
    });
    assert.equal(seen, 'ok');
  });
}

function readsDuringRestores(test) {
  /** Starts a replacing import, and keeps its transaction open until the owner calls `release`. */
  async function holdImport(owner, importer) {
    await owner.evaluate(async () => {
      await db.put('user', 'ada');
      await (await import('/held-import.mjs')).holdNextImport();
    });
    await importer.evaluate(() => {
      const first = async (states) => (await states.next()).value;
      const onProgress = (fraction) => (window.reports ??= []).push(fraction);
      const calls = [db.import(backupOf(600), { replace: true, onProgress }), db.get('user'), first(db.watchEntries())];
      window.pending = Promise.all(calls).then(([imported, user, list]) => [imported, user, list.length]);
    });
    await owner.evaluate(() => window.isHeld);
  }
  const readAll = (tab) =>
    tab.evaluate(async () => [
      (await db.get('user')).text(),
      (await db.watch('user').next()).value.text(),
      (await db.watchEntries().next()).value.length,
      (await db.page()).keys,
      (await db.export()).split('\n').length,
    ]);

  for (const isInOwner of [true, false]) {
    const place = isInOwner ? 'the owner' : 'another tab';
    test(`other tabs and workers read the present data while ${place} restores`, async (owner, other, openTab) => {
      const [importer, reader] = isInOwner ? [owner, other] : [other, owner];
      await holdImport(owner, importer);
      const late = await openTab();
      await connect(late);
      for (const tab of [reader, late]) assert.deepEqual(await readAll(tab), ['ada', 'ada', 1, ['user'], 4]);
      const seen = await reader.evaluate(async () => {
        const script = `import { Store } from '${origin}/node_modules/ringlab/dist/store.js';
          postMessage((await (await Store.connect('shop', { timeout: 120_000 })).get('user')).text());`;
        const worker = new Worker(URL.createObjectURL(new Blob([script], { type: 'text/javascript' })), {
          type: 'module',
        });
        const { data } = await new Promise((resolve) => (worker.onmessage = resolve));
        const [before, , after] = [db.get('user'), db.put('row/1', 'later'), db.get('row/0')];
        window.pending = after.then((entry) => entry.text());
        return [data, (await before).text()];
      });
      assert.deepEqual(seen, ['ada', 'ada']);
      const early = await importer.evaluate(() => window.reports);
      assert.ok(early.length > 0 && early.at(-1) < 1, `${early}`);
      await owner.evaluate(() => release());
      assert.deepEqual(await importer.evaluate(() => pending), [{ keys: 600 }, undefined, 600]);
      assert.equal(await importer.evaluate(() => window.reports.at(-1)), 1);
      assert.equal(await reader.evaluate(() => pending), 'saved');
      assert.equal(await late.evaluate(async () => (await db.get('row/1')).text()), 'later');
    });
  }

  test('an owner that has lost its lock without notice answers no read during a restore', async (owner, other) => {
    await holdImport(owner, other);
    const seen = await owner.evaluate(async () => {
      const { query } = LockManager.prototype;
      let isReleased = false;
      LockManager.prototype.query = async function () {
        const { held } = await query.call(this);
        setTimeout(() => ((isReleased = true), release()), 100);
        return { held: held.filter(({ name }) => name !== 'ringlab-owner:shop') };
      };
      // This outlasts the lease.
      await new Promise((resolve) => setTimeout(resolve, 300));
      await db.get('user');
      return isReleased;
    });
    assert.equal(seen, true);
  });
}

function logouts(test) {
  /** Starts writes of each kind, and keeps the page from sending more than its first request until `window.resume`. */
  const startWrites = (tab) =>
    tab.evaluate(async () => {
      let isReady;
      const resumed = new Promise((resolve) => (window.resume = resolve));
      const update = db.update('slow', () => (isReady(), resumed.then(() => 'x')));
      await new Promise((resolve) => (isReady = resolve));
      const codes = (calls) => Promise.all(calls.map((call) => call.catch(({ code }) => code)));
      const backup = backupOf(1);
      const { postMessage } = BroadcastChannel.prototype;
      let calls = 0;
      BroadcastChannel.prototype.postMessage = function (message) {
        if (message.type !== 'awaiting' && (message.type !== 'call' || (calls += 1) === 1))
          postMessage.call(this, message);
        else resumed.then(() => postMessage.call(this, message));
      };
      const batch = db.batch(puts(6000)).then((all) => [all[0].ok, all.at(-1).error?.code]);
      window.pending = codes([batch, db.put('single', 'x'), db.import(backup), update]);
    });
  const expectEnded = async (tab) => {
    assert.deepEqual(await tab.evaluate(() => pending), [[true, 'aborted'], 'aborted', 'aborted', undefined]);
    await tab.evaluate(() => db.put('later', 'x'));
    assert.deepEqual(await savedKeys(tab), ['later', 'user']);
  };
  const logOut = (tab, replaces) =>
    tab.evaluate(async (replaces) => {
      for await (const entry of db.watch('row/0')) if (entry) break;
      await Promise.all([replaces ? db.import(backupOf(0), { replace: true }) : db.clear(), db.put('user', 'ben')]);
    }, replaces);

  test("a clear ends another tab's earlier writes", async (owner, other) => {
    await startWrites(other);
    await logOut(owner, false);
    await other.evaluate(() => window.resume());
    await expectEnded(other);
  });

  test('a replacing import ends them too, also under the next owner', async (owner, other) => {
    await startWrites(other);
    await logOut(owner, true);
    await owner.evaluate(() => db.close());
    await other.evaluate(() => window.resume());
    await expectEnded(other);
  });

  test('a clear ends a running batch, and no later write, if the clock has gone back', async (owner, other) => {
    await startWrites(other);
    await owner.evaluate(() => void (Date.now = () => 1e12));
    await logOut(owner, false);
    assert.deepEqual((await other.evaluate(() => (window.resume(), pending)))[0], [true, 'aborted']);
    await other.evaluate(async () => {
      Date.now = () => 2e12;
      await db.clear();
      await db.close();
    });
    assert.equal(await owner.evaluate(() => db.increment('count')), 1);
    await owner.reload();
    await connect(owner);
    assert.equal(await owner.evaluate(() => db.increment('count')), 2);
  });
}

function startUp(test) {
  /** Holds back the tab's WebAssembly, and gives a function that lets it through. */
  async function stallDownload(tab) {
    let resume;
    const resumed = new Promise((resolve) => (resume = resolve));
    await tab.route('**/*.wasm', (route) => resumed.then(() => route.continue()));
    return resume;
  }

  for (const method of ['open', 'connect']) {
    test(`Store.${method} reads the records while the WebAssembly downloads`, async (tab) => {
      await connect(tab);
      await tab.evaluate(() => db.batch(puts(700)));
      await tab.reload();
      const resume = await stallDownload(tab);
      await tab.evaluate(
        (method) =>
          new Promise((resolve) => {
            // One of the two ways to read is tested with each method.
            if (method === 'open') delete IDBObjectStore.prototype.getAllRecords;
            IDBKeyRange.lowerBound = ((bound) => (key, isOpen) => (resolve(), bound(key, isOpen)))(
              IDBKeyRange.lowerBound,
            );
            window.pending = Store[method]('shop', { wait: true, n: 3 });
          }),
        method,
      );
      resume();
      assert.equal(await tab.evaluate(async () => (await Array.fromAsync((await pending).list())).length), 700);
    });
  }

  test('a page whose download stalls or fails keeps no other from the store', async (slow, openTab) => {
    const resume = await stallDownload(slow);
    await slow.evaluate(async () => {
      window.pending = Store.connect('shop');
      while (!(await navigator.locks.query()).held.some(({ name }) => name === 'ringlab:shop'));
    });
    const other = await openTab();
    await connect(other);
    await other.evaluate(() => db.increment('count'));
    resume();
    assert.equal(await slow.evaluate(async () => (await pending).increment('count')), 2);

    const offline = await openTab();
    await offline.route('**/*.wasm', (route) => route.abort());
    const seen = await offline.evaluate(() =>
      Promise.all([Store.connect('shop'), Store.connect('new'), Store.open('shop', { wait: true })].map(outcome)),
    );
    assert.deepEqual(
      seen.map((text) => text.split(':')[0]),
      ['ok', 'unavailable', 'LOAD_FAILED'],
    );
  });

  // DevTools turns prerendering off, so the page imitates what the browser does then.
  test('the wait of a prerendered page is no timeout, but obeys a signal', async (tab) => {
    const seen = await tab.evaluate(async () => {
      await (await Store.connect('shop')).close();
      const opened = new Promise((resolve) => document.addEventListener('prerenderingchange', resolve));
      const { request } = LockManager.prototype;
      LockManager.prototype.request = (...args) => opened.then(() => request.apply(navigator.locks, args));
      Object.defineProperty(document, 'prerendering', { value: true, configurable: true });
      const waiting = [Store.connect('shop', { timeout: 2000 }), Store.open('other')].map(outcome);
      const signal = AbortSignal.timeout(3000);
      const aborted = await Promise.all(
        [Store.connect('shop', { signal }), Store.open('other', { signal })].map(outcome),
      );
      Object.defineProperty(document, 'prerendering', { value: false });
      document.dispatchEvent(new Event('prerenderingchange'));
      return [...aborted, ...(await Promise.all(waiting))].map((text) => text.split(':')[0]);
    });
    assert.deepEqual(seen, ['aborted', 'aborted', 'ok', 'ok']);
  });
}
