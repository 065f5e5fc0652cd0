// The one instance of the wasm that this module's classes share.

import { RingError } from './errors.mjs';

let exports;

export function start(started) {
  exports = started;
}

// A promise that nobody waits for would end a Node process when it fails.
export function ignoreFailure(source) {
  Promise.resolve(source).catch(() => {});
}

// Throws until the generated classes and functions can be used. Who uses them imports them by name: the
// others are left out of an entry.
export function ready() {
  if (exports === undefined) {
    throw new RingError('NOT_READY', 'the WebAssembly module is not loaded yet; call `await init()` first');
  }
}

export const memory = () => exports.memory;
