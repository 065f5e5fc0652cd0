// The wasm inside a script: ready as soon as this is imported.

import '#embedded';

import { ignoreFailure, startSync } from '../instance.mjs';
import { embeddedBytes } from './embedded.mjs';
import { engineError, loadError } from './failure.mjs';

export * from '#package';

try {
  const bytes = embeddedBytes(EMBEDDED_KEY);
  startSync(new WebAssembly.Module(bytes));
} catch (cause) {
  throw loadError(`the copy that '${ENTRY}' embeds`, engineError(cause));
}

// There is nothing to wait for; here, so that the same code runs with every entry.
export async function init(source) {
  ignoreFailure(source);
}
