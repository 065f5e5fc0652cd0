// Tests `Store.connect` in Chromium. The folder needs the files of `consumers/client` and `consumers/saved`.
/* global Store, outcome, db, watch, pending, rows, noise, written, reaches */

import assert from 'node:assert/strict';

import { inTabs, reloadSlowly } from './saved.mjs';

const connect = (tab) => tab.evaluate(async () => void (window.db = await Store.connect('shop', { timeout: 120_000 })));
const increment = (tab) => tab.evaluate(() => db.increment('count'));

/** Gives the page `reaches(text)`, which waits until a live list has those keys. */
const follow = (tab) =>
  tab.evaluate(() => {
    const lists = db.watchEntries();
    window.reaches = async (keys) => {
      while ((await lists.next()).value.map(({ key }) => key).join() !== keys);
    };
  });

export function tabs(folder) {
  const test = inTabs(folder, 'Store.connect');
  sharing(test);
  takeovers(test);
  order(test);
  failures(test);
}

function sharing(test) {
  test('the contract holds in the owner and in another tab', async (owner, openTab) => {
    await connect(owner);
    const run = async (name) => {
      const { CONTRACT } = await import('/contract.mjs');
      // The contract connects synchronously.
      const connect = (options) => {
        let client;
        const connecting = Store.connect(name, { timeout: 120_000, ...options }).then((it) => (client = it));
        const method =
          (_, key) =>
          (...args) => {
            if (client) return client[key](...args);
            const result = connecting.then(() => client[key](...args));
            if (!['list', 'entries', 'watch', 'watchEntries'].includes(key)) return result;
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
      await (await import('/bytes.mjs')).checkBytes(connect(), ['export', 'import']);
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
          `debugger; Promise.all([
            ...[1, 2, 3, 4, 5].map(() => db.increment('steps')),
            db.get('count').then((it) => it.json()),
            db.increment('count'),
          ])`,
        );
        await new Promise((resolve) => session.once('Debugger.paused', resolve));
        assert.match(await next.evaluate(() => outcome(Store.connect('shop', { timeout: 50 }))), /^timeout/);
      }
      assert.equal(await next.evaluate(async () => (await db.get('count')).json()), count, fault);
      count += 1;
      assert.deepEqual([await increment(next), await next.evaluate(() => pending)], [count, count], fault);
      if (fault === 'hang') {
        await session.send('Debugger.resume');
        assert.deepEqual(await resumed, [1, 2, 3, 4, 5, count, (count += 1)]);
      }
      if (fault === 'freeze') {
        await owner.evaluate(() => document.dispatchEvent(new Event('resume')));
        assert.equal(await increment(owner), (count += 1));
      }
      await owner.close();
      owner = next;
    }
  });

  test('another tab takes over while offline, and versions stay valid', async (owner, openTab) => {
    const other = await openTab();
    for (const tab of [owner, other]) await connect(tab);
    const versions = await other.evaluate(
      async () => (window.written = [await db.put('a', '1'), await db.put('b', '1')]),
    );
    await other.context().setOffline(true);
    await owner.close();
    const seen = await other.evaluate(async () => {
      const read = (await Array.fromAsync(db.entries())).map(({ context, etag }) => ({ context, etag }));
      await db.put('a', '1', { ifMatch: written[0].etag });
      await db.put('b', '2', { context: written[1].context });
      await db.delete('b', { context: written[1].context });
      const stale = await outcome(db.put('a', '3', { ifMatch: written[0].etag }));
      return [read, (await db.get('b')).text(), stale.split(':')[0]];
    });
    assert.deepEqual(seen, [versions, '2', 'precondition_failed']);
  });

  test('a watch reports no write that goes with its owner', async (owner, openTab) => {
    await connect(owner);
    await increment(owner);
    const other = await openTab();
    await connect(other);
    await other.evaluate(async () => {
      const watches = [db.watch('count'), db.watchEntries('count')];
      await Promise.all(watches.map((it) => it.next()));
      window.pending = Promise.all(watches.map(async (it) => [(await it.next()).value].flat()[0].json()));
    });
    await other.evaluate(() => db.get('count'));
    await owner.evaluate(() => {
      // WebKit discards the transactions of a page that is leaving.
      IDBTransaction.prototype.commit = IDBTransaction.prototype.abort;
      dispatchEvent(new Event('pagehide'));
      return outcome(db.put('count', '9'));
    });
    await owner.close();
    await other.evaluate(() => db.get('count'));
    assert.equal(await increment(other), 2);
    assert.deepEqual(await other.evaluate(() => pending), [2, 2]);
  });

  test('a write on pagehide goes to IndexedDB or to the owner without a further task', async (owner, openTab) => {
    const other = await openTab();
    for (const tab of [owner, other]) await connect(tab);
    for (const [index, tab] of [other, owner].entries()) {
      await tab.evaluate(() => addEventListener('pagehide', () => db.increment('count')));
      await (tab === owner ? reloadSlowly(tab) : tab.reload());
      await connect(tab);
      assert.equal(await tab.evaluate(async () => (await db.get('count'))?.json()), index + 1);
    }
  });
}

