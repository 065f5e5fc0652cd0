// The wasm inside a script: ready as soon as this is imported.

import '#embedded';

import { ignoreFailure, startSync } from '../instance.mjs';
import { embeddedBytes } from './embedded.mjs';

export * from '#package';

startSync(new WebAssembly.Module(embeddedBytes(EMBEDDED_KEY)));

// There is nothing to wait for; here, so that the same code runs with every entry.
export async function init(source) {
  ignoreFailure(source);
}
