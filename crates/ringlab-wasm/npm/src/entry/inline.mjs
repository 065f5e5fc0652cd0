// The wasm inside the script: ready as soon as this is imported.

// First, because it may supply the TextDecoder that the glue needs as it loads.
export * from '#package';

import bytes from '#file';
import { initSync } from '#wasm';

import { ignoreFailure, start } from '../instance.mjs';

start(initSync({ module: bytes }));

// There is nothing to wait for; here, so that the same code runs with every entry.
export async function init(source) {
  ignoreFailure(source);
}
