// Turns a WebAssembly trap into an error with a remedy. A trap abandons a call halfway, with the allocator and the
// stack pointer in any state, so nothing in the instance can be trusted afterwards. Every later call fails too.
//
// The same holds if the browser ends a script during a call. Firefox does that to a tab that is closing or navigating. It
// runs no `catch` or `finally`, and then goes on delivering the page's events.
/* global ENTRY */

import { RingError } from './errors.mjs';

/** What engines throw for a trap or a stack overflow. Names also match errors from another realm. */
const TRAP_NAMES = ['RuntimeError', 'RangeError', 'InternalError'];
/** The exports that release memory. They run in finalizers and `finally` blocks, which must not throw. */
const RELEASES = /(_free|_dealloc|_drop_slice)$/;
/** Lookups that neither allocate nor change anything. They are so short that a wrapper would show. */
const UNGUARDED = /^(tokenAt|hashring_(primary|preferenceList)At)$/;

const INTERRUPTED = 'The browser ended a script in the middle of a call. Reload the page';
const OUT_OF_MEMORY =
  'It has probably run out of memory, of which it gets at most 4,096 MiB. Restart the process, worker or page, and then hold ' +
  'less data at once, or call free() on objects that you no longer need. If memory was not short, report this as a bug';

/**
 * Gives a copy of an instance's exports that stop working after a trap. `checkIdle` also stops them if a call has
 * never returned, so it must not be used from within one.
 * @param {WebAssembly.Exports} exports
 * @param {(error: Error) => void} onTrap
 */
export function guard(exports, onTrap) {
  /** @type {[string, any][]} */
  const entries = Object.entries(exports);
  const functions = entries.filter(([, value]) => typeof value === 'function');
  let runningCalls = 0;

  /** @param {Error} [cause] */
  function stop(cause) {
    const error = trapError(cause, /** @type {WebAssembly.Memory} */ (exports.memory));
    const fail = () => {
      throw error;
    };
    for (const [name] of functions) guarded[name] = RELEASES.test(name) ? () => {} : fail;
    onTrap(error);
    return error;
  }

  /** @type {(call: Function) => (...args: unknown[]) => unknown} */
  const wrap =
    (call) =>
    (...args) => {
      runningCalls += 1;
      try {
        return call(...args);
      } catch (/** @type {any} */ error) {
        throw TRAP_NAMES.includes(error?.name) ? stop(error) : error;
      } finally {
        runningCalls -= 1;
      }
    };
  const guarded = Object.fromEntries(
    entries.map(([name, value]) => [name, typeof value !== 'function' || UNGUARDED.test(name) ? value : wrap(value)]),
  );
  const checkIdle = () => {
    if (runningCalls > 0) stop();
  };
  return { exports: guarded, checkIdle };
}

/**
 * @param {Error | undefined} cause An interrupted call has none.
 * @param {WebAssembly.Memory} memory
 */
function trapError(cause, memory) {
  const mebibytes = Math.round(memory.buffer.byteLength / 2 ** 20);
  const message =
    `the WebAssembly of '${ENTRY}' has stopped with ${mebibytes} MiB in use, and all objects of that entry are lost. ` +
    (cause ? OUT_OF_MEMORY : INTERRUPTED);
  return new RingError('TRAPPED', message, { cause });
}
