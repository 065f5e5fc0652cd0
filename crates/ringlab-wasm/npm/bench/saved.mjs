// Measures a saved store in Chromium, with a profile on disk, beside bare IndexedDB, idb-keyval and Dexie. The contenders take
// turns in each round.
// Usage, after `node build.mjs`: CHROME=PROGRAM node saved.mjs [--puts], where --puts measures only awaited puts.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { chromium } from '@playwright/test';

import { here } from '../paths.mjs';
import { serve } from '../test/browser.mjs';
import { median } from './median.mjs';
import { measureTabs } from './tabs.mjs';
import { printTargets, savedPutTarget } from './targets.mjs';

const MODULES = ['/dist/store.js', '/node_modules/idb-keyval/dist/index.js'];
const STORES = [
  { count: 1000, bytes: 100 },
  { count: 100_000, bytes: 100 },
  { count: 500, bytes: 100_000 },
];
const [OPEN_ROUNDS, PUT_ROUNDS] = [3, 21];

/**
 * Runs in a page, and gives what can be done there.
 * @param {{ count: number, bytes: number, modules: string[] }} options
 */
async function prepare({ count, bytes, modules }) {
  const [PUTS, name, value] = [50, `${count}`, 'v'.repeat(bytes)];
  const [{ Store }, keyval] = await Promise.all(modules.map((url) => import(url)));
  const theirs = keyval.createStore(name, 'keyval');
  const bare = await theirs('readonly', (/** @type {IDBObjectStore} */ table) => table.transaction.db);
  const keyOf = (/** @type {number} */ number) => `key:${String(number).padStart(12, '0')}`;
  let puts = 0;
  /** @param {string} key */
  const putBare = async (key) => {
    const transaction = bare.transaction('keyval', 'readwrite', { durability: 'strict' });
    transaction.objectStore('keyval').put(value, key);
    await keyval.promisifyRequest(transaction);
  };
  /** @param {() => Promise<unknown>} task */
  const time = async (task) => {
    const start = performance.now();
    await task();
    return performance.now() - start;
  };
  return {
    async fill() {
      const [store, entries] = [await Store.open(name), Array.from({ length: count }, (_, at) => [keyOf(at), value])];
      for (const entry of entries) store.put(...entry);
      await store.close();
      await keyval.setMany(entries, theirs);
    },
    /** This includes fetching and compiling the WebAssembly. Browsers report only the tasks that take over 50 ms. */
    async open() {
      const tasks = [0];
      new PerformanceObserver((list) => tasks.push(...list.getEntries().map(({ duration }) => duration))).observe({
        type: 'longtask',
      });
      const ms = await time(async () => (await Store.open(name, { wait: true })).get(keyOf(0)));
      await new Promise((resolve) => setTimeout(resolve, 100));
      return { ms, task: Math.max(...tasks) };
    },
    /** Has the browser optimize the code of a put. */
    async warmUp() {
      const db = await Store.connect(name, { wait: true });
      for (let round = 0; round < 10; round += 1)
        await Promise.all(Array.from({ length: count }, (_, at) => db.put(keyOf(at), value)));
    },
    entries: () => time(() => keyval.entries(theirs)),
    /** @param {boolean} isOurs */
    async putRate(isOurs) {
      const db = await Store.connect(name, { wait: true });
      const put = (/** @type {string} */ key) => (isOurs ? db.put(key, value) : putBare(key));
      const ms = await time(async () => {
        for (const end = puts + PUTS; puts < end; puts += 1) await put(keyOf((puts * 7919) % count));
      });
      return (1000 * PUTS) / ms;
    },
  };
}

/**
 * @param {import('@playwright/test').Page} page
 * @param {(typeof STORES)[number]} store
 */
async function visit(page, store) {
  await page.goto(`${server.address}bench/`);
  // The previous page shares this heap, and its garbage would be collected during the measurement.
  await page.requestGC();
  return page.evaluateHandle(prepare, { ...store, modules: MODULES });
}

/**
 * @param {string} title
 * @param {Awaited<ReturnType<typeof visit>>} owner
 * @param {typeof owner} other
 */
async function awaitedPuts(title, owner, other) {
  const contenders = [
    { name: 'The owner', tab: owner, isOurs: true },
    { name: 'Another tab', tab: other, isOurs: true },
    { name: 'Bare IndexedDB, with strict durability', tab: owner, isOurs: false },
  ].map((contender) => ({ ...contender, rates: /** @type {number[]} */ ([]) }));
  for (let round = 0; round < PUT_ROUNDS; round += 1)
    for (const { tab, isOurs, rates } of contenders)
      rates.push(await tab.evaluate((it, ours) => it.putRate(ours), isOurs));
  console.log(`\n| ${title} | Per second | Ratio |\n|---|--:|--:|`);
  const ratios = contenders.map(({ rates }) => median(rates) / median(contenders[2].rates));
  for (const [index, { name, rates }] of contenders.entries())
    console.log(`| ${name} | ${median(rates).toFixed(0)} | ${ratios[index].toFixed(2)} |`);
  return ratios[0];
}

/** @param {import('@playwright/test').Page} page */
async function measureOpens(page) {
  console.log(
    '\n| Keys | Bytes each | First get, ms | entries(), ms | Ratio | Longest task, ms |\n|--:|--:|--:|--:|--:|--:|',
  );
  for (const store of STORES) {
    await (await visit(page, store)).evaluate((it) => it.fill());
    /** @type {number[][]} */
    const [opens, reads] = [[], []];
    let longest = 0;
    for (let round = 0; round < OPEN_ROUNDS; round += 1) {
      const { ms, task } = await (await visit(page, store)).evaluate((it) => it.open());
      opens.push(ms);
      longest = Math.max(longest, task);
      reads.push(await (await visit(page, store)).evaluate((it) => it.entries()));
    }
    const [ours, theirs] = [opens, reads].map(median);
    const cells = [ours.toFixed(0), theirs.toFixed(0), (ours / theirs).toFixed(2), longest || 'under 50'];
    console.log(`| ${store.count} | ${store.bytes} | ${cells.join(' | ')} |`);
  }
}

const server = await serve(here);
const profile = mkdtempSync(join(tmpdir(), 'ringlab-'));
const context = await chromium.launchPersistentContext(profile, { executablePath: process.env.CHROME });
try {
  const [page, otherPage] = [await context.newPage(), await context.newPage()];
  const isPutsOnly = process.argv.includes('--puts');
  if (isPutsOnly) await (await visit(page, STORES[0])).evaluate((it) => it.fill());
  else await measureOpens(page);

  const [owner, other] = [await visit(page, STORES[0]), await visit(otherPage, STORES[0])];
  const ratio = await awaitedPuts('Awaited puts in a new page', owner, other);
  await owner.evaluate((it) => it.warmUp());
  await awaitedPuts('After 10,000 more puts', owner, other);
  if (!isPutsOnly) await measureTabs(page, otherPage);
  printTargets([savedPutTarget(ratio)]);
} finally {
  await context.close();
  server.stop();
  rmSync(profile, { recursive: true });
}
