// Takes the rejections that nothing handles while a test's own code runs. A test runner's listeners would report
// them without their seed, so they are set aside meanwhile.

import { builtin } from '../host.mjs';

const EVENT = 'unhandledRejection';
/** @type {import('node:events').EventEmitter | undefined} Browsers have none. */
const process = builtin('node:process');

/**
 * Passes each such rejection to `onRejection`, and gives a function that restores the other listeners.
 * @param {(cause: unknown) => void} onRejection
 */
export function catchRejections(onRejection) {
  const others = /** @type {(() => void)[]} */ (process?.rawListeners(EVENT) ?? []);
  process?.on(EVENT, onRejection);
  for (const listener of others) process?.off(EVENT, listener);
  return () => {
    for (const listener of others) process?.on(EVENT, listener);
    process?.off(EVENT, onRejection);
  };
}
