// Measures the speed, the memory and the download of `ringlab/store`. The contenders take turns in each round.
// Usage, after `node build.mjs`: node store.mjs RESULTS_FOLDER [--native=BINARY] [--baseline=DIST_FOLDER] [--rounds=7] [--only=speed|costs|memory]

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { gzipSync } from 'node:zlib';

import { here } from '../paths.mjs';
import { median } from './median.mjs';
import { costs } from './store-costs.mjs';

const GZIP_BYTES_TARGET = 555_000;
const KEYS = 100_000;
/** The host's speed changes within a second, so the stores take turns after this many keys. */
const KEYS_PER_TURN = 5000;
const VALUE = 'v'.repeat(100);
const DIST = join(here, 'dist');
/** The targets are in MiB. */
const WORKLOADS = [
  { name: '100,000 values of 100 bytes, on 3 nodes', nodes: 3, keys: KEYS, bytes: 100, writes: KEYS, target: 136 },
  { name: 'One value of 100 kB, on 3 nodes', nodes: 3, keys: 1, bytes: 100_000, writes: 2000, target: 32 },
  { name: 'The same with a node down', nodes: 3, keys: 1, bytes: 100_000, writes: 2000, hasCrash: true, target: 32 },
  { name: 'One value of 100 bytes, on 3 nodes', nodes: 3, keys: 1, bytes: 100, writes: 300_000, target: 16 },
  { name: '1,000 values of 10 kB, on 32 nodes', nodes: 32, keys: 1000, bytes: 10_000, writes: 100_000, target: 256 },
  {
    name: '1,000 live sessions of 200 bytes, 50 new ones a second',
    nodes: 3,
    keys: 1000,
    bytes: 200,
    writes: 2_000_000,
    ttl: 20,
    target: 24,
  },
];

const text = /** @type {const} */ ({ type: 'string' });
const {
  values: { native, baseline, rounds = '7', only },
  positionals: [folder],
} = parseArgs({
  options: { native: text, baseline: text, rounds: text, only: text },
  allowPositionals: true,
});
const require = createRequire(import.meta.url);
const keys = Array.from({ length: KEYS }, (_, number) => `key:${String(number).padStart(12, '0')}`);

/** @typedef {{ put: number, get: number }} Seconds */
/** @typedef {Record<keyof Seconds, (part: string[]) => unknown> & { close: () => void }} Contender */

/** @param {boolean} met */
const verdict = (met) => (met ? 'yes' : '**no**');

/** @param {() => unknown} task */
async function seconds(task) {
  const start = performance.now();
  await task();
  return (performance.now() - start) / 1000;
}

/**
 * Does what the native program does.
 * @param {string} dist
 * @returns {Contender}
 */
function ringlab(dist) {
  /** @type {typeof import('../src/store.js')} */
  const { Store } = require(resolve(dist, 'store.cjs'));
  const store = new Store({ nodes: ['a', 'b', 'c'] });
  return {
    put: (part) => part.forEach((key) => store.put(key, VALUE)),
    get: (part) => part.forEach((key) => assert.equal(store.get(key)?.bytes.length, VALUE.length)),
    close: () => store.free(),
  };
}

/** @returns {Contender} */
function client() {
  /** @type {typeof import('../src/store.js')} */
  const { Store } = require(join(DIST, 'store.cjs'));
  const store = new Store({ nodes: ['a', 'b', 'c'] });
  const db = store.connect();
  return {
    async put(part) {
      for (const key of part) await db.put(key, VALUE);
    },
    async get(part) {
      for (const key of part) assert.equal((await db.get(key))?.bytes.length, VALUE.length);
    },
    close: () => store.free(),
  };
}

/**
 * Without a path, this is Deno KV's implementation in JavaScript, with one copy of each key.
 * @returns {Promise<Contender>}
 */
async function denoKv() {
  const kv = await createRequire(import.meta.url)('@deno/kv').openKv('');
  return {
    async put(part) {
      for (const key of part) await kv.set([key], VALUE);
    },
    async get(part) {
      for (const key of part) assert.equal((await kv.get([key])).value.length, VALUE.length);
    },
    close: () => kv.close(),
  };
}

