// Measures `Store.open` in Chromium, with a profile on disk: awaited puts beside idb-keyval, and the time to open.
// Usage, after `node build.mjs`: CHROME=PROGRAM node saved.mjs

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { chromium } from '@playwright/test';

import { here } from '../paths.mjs';
import { median } from './median.mjs';

const MODULES = ['/dist/store.js', '/node_modules/idb-keyval/dist/index.js'];

/**
 * Runs in the page. The contenders take turns in each round.
 * @param {{ count: number, modules: string[] }} options
 */
async function measure({ count, modules }) {
  const [ROUNDS, PUTS, VALUE] = [9, 500, 'v'.repeat(100)];
  const [{ Store }, keyval] = await Promise.all(modules.map((url) => import(url)));
  const keys = Array.from({ length: count }, (_, number) => `key:${String(number).padStart(12, '0')}`);
  const theirs = keyval.createStore(`keyval-${count}`, 'keyval');
  await keyval.setMany(
    keys.map((key) => [key, VALUE]),
    theirs,
  );
  let store = await Store.open(`${count}`);
  for (const key of keys) store.put(key, VALUE);
  const openMs = [];
  for (let round = 0; round < 3; round += 1) {
    await store.close();
    const start = performance.now();
    store = await Store.open(`${count}`);
    openMs.push(performance.now() - start);
  }
  const db = store.connect();
  /** @type {((key: string) => Promise<unknown>)[]} */
  const contenders = [(key) => db.put(key, VALUE), (key) => keyval.set(key, VALUE, theirs)];
  /** @type {number[][]} */
  const rates = [[], []];
  for (let round = 0; round < ROUNDS; round += 1) {
    for (const [index, put] of contenders.entries()) {
      const start = performance.now();
      for (let done = 0; done < PUTS; done += 1) await put(keys[((round * PUTS + done) * 7919) % count]);
      rates[index].push((1000 * PUTS) / (performance.now() - start));
    }
  }
  await store.close();
  return { openMs, rates };
}

const profile = mkdtempSync(join(tmpdir(), 'ringlab-'));
const context = await chromium.launchPersistentContext(profile, { executablePath: process.env.CHROME });
try {
  await context.route('**/*', (route) => {
    const { pathname } = new URL(route.request().url());
    const isFile = /\.(js|wasm)$/.test(pathname);
    return route.fulfill(isFile ? { path: join(here, pathname) } : { contentType: 'text/html', body: '' });
  });
  const page = await context.newPage();
  console.log(
    '\n| Keys saved | Open, ms | Awaited puts per second | idb-keyval | Ratio; target 0.7 |\n|--:|--:|--:|--:|--:|',
  );
  for (const count of [1000, 10_000, 100_000]) {
    await page.goto('http://localhost/');
    const { openMs, rates } = await page.evaluate(measure, { count, modules: MODULES });
    const [open, ours, theirs] = [openMs, ...rates].map((samples) => Math.round(median(samples)));
    console.log(`| ${count} | ${open} | ${ours} | ${theirs} | ${(ours / theirs).toFixed(2)} |`);
  }
} finally {
  await context.close();
  rmSync(profile, { recursive: true });
}
