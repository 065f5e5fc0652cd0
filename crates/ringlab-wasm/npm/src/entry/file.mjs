// The wasm as a file of its own, beside this one or where the caller says. `init` loads it.

import { ignoreFailure, loader, startAsync } from '../instance.mjs';
import { engineError, loadError } from './failure.mjs';
import { defaultAddress, moduleOf } from './source.mjs';

export * from '#package';

let loading;
loader.init = init;

// Loads once, however often it is called; after a failure it may be tried again.
export function init(source) {
  loading ??= begin(source).catch((error) => {
    loading = undefined;
    throw error;
  });
  ignoreFailure(source);
  return loading;
}

async function begin(source) {
  let from = source === undefined ? WASM_FILE : 'the argument of init()';
  try {
    const given = source === undefined ? defaultAddress() : await source;
    from = nameOf(given);
    const module = await moduleOf(given, source === undefined);
    await startAsync(module).catch((cause) => Promise.reject(engineError(cause)));
  } catch (error) {
    throw loadError(from, error);
  }
}

function nameOf(source) {
  if (source instanceof URL || typeof source === 'string') return String(source);
  return source?.url || 'the argument of init()';
}
