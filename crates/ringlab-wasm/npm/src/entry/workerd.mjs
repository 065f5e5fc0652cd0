// For runtimes that compile no bytes, and import a module instead: ready as soon as this is imported.

import module from '#file';

import { ignoreFailure, startSync } from '../instance.mjs';

export * from '#package';

startSync(module);

// There is nothing to wait for; here, so that the same code runs with every entry.
export async function init(source) {
  ignoreFailure(source);
}