/** Fills and reads a new store of each kind. */
async function speedRound() {
  const stores = Object.entries({
    'ringlab/store': ringlab(DIST),
    'The same through connect()': client(),
    ...(baseline && { 'The baseline': ringlab(baseline) }),
    '@deno/kv in memory': await denoKv(),
  });
  const times = stores.map(([name]) => ({ name, put: 0, get: 0 }));
  for (const operation of /** @type {const} */ (['put', 'get'])) {
    for (let start = 0; start < KEYS; start += KEYS_PER_TURN) {
      const part = keys.slice(start, start + KEYS_PER_TURN);
      for (const [index, [, store]] of stores.entries())
        times[index][operation] += await seconds(() => store[operation](part));
    }
  }
  for (const [, store] of stores) store.close();
  if (native)
    times.unshift({
      name: 'Native Cluster',
      ...JSON.parse(execFileSync(native, [String(KEYS)], { encoding: 'utf8' })),
    });
  return times;
}

async function speed() {
  // The engine optimizes each contender during its first run.
  const contenders = await speedRound();
  /** @type {Seconds[][]} */
  const samples = contenders.map(() => []);
  for (let round = 0; round < Number(rounds); round += 1) {
    for (const [index, sample] of (await speedRound()).entries()) samples[index].push(sample);
  }
  console.log(
    '\n| Store | Puts per second | Gets per second | Puts, as a multiple of the last row | Gets, likewise |\n|---|--:|--:|--:|--:|',
  );
  /** @type {(index: number, operation: keyof Seconds) => number} */
  const rate = (index, operation) => KEYS / median(samples[index].map((sample) => sample[operation]));
  return contenders.map(({ name }, index) => {
    const [put, get] = /** @type {const} */ (['put', 'get']).map((operation) => ({
      rate: rate(index, operation),
      ratio: rate(index, operation) / rate(contenders.length - 1, operation),
    }));
    console.log(
      `| ${name} | ${put.rate.toFixed(0)} | ${get.rate.toFixed(0)} | ${put.ratio.toFixed(2)} | ${get.ratio.toFixed(2)} |`,
    );
    return { name, put, get };
  });
}

/**
 * @param {string} dist
 * @param {import('./store-memory.mjs').Workload} workload
 * @returns {{ sizes: (number | null)[], slowestMs: number }}
 */
function runWorkload(dist, workload) {
  return JSON.parse(
    execFileSync(process.execPath, [join(here, 'bench/store-memory.mjs'), dist, JSON.stringify(workload)], {
      encoding: 'utf8',
    }),
  );
}

function memory() {
  /** @param {number | null | undefined} bytes */
  const show = (bytes) => (bytes === null ? 'traps' : bytes ? (bytes / 2 ** 20).toFixed(1) : '');
  console.log(
    '\n| WebAssembly memory, MiB | Writes | After a tenth of the writes | After all | Target | Met | Slowest call, ms |\n|---|--:|--:|--:|--:|---|--:|',
  );
  return WORKLOADS.map(({ name, writes, target, ...shape }) => {
    const {
      sizes: [earlyBytes, bytes],
      slowestMs,
    } = runWorkload(DIST, { ...shape, writes: [writes / 10, writes] });
    const met = bytes !== null && bytes <= target * 2 ** 20;
    console.log(
      `| ${name} | ${writes} | ${[earlyBytes, bytes].map(show).join(' | ')} | ${target} | ${verdict(met)} | ${slowestMs.toFixed(0)} |`,
    );
    return { name, writes, earlyBytes, bytes, met, slowestMs };
  });
}

const gzipBytes = ['store.wasm', 'store.js'].reduce(
  (sum, file) => sum + gzipSync(readFileSync(join(DIST, file)), { level: 9 }).length,
  0,
);
/** @param {string} part */
const runs = (part) => (only ?? part) === part;
/** @param {string} dist */
const storeOf = (dist) => require(resolve(dist, 'store.cjs')).Store;
const results = {
  keys: KEYS,
  speed: runs('speed') ? await speed() : [],
  costs: runs('costs') ? costs(storeOf(DIST), baseline && storeOf(baseline)) : [],
  memory: runs('memory') ? memory() : [],
  gzipBytes,
};
console.log(
  `\nstore.wasm and store.js are ${gzipBytes} bytes gzipped. At most ${GZIP_BYTES_TARGET}: ${verdict(gzipBytes <= GZIP_BYTES_TARGET)}`,
);
mkdirSync(folder, { recursive: true });
writeFileSync(join(folder, 'npm-store.json'), `${JSON.stringify(results, null, 2)}\n`);
