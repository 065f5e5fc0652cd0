// Compares `ringlab/store` with the native `Cluster` in alternating rounds, and checks the size of its download.
// Usage: node store.mjs NATIVE_STORE_BINARY RESULTS_FOLDER [ROUNDS], after `node build.mjs`.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';

import { here } from '../paths.mjs';
import { median } from './median.mjs';

const RATIO_TARGET = 0.5;
const GZIP_BYTES_TARGET = 500_000;
const KEYS = 100_000;
const VALUE = 'v'.repeat(100);

const [binary, folder, rounds = '7'] = process.argv.slice(2);
/** @type {typeof import('../src/store.js')} */
const { Store } = createRequire(import.meta.url)(join(here, 'dist/store.cjs'));
const keys = Array.from({ length: KEYS }, (_, number) => `key:${String(number).padStart(12, '0')}`);

/** @typedef {{ put: number, get: number }} Seconds */

/** @returns {Seconds} */
const native = () => JSON.parse(execFileSync(binary, [String(KEYS)], { encoding: 'utf8' }));

/**
 * Does what the native program does.
 * @returns {Seconds}
 */
function wasm() {
  const store = new Store({ nodes: ['a', 'b', 'c'] });
  const start = performance.now();
  for (const key of keys) store.put(key, VALUE);
  const filled = performance.now();
  for (const key of keys) assert.equal(store.get(key)?.bytes.length, VALUE.length);
  const end = performance.now();
  store.free();
  return { put: (filled - start) / 1000, get: (end - filled) / 1000 };
}

// The engine optimizes the module during its first run.
wasm();
const samples = Array.from({ length: Number(rounds) }, () => ({ native: native(), wasm: wasm() }));
const rows = /** @type {const} */ (['put', 'get']).map((operation) => {
  const ratio = median(samples.map((sample) => sample.native[operation] / sample.wasm[operation]));
  /** @param {'native' | 'wasm'} side */
  const rate = (side) => KEYS / median(samples.map((sample) => sample[side][operation]));
  return { operation, native: rate('native'), wasm: rate('wasm'), ratio, met: ratio >= RATIO_TARGET };
});
const gzipBytes = ['store.wasm', 'store.js'].reduce((sum, file) => sum + gzipSync(readFileSync(join(here, 'dist', file)), { level: 9 }).length, 0);

/** @param {boolean} met */
const verdict = (met) => (met ? 'yes' : '**no**');
console.log(`\n| Operation | Native Cluster, per second | ringlab/store, per second | Ratio | At least ${RATIO_TARGET} |\n|---|--:|--:|--:|---|`);
for (const row of rows) console.log(`| ${row.operation} | ${row.native.toFixed(0)} | ${row.wasm.toFixed(0)} | ${row.ratio.toFixed(2)} | ${verdict(row.met)} |`);
console.log(`\nstore.wasm and store.js are ${gzipBytes} bytes gzipped. At most ${GZIP_BYTES_TARGET}: ${verdict(gzipBytes <= GZIP_BYTES_TARGET)}`);
writeFileSync(join(folder, 'npm-store.json'), `${JSON.stringify({ keys: KEYS, operations: rows, gzipBytes }, null, 2)}\n`);
