// Uses a saved store as a test in Node does, with stand-ins that have only what some earlier release needed.
// Usage: node stand-ins.mjs CASE PACKAGE_FOLDER, where that folder has fake-indexeddb and jsdom.

import assert from 'node:assert/strict';
import { createRequire } from 'node:module';

const [name, home] = process.argv.slice(2);
const require = createRequire(`${home}/`);
const fake = require('fake-indexeddb');

/** Queues the requests for each name, and reads only the three-argument form. */
function queuedLocks() {
  const tails = new Map();
  return {
    request(id, { mode }, use) {
      const turn = Promise.resolve(tails.get(id)).then(() => use({ name: id, mode }));
      tails.set(
        id,
        turn.catch(() => {}),
      );
      return turn;
    },
  };
}

const navigator = { locks: queuedLocks() };
Object.defineProperty(globalThis, 'navigator', { value: navigator, configurable: true });
Object.assign(globalThis, { indexedDB: fake.indexedDB, IDBKeyRange: fake.IDBKeyRange });

/** Each copy of the module stands for a tab. */
async function openTab(tab) {
  return (await import(`./node_modules/ringlab/dist/store.inline.js?${tab}`)).Store;
}

async function openTwice() {
  const Store = await openTab(1);
  const store = await Store.open('shop');
  for (let id = 0; id < 100; id += 1) {
    store.put(`user:${id}`, 'ada');
    if (id < 20) await store.flush();
  }
  await store.close();
  const again = await Store.open('shop');
  assert.equal(again.list().length, 100);
  await again.close();
  await Store.delete('shop');
}

/** Imports over 1 MiB from each of two tabs, while the other reads. */
async function shareBetweenTabs() {
  const [First, Second] = [await openTab(1), await openTab(2)];
  const source = new First();
  for (let id = 0; id < 600; id += 1) source.put(`user:${id}`, 'x'.repeat(2000));
  const tabs = [await First.connect('shop'), await Second.connect('shop')];
  for (const [importer, reader] of [tabs, [...tabs].reverse()]) {
    let isDone = false;
    const imported = importer.import(source.export(), { replace: true }).finally(() => (isDone = true));
    while (!isDone) await reader.get('user:1');
    assert.deepEqual(await imported, { keys: 600 });
  }
  await tabs[0].close();
  assert.equal((await tabs[1].get('user:599')).text().length, 2000);
  await tabs[1].close();
}

const both = () => openTwice().then(shareBetweenTabs);
const CASES = {
  'locks without query': both,
  'mocks that do nothing'() {
    navigator.locks.query = () => {};
    navigator.storage = { estimate() {} };
    return both();
  },
  'the Blob of jsdom'() {
    globalThis.Blob = new (createRequire(require.resolve('jest-environment-jsdom'))('jsdom').JSDOM)().window.Blob;
    navigator.storage = { estimate: async () => ({ quota: 1e6, usage: 0 }) };
    return shareBetweenTabs();
  },
  'what 0.6.0 needed'() {
    navigator.locks = { request: async (_, __, use) => use({}) };
    delete globalThis.IDBKeyRange;
    delete fake.IDBTransaction.prototype.commit;
    crypto.randomUUID = undefined;
    return openTwice();
  },
};

await CASES[name]();
console.log('done');
