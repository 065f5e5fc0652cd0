// Measures a Rust page's download, and times its saved store beside the npm package's and the crate `idb`, in Chromium with a
// profile on disk. `cargo xtask bench rust-page` runs it.
// Usage: node run.mjs NPM_DIST

import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';

import { chromium } from '@playwright/test';
import { transformSync } from 'esbuild';

import { median } from '../../ringlab-wasm/npm/bench/median.mjs';
import { printTargets } from '../../ringlab-wasm/npm/bench/targets.mjs';
import { root, target } from '../../ringlab-wasm/npm/paths.mjs';
import { serve } from '../../ringlab-wasm/npm/test/browser.mjs';

const SITE = join(target, 'bench/rust-page');
const TRIPLE = 'wasm32-unknown-unknown';
const ROUNDS = 15;

/** @type {(program: string, ...args: string[]) => unknown} */
const run = (program, ...args) => execFileSync(program, args, { cwd: import.meta.dirname, stdio: 'inherit' });

/**
 * Builds a program as Trunk's release build does with `data-wasm-opt="z"`, and gives the gzipped kilobytes of its files.
 * @param {string} name
 * @param {string} program
 * @param {string[]} flags
 */
function build(name, program, ...flags) {
  const [folder, module] = [join(SITE, name), join(SITE, name, 'app_bg.wasm')];
  run('cargo', 'build', '--release', `--target=${TRIPLE}`, `--target-dir=${target}`, `--bin=${program}`, ...flags);
  const compiled = join(target, TRIPLE, 'release', `${program}.wasm`);
  run('wasm-bindgen', '--target=web', '--no-typescript', `--out-dir=${folder}`, '--out-name=app', compiled);
  run(process.execPath, join(root, 'node_modules/binaryen/bin/wasm-opt'), '-Oz', module, '-o', module);
  const glue = join(folder, 'app.js');
  writeFileSync(glue, transformSync(readFileSync(glue), { minify: true }).code);
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const sizes = files.map(
    ({ parentPath, name }) => gzipSync(readFileSync(join(parentPath, name)), { level: 9 }).length,
  );
  return sizes.reduce((sum, size) => sum + size) / 1000;
}

/**
 * Runs in a page, and connects each contender.
 * @param {string[]} modules
 */
async function prepare(modules) {
  const [rust, { Store }] = await Promise.all(modules.map((url) => import(url)));
  await rust.default();
  // The crate `idb` cannot ask for strict durability.
  const { transaction } = IDBDatabase.prototype;
  IDBDatabase.prototype.transaction = function (tables, mode, options = { durability: 'strict' }) {
    return transaction.call(this, tables, mode, options);
  };
  const key = (/** @type {number} */ number) => `row/${String(number % 1000).padStart(3, '0')}`;
  const row = (/** @type {number} */ number) => ({ number, text: 'v'.repeat(75) });
  const db = await Store.connect('npm');
  await db.batch(Array.from({ length: 1000 }, (_, number) => ({ op: 'put', key: key(number), value: row(number) })));
  const npm = {
    async get(/** @type {number} */ times) {
      for (let number = 0; number < times; number += 1) await db.get(key(number));
    },
    async put(/** @type {number} */ times) {
      for (let number = 0; number < times; number += 1) await db.put(key(number), row(number));
    },
  };
  return { npm, rust: await rust.Saved.connect(), idb: await rust.Idb.connect() };
}

/**
 * Gives the median milliseconds of one call for two contenders, who take turns, and the median of their ratios.
 * @param {import('@playwright/test').JSHandle<any>} tab
 * @param {string} rival
 * @param {string} method
 * @param {number} times
 */
async function compare(tab, rival, method, times) {
  /** @type {Record<string, number>[]} */
  const rounds = [];
  for (let round = 0; round <= ROUNDS; round += 1) {
    /** @type {Record<string, number>} */
    const ms = {};
    for (const name of round % 2 ? ['rust', rival] : [rival, 'rust']) {
      ms[name] = await tab.evaluate(
        async (contenders, call) => {
          const start = performance.now();
          await contenders[call.name][call.method](call.times);
          return (performance.now() - start) / call.times;
        },
        { name, method, times },
      );
    }
    // The first round warms up.
    if (round > 0) rounds.push(ms);
  }
  const [ours, theirs] = ['rust', rival].map((name) => median(rounds.map((ms) => ms[name])));
  return { ours, theirs, ratio: median(rounds.map((ms) => ms.rust / ms[rival])) };
}

rmSync(SITE, { recursive: true, force: true });
mkdirSync(SITE, { recursive: true });
const [savedSize, serverSize] = [build('saved', 'page'), build('server', 'page', '--no-default-features')];
build('calls', 'calls');
cpSync(process.argv[2], join(SITE, 'npm'), { recursive: true });
writeFileSync(join(SITE, 'index.html'), '<!doctype html>');

const { address, stop } = await serve(SITE);
const context = await chromium.launchPersistentContext('', { executablePath: process.env.CHROME });
try {
  const openTab = async () => {
    const page = await context.newPage();
    await page.goto(address);
    return page.evaluateHandle(prepare, ['/calls/app.js', '/npm/store.js']);
  };
  const owner = await openTab();
  console.log('| In the owner, ms | Saved store | `idb` | Ratio |\n|---|--:|--:|--:|');
  for (const [what, method, times] of /** @type {const} */ ([
    ['A typed get', 'typedGet', 1000],
    ['A durable put', 'put', 50],
    ['A put, until a list of 1,000 entries has it', 'list', 10],
  ])) {
    const figures = Object.values(await compare(owner, 'idb', method, times));
    console.log(`| ${what} | ${figures.map((figure) => Number(figure.toPrecision(2))).join(' | ')} |`);
  }
  const get = await compare(owner, 'npm', 'get', 10_000);
  const puts = [await compare(owner, 'npm', 'put', 100), await compare(await openTab(), 'npm', 'put', 100)];
  /** @type {(what: string, figure: number, limit: number) => Parameters<typeof printTargets>[0][0]} */
  const atMost = (what, figure, limit) => ({ what, figure, limit: `≤ ${limit}`, met: figure <= limit });
  printTargets([
    atMost('a minimal Yew page with the saved store, kB gzipped', savedSize, 480),
    atMost('the same with only a server', serverSize, 100),
    atMost("an awaited get in the owner: multiple of the npm package's time", get.ratio, 1.3),
    ...puts.map(({ ratio }, index) => ({
      what: `a durable put in ${index === 0 ? 'the owner' : 'another tab'}: ratio to the npm package's rate`,
      figure: 1 / ratio,
      limit: '≥ 0.95',
      met: 1 / ratio >= 0.95,
    })),
  ]);
} finally {
  await context.close();
  stop();
}
