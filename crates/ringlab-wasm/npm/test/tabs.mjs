// Tests `Store.connect` in Chromium. The folder needs the files of `consumers/client` and `consumers/saved`.
/* global Store, outcome, db, watch, pending */

import assert from 'node:assert/strict';

import { inTabs } from './saved.mjs';

const connect = (tab) => tab.evaluate(async () => void (window.db = await Store.connect('shop', { timeout: 120_000 })));
const increment = (tab) => tab.evaluate(() => db.increment('count'));

export function tabs(folder) {
  const test = inTabs(folder, 'Store.connect');
  sharing(test);
  takeovers(test);
}

function sharing(test) {
  test('the contract holds in the owner and in another tab', async (owner, openTab) => {
    await connect(owner);
    const run = async (name) => {
      const { CONTRACT } = await import('/contract.mjs');
      // The contract connects synchronously.
      const connect = (options) => {
        const connecting = Store.connect(name, { timeout: 120_000, ...options });
        const method =
          (_, key) =>
          (...args) => {
            const result = connecting.then((client) => client[key](...args));
            if (!['list', 'entries', 'watch'].includes(key)) return result;
            const step = (name) => () => result.then((iterator) => iterator[name]());
            const iterator = { next: step('next'), return: step('return'), [Symbol.asyncIterator]: () => iterator };
            return iterator;
          };
        return new Proxy({}, { get: method });
      };
      const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
      const failures = [];
      for (const { name, run } of CONTRACT)
        await run({ connect, sleep, contexts: true, conditions: true }).catch((error) =>
          failures.push(`${name}: ${error}`),
        );
      return failures;
    };
    assert.deepEqual(await owner.evaluate(run, 'local'), []);
    assert.deepEqual(await (await openTab()).evaluate(run, 'shop'), []);
  });

  test('a worker can own the store, and the page then loads no WebAssembly', async (tab) => {
    const [alone, ...rest] = await tab.evaluate(async () => {
      const alone = await outcome(Store.connect('shop', { canOwn: false, timeout: 50 }));
      const script = `import { Store } from '${origin}/node_modules/ringlab/dist/store.js'; Store.connect('shop');`;
      new Worker(URL.createObjectURL(new Blob([script], { type: 'text/javascript' })), { type: 'module' });
      const db = await Store.connect('shop', { canOwn: false, wait: true });
      const files = performance.getEntriesByType('resource').map(({ name }) => name.split('/').at(-1));
      return [alone, await db.increment('count'), files.includes('store.wasm')];
    });
    assert.match(alone, /^timeout: .*no owner/);
    assert.deepEqual(rest, [1, false]);
  });

  test('it excludes Store.open, and names an owner that it cannot use', async (tab) => {
    const [exclusive, shared, counts, incompatible] = await tab.evaluate(async () => {
      const store = await Store.open('shop');
      const exclusive = await outcome(Store.connect('shop'));
      const copy = await import('/node_modules/ringlab/dist/store.js?reloaded');
      const connecting = [Store, Store, copy.Store].map((it) => it.connect('shop', { wait: true }));
      store.close();
      const [clients, shared, counts] = [await Promise.all(connecting), await outcome(Store.open('shop')), []];
      for (const client of clients) counts.push(await client.increment('count'), await client.close());
      await Store.delete('shop');

      navigator.locks.request('ringlab-owner:shop', () => new Promise(() => {}));
      const channel = new BroadcastChannel('ringlab-owner:shop');
      channel.onmessage = () => channel.postMessage({ type: 'owner', id: 'later', protocol: 99, isReady: true });
      return [exclusive, shared, counts.filter(Boolean), await outcome(Store.connect('shop'))];
    });
    assert.match(exclusive, /^locked: .*Store\.open/);
    assert.match(shared, /^locked: .*Store\.connect/);
    assert.deepEqual(counts, [1, 2, 3]);
    assert.match(incompatible, /^locked: .*incompatible release.*reload/);
  });
}

function takeovers(test) {
  test('reads, writes and watches carry on when the owner closes, freezes, hangs or crashes', async (owner, openTab) => {
    await connect(owner);
    let count = await increment(owner);
    for (const fault of ['close', 'freeze', 'hang', 'crash']) {
      const [next, session] = [await openTab(), await owner.context().newCDPSession(owner)];
      await connect(next);
      await next.evaluate(async (count) => {
        await (window.watch = db.watch('count')).next();
        window.pending = (async () => {
          for await (const entry of watch) if (entry.json() !== count) return entry.json();
        })();
      }, count);
      let resumed;
      if (fault === 'close') await owner.close();
      if (fault === 'freeze') await owner.evaluate(() => document.dispatchEvent(new Event('freeze')));
      if (fault === 'crash')
        await Promise.all([owner.waitForEvent('crash'), void session.send('Page.crash').catch(() => {})]);
      if (fault === 'hang') {
        await session.send('Debugger.enable');
        resumed = owner.evaluate(
          "debugger; Promise.all([db.get('count').then((it) => it.json()), db.increment('count')])",
        );
        await new Promise((resolve) => session.once('Debugger.paused', resolve));
      }
      assert.equal(await next.evaluate(async () => (await db.get('count')).json()), count, fault);
      count += 1;
      assert.deepEqual([await increment(next), await next.evaluate(() => pending)], [count, count], fault);
      if (fault === 'hang') {
        await session.send('Debugger.resume');
        const [read, sum] = await resumed;
        assert.ok(read >= count);
        assert.equal(sum, (count += 1));
      }
      if (fault === 'freeze') {
        await owner.evaluate(() => document.dispatchEvent(new Event('resume')));
        assert.equal(await increment(owner), (count += 1));
      }
      await owner.close();
      owner = next;
    }
  });

  test('a write on pagehide is saved, from the owner and from another tab', async (owner, openTab) => {
    const other = await openTab();
    for (const tab of [owner, other]) await connect(tab);
    for (const [index, tab] of [other, owner].entries()) {
      await tab.evaluate(() => addEventListener('pagehide', () => db.increment('count')));
      await tab.reload();
      await connect(tab);
      assert.equal(await tab.evaluate(async () => (await db.get('count'))?.json()), index + 1);
    }
  });
}
