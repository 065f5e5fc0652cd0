// Measures the speed, the memory and the download of `ringlab/store`. The contenders take turns in each round.
// Usage, after `node build.mjs`: node store.mjs RESULTS_FOLDER [--baseline=DIST_FOLDER] [--rounds=7] [--only=calls|speed|growth|costs|memory]

import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { gzipSync } from 'node:zlib';

import { here } from '../paths.mjs';
import { calls } from './store-calls.mjs';
import { costs } from './store-costs.mjs';
import { KEYS, growth, speed } from './store-speed.mjs';

const GZIP_BYTES_TARGET = 490_000;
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
  values: { baseline, rounds = '7', only },
  positionals: [folder],
} = parseArgs({
  options: { baseline: text, rounds: text, only: text },
  allowPositionals: true,
});
const require = createRequire(import.meta.url);

/** @param {boolean} met */
const verdict = (met) => (met ? 'yes' : '**no**');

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
const [Store, Baseline] = [storeOf(DIST), baseline ? storeOf(baseline) : undefined];
const results = {
  keys: KEYS,
  calls: runs('calls') ? await calls(Store, Number(rounds)) : [],
  speed: runs('speed') ? await speed(Store, Baseline, Number(rounds)) : [],
  growth: runs('growth') ? await growth(Store) : [],
  costs: runs('costs') ? costs(Store, Baseline) : [],
  memory: runs('memory') ? memory() : [],
  gzipBytes,
};
console.log(
  `\nstore.wasm and store.js are ${gzipBytes} bytes gzipped. At most ${GZIP_BYTES_TARGET}: ${verdict(gzipBytes <= GZIP_BYTES_TARGET)}`,
);
mkdirSync(folder, { recursive: true });
writeFileSync(join(folder, 'npm-store.json'), `${JSON.stringify(results, null, 2)}\n`);
