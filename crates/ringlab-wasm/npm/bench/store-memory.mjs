// Overwrites the values of a store, and prints the bytes of WebAssembly memory after each number of writes, or null after a trap.
// That memory never shrinks, so each workload needs a process of its own.
// Usage: node store-memory.mjs DIST_FOLDER WORKLOAD_JSON

import { createRequire } from 'node:module';
import { resolve } from 'node:path';

/** @typedef {{ nodes: number, keys: number, bytes: number, writes: number[], hasCrash?: boolean }} Workload */

const [dist, json] = process.argv.slice(2);
/** @type {Workload} */
const { nodes, keys, bytes, writes, hasCrash } = JSON.parse(json);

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

const store = new Store({ nodes: Array.from({ length: nodes }, (_, number) => `node-${number}`) });
if (hasCrash) store.crash('node-0');
const value = new Uint8Array(bytes).fill(1);
let written = 0;
console.log(
  JSON.stringify(
    writes.map((count) => {
      try {
        for (; written < count; written += 1) store.put(`key:${written % keys}`, value);
        return memory.buffer.byteLength;
      } catch (error) {
        if (error instanceof RingError && error.code === 'TRAPPED') return null;
        throw error;
      }
    }),
  ),
);