function order(test) {
  test('a get never sees the write that its page sent after it while freezing', async (owner, openTab) => {
    const other = await openTab();
    for (const tab of [owner, other]) await connect(tab);
    await owner.evaluate(async () => {
      await db.put('a', 'earlier');
      BroadcastChannel.prototype.postMessage = () => {};
    });
    await other.evaluate(() => {
      window.pending = Promise.all([db.get('a').then((entry) => entry.text()), db.put('a', 'later')].map(outcome));
      document.dispatchEvent(new Event('freeze'));
    });
    await owner.evaluate(async () => {
      for await (const entry of db.watch('a')) if (entry.text() === 'later') break;
    });
    await owner.close();
    await other.evaluate(() => document.dispatchEvent(new Event('resume')));
    const [read] = await other.evaluate(() => pending);
    assert.match(read, /^unavailable: .*read it again/);
    assert.equal(await other.evaluate(async () => (await db.get('a')).text()), 'later');
  });

  test('a burst keeps its order, in few messages, and a clear outlasts it in every tab', async (owner, openTab) => {
    const other = await openTab();
    for (const tab of [owner, other]) await connect(tab);
    await follow(owner);
    await owner.evaluate(() => db.put('user', 'ada').then(() => reaches('user')));
    const { messages, backup, ...seen } = await other.evaluate(async () => {
      let [messages, resume] = [0];
      new BroadcastChannel('ringlab-owner:shop').onmessage = ({ data }) => (messages += data.type === 'call');
      const second = await Store.connect('shop', { timeout: 120_000, concurrency: 1 });
      const slow = new Promise((resolve) => (resume = resolve));
      const updates = [second.update('slow', () => slow)];
      await db.get('user');
      const sums = Array.from({ length: 1500 }, (_, index) => (index % 2 ? db : second).increment('count'));
      const backup = db.export({ prefix: 'count' });
      updates.push(second.update('late', () => 'x'));
      const batch = second.batch(Array.from({ length: 1001 }, () => ({ op: 'put', key: 'batch', value: 'x' })));
      await Promise.all([db.clear(), db.put('next', 'ben')]);
      resume('x');
      return {
        isInOrder: (await Promise.all(sums)).every((sum, index) => sum === index + 1),
        isBatchStored: (await batch).every(({ ok }) => ok),
        updates: await Promise.all(updates),
        saved: Object.keys((await rows('shop')).records),
        backup: await backup,
        messages,
      };
    });
    assert.deepEqual(seen, { isInOrder: true, isBatchStored: true, updates: [undefined, undefined], saved: ['next'] });
    assert.ok(messages < 30, `${messages} messages`);
    assert.equal(atob(JSON.parse(backup.split('\n')[1]).siblings[0].value), '1500');
    await owner.evaluate(() => reaches('next'));
    await other.evaluate(() => void indexedDB.deleteDatabase('ringlab:shop'));
    await owner.evaluate(() => reaches(''));
    assert.equal(await increment(other), 1);
  });
}

