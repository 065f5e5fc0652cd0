// Tests Rust tabs beside JavaScript ones in Chromium.
/* global db, Store, outcome, rows, rust */

import assert from 'node:assert/strict';

import { inTabs } from '../../ringlab-wasm/npm/test/saved.mjs';

const loadRust = (tab) => tab.evaluate(async () => void (window.rust = await import('/rust/store.mjs')));

async function connect(tab, language, options) {
  if (language === 'Rust') await loadRust(tab);
  await tab.evaluate(async (given) => {
    window.db = await (window.rust?.Store ?? Store).connect('shop', { timeout: 60_000, ...given });
  }, options);
  return tab;
}

const isOwner = (tab) =>
  tab.evaluate(() =>
    navigator.locks.request('probe', async () => {
      const { held } = await navigator.locks.query();
      const holderOf = (lock) => held.find(({ name }) => name === lock)?.clientId;
      return holderOf('probe') === holderOf('ringlab-owner:shop');
    }),
  );

const add = (tab, times) =>
  tab.evaluate(async (length) => {
    await Promise.all(Array.from({ length }, () => db.update('count', (old) => [(old?.json()[0] ?? 0) + 1])));
    return (await db.get('count')).json()[0];
  }, times);

const panic = (tab, times) =>
  tab.evaluate((length) => {
    for (let count = 0; count < length; count += 1) {
      try {
        rust.exported.Store.panic();
      } catch {
        // A page's event loop does the same.
      }
    }
  }, times);

export function tabs(folder) {
  const test = inTabs(folder, 'Rust tab');

  test('it shares a store with a JavaScript tab, with either as the owner', async (first, openTab) => {
    const [owner, second] = [await connect(first, 'Rust'), await connect(await openTab(), 'JavaScript')];
    assert.equal(Math.max(...(await Promise.all([add(owner, 20), add(second, 20)]))), 40);
    assert.ok(await isOwner(owner));
    await owner.close();
    const third = await connect(await openTab(), 'Rust');
    assert.equal(Math.max(...(await Promise.all([add(second, 20), add(third, 20)]))), 80);
    assert.ok(await isOwner(second));
  });

  test("the application's panics fail no call of another tab", async (first, openTab) => {
    const [owner, other] = [await connect(first, 'Rust'), await connect(await openTab(), 'JavaScript')];
    await add(owner, 1);
    assert.match(await owner.evaluate(() => outcome(db.update('count', () => undefined))), /^internal/);
    await Promise.all([panic(owner, 10), add(other, 9)]);
    assert.ok(await isOwner(owner));
    // These use up the module's stack.
    await panic(owner, 2000);
    assert.equal(await add(other, 10), 20);
    assert.ok(await isOwner(other));
  });

  test('a panic in the engine hands the store over, and the page goes on', async (first, openTab) => {
    const [owner, other] = [await connect(first, 'Rust'), await connect(await openTab(), 'Rust')];
    await add(owner, 5);
    const trap = await owner.evaluate(() => {
      const engine = new rust.exported.RinglabStore(['a'], Float64Array.of(1), [''], [], []);
      // The key is longer than the buffer of the arguments.
      return outcome(Promise.try(() => engine.read(1 << 30)));
    });
    assert.match(trap, /^TRAPPED/);
    assert.deepEqual([await add(other, 5), await add(owner, 5), await isOwner(other)], [10, 15, true]);
  });

  test('a worker owns the store for a page that may not', async (tab) => {
    await tab.evaluate(() => {
      const script = `import { Store } from '${location.origin}/rust/store.mjs';
        await (self.db = await Store.connect('shop')).put('count', '[7]'); postMessage(0);`;
      window.worker = new Worker(URL.createObjectURL(new Blob([script], { type: 'text/javascript' })), {
        type: 'module',
      });
      return new Promise((resolve, reject) =>
        Object.assign(window.worker, { onmessage: () => resolve(), onerror: reject }),
      );
    });
    assert.deepEqual([await add(await connect(tab, 'Rust', { canOwn: false }), 1), await isOwner(tab)], [8, false]);
  });

  test("its errors have the saved store's codes, and remedies in Rust", async (tab) => {
    await loadRust(tab);
    const [locked, damaged, reported, newer, unsupported] = await tab.evaluate(async () => {
      const opening = (name, options) => outcome(rust.Store.connect(name, options));
      const [store, outcomes] = [await Store.open('shop'), [await opening('shop')]];
      await store.close();
      await rows('shop', { records: { broken: 'no record' } });
      outcomes.push(await opening('shop'));
      await opening('shop', { onDamage: ({ code }) => outcomes.push(code) });
      await rows('future', { records: {}, metadata: {} }, 1000);
      outcomes.push(await opening('future'));
      delete Navigator.prototype.locks;
      return [...outcomes, await opening('other')];
    });
    assert.match(locked, /^locked: .*close it there/);
    assert.match(damaged, /^damaged: .*"broken".*connect with SavedOptions::on_damage$/);
    assert.equal(reported, 'damaged');
    assert.match(newer, /^newer_format: .*upgrade ringlab-browser$/);
    assert.match(unsupported, /^unsupported: .*use a ServerStore/);
  });
}
