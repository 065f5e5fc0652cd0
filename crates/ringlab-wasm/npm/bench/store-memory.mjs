// Writes to a store, and prints its slowest call and the bytes of WebAssembly memory after each number of writes, or null after a
// trap. With a `ttl`, each write has a new key, and the store is sometimes idle. Otherwise it overwrites a key.
// That memory never shrinks, so each workload needs a process of its own.
// Usage: node store-memory.mjs DIST_FOLDER WORKLOAD_JSON

import { createRequire } from 'node:module';
import { resolve } from 'node:path';

/** @typedef {{ nodes: number, keys: number, bytes: number, writes: number[], hasCrash?: boolean, ttl?: number }} Workload */

const WRITES_BETWEEN_PAUSES = 50_000;
const PAUSE_MINUTES = [1, 6, 24 * 60];

const [dist, json] = process.argv.slice(2);
/** @type {Workload} */
const { nodes, keys, bytes, writes, hasCrash, ttl } = JSON.parse(json);

// The package does not export its memory.
/** @type {WebAssembly.Memory} */
let memory;
WebAssembly.Instance = new Proxy(WebAssembly.Instance, {
  construct(Instance, parameters) {
    const instance = Reflect.construct(Instance, parameters);
    memory = instance.exports.memory;
    return instance;
  },
});
/** @type {typeof import('../src/store.js')} */
const { RingError, Store } = createRequire(import.meta.url)(resolve(dist, 'store.cjs'));

let time = Date.now();
Date.now = () => time;
const store = new Store({ nodes: Array.from({ length: nodes }, (_, number) => `node-${number}`) });
if (hasCrash) store.crash('node-0');
const value = new Uint8Array(bytes).fill(1);
let [written, slowestMs] = [0, 0];

function write() {
  const pauses = written / WRITES_BETWEEN_PAUSES;
  if (ttl) time += pauses > 0 && pauses % 1 === 0 ? 60_000 * PAUSE_MINUTES[pauses % 3] : (1000 * ttl) / keys;
  const start = performance.now();
  store.put(ttl ? `token:${String(written).padStart(36, '0')}` : `key:${written % keys}`, value, { ttl });
  slowestMs = Math.max(slowestMs, performance.now() - start);
}

const sizes = writes.map((count) => {
  try {
    for (; written < count; written += 1) write();
    return memory.buffer.byteLength;
  } catch (error) {
    if (error instanceof RingError && error.code === 'TRAPPED') return null;
    throw error;
  }
});
console.log(JSON.stringify({ sizes, slowestMs }));