function failures(test) {
  test('no call waits for an answer that the browser has dropped', async (owner, openTab) => {
    const other = await openTab();
    for (const tab of [owner, other]) await connect(tab);
    await other.evaluate(() => (window.watch = db.watch('count')).next());
    // Drops the answers to the watch, and to the request that has the increment and the get.
    await owner.evaluate(() => {
      const { postMessage } = BroadcastChannel.prototype;
      let answers = 0;
      BroadcastChannel.prototype.postMessage = function (message) {
        if (message.type !== 'answer' || (answers += 1) > 2) postMessage.call(this, message);
      };
    });
    const [write, ...reads] = await other.evaluate(() =>
      Promise.all([
        db.increment('count').catch(({ code, mayBeStored }) => ({ code, mayBeStored })),
        db.get('count').then((entry) => entry.json()),
        watch.next().then(({ value }) => value.json()),
      ]),
    );
    assert.deepEqual(write, { code: 'unavailable', mayBeStored: true });
    assert.deepEqual(reads, [1, 1]);
  });

  for (const fault of ['is interrupted', 'traps']) {
    test(`reads and watches carry on when the owner's WebAssembly ${fault}`, async (owner, openTab) => {
      const other = await openTab();
      for (const tab of [owner, other]) await connect(tab);
      await increment(other);
      await other.evaluate(async () => {
        const watches = [db.watch('count'), db.watchEntries('count')];
        await Promise.all(watches.map((it) => it.next()));
        window.pending = Promise.all(watches.map(async (it) => [(await it.next()).value].flat()[0].json()));
      });
      await other.evaluate(() => db.get('count'));
      const session = await owner.context().newCDPSession(owner);
      const isInside = owner.waitForEvent('console', (message) => message.text() === 'inside');
      await owner.evaluate((fault) => {
        // The WebAssembly calls this for each record that is to be saved.
        const { set } = Map.prototype;
        Map.prototype.set = function (key, value) {
          if (key !== 'count' || typeof value !== 'string') return set.call(this, key, value);
          Map.prototype.set = set;
          console.log('inside');
          if (fault === 'traps') throw new WebAssembly.RuntimeError('unreachable');
          for (;;);
        };
      }, fault);
      const write = other.evaluate(() => db.put('count', '9').catch(({ code, mayBeStored }) => [code, mayBeStored]));
      await isInside;
      // Firefox does this to a tab that is closing.
      if (fault === 'is interrupted') await session.send('Runtime.terminateExecution');
      assert.equal(await other.evaluate(async () => (await db.get('count')).json()), 1);
      assert.deepEqual(await write, ['unavailable', true]);
      assert.equal(await increment(owner), 2);
      assert.deepEqual(await other.evaluate(() => pending), [2, 2]);
      await other.close();
      const advice = fault === 'traps' ? /^TRAPPED: .*out of memory/ : /^TRAPPED: .*ended a script/;
      assert.match(await owner.evaluate(() => outcome(db.get('count'))), advice);
      await owner.reload();
      await connect(owner);
      assert.equal(await increment(owner), 3);
    });
  }

  test('a call that causes a trap is not taken to the next owner', async (owner, openTab) => {
    const other = await openTab();
    for (const tab of [owner, other]) await connect(tab);
    await increment(other);
    await owner.evaluate(() => {
      // The WebAssembly calls this for the text of an error, here that of a quorum beyond N.
      TextDecoder.prototype.decode = () => {
        throw new RangeError('Array buffer allocation failed');
      };
    });
    assert.match(await other.evaluate(() => outcome(db.list('', { r: 4 }).next())), /^TRAPPED/);
    assert.equal(await increment(other), 2);
  });

  test('an error reaches the client that caused it', async (owner, openTab) => {
    const other = await openTab();
    const session = await owner.context().newCDPSession(owner);
    await session.send('Storage.overrideQuotaForOrigin', { origin: new URL(owner.url()).origin, quotaSize: 500_000 });
    for (const tab of [owner, other]) {
      const [valid, invalid] = await tab.evaluate(() =>
        Promise.all(
          [{ n: 2 }, { n: 2, w: 3 }].map((options) => outcome(Store.connect('shop', { timeout: 120_000, ...options }))),
        ),
      );
      assert.deepEqual([valid, invalid.split(':')[0]], ['ok', 'bad_request']);
    }
    await connect(other);
    const full = await other.evaluate(() => outcome(db.put('large', noise(900_000))));
    assert.match(full, /^disk_full: (?!.*flush)/);
    assert.deepEqual(await other.evaluate(() => db.clear().then(() => Array.fromAsync(db.list()))), []);

    await other.evaluate(async () => {
      await rows('broken', { metadata: {}, records: { cart: '{' } });
      window.pending = outcome(Store.connect('broken', { canOwn: false, wait: true }));
    });
    assert.match(await owner.evaluate(() => outcome(Store.connect('broken'))), /^damaged/);
    assert.match(await other.evaluate(() => pending), /^damaged/);
  });

  test('while Store.open holds it, waits end and watches go on', async (owner, openTab) => {
    const other = await openTab();
    for (const tab of [owner, other]) await connect(tab);
    await other.evaluate(async () => {
      window.pending = new Promise((onError) => (window.watch = [db.watch('a', { onError }), db.watchEntries()]));
      for (const states of watch) await states.next();
      window.written = Promise.all(watch.map((states) => states.next()));
    });
    await owner.evaluate(async () => {
      const opening = Store.open('shop', { wait: true });
      while (!(await navigator.locks.query()).pending.some(({ name }) => name === 'ringlab:shop'));
      await db.close();
      window.db = await opening;
    });
    assert.equal(await other.evaluate(async () => (await pending).code), 'locked');
    const [put, waited] = await other.evaluate(() =>
      Promise.all([db.put('a', 'x'), Store.connect('shop', { wait: true, timeout: 1500 })].map(outcome)),
    );
    assert.match(put, /^locked: (?!.*wait)/);
    assert.match(waited, /^timeout: .*Store\.open/);
    await owner.evaluate(() => (db.put('a', '1'), db.close()));
    const texts = await other.evaluate(async () =>
      (await written).flatMap(({ value }) => value).map((entry) => entry.text()),
    );
    assert.deepEqual(texts, ['1', '1']);
  });
}
