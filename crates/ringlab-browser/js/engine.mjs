// Takes the place of the npm package's `#wasm` and `instance.mjs`. Here the engine is part of the application's own module.
//
// Only the engine's methods are guarded. A panic in the application's code leaves the store as it is, and this page goes on
// serving the others. A trap in the engine stops it, and the store goes to another page.

import { guard } from '../../ringlab-wasm/npm/src/traps.mjs';

/** @type {any} The crate's `Engine`. */
let engine;
/** @type {WebAssembly.Memory} */
let moduleMemory;
/** @type {ReturnType<typeof guard>} */
let guarded;
/** @type {Error | undefined} */
let trap;
/** With less than this many bytes of stack left, the engine takes no more calls. */
let stackMin = 0;
/** @type {WeakSet<object>} */
const guardedClasses = new WeakSet();

/**
 * @param {object} factories
 * @param {WebAssembly.Memory} memory
 */
export function inject(factories, memory) {
  moduleMemory = memory;
  /** @type {(method: Function, self?: object, args?: unknown[]) => unknown} */
  const call = (method, self, args) => method.apply(self, args);
  // After a trap, `guard` lets a call whose name ends in `_free` do nothing.
  guarded = guard({ memory, call, call_free: call }, (error) => (trap = error));
  engine = guardClassOf(factories);
  stackMin = engine.stackLeft() / 8;
}

/**
 * @template {object} T
 * @param {T} instance
 */
function guardClassOf(instance) {
  const prototype = Object.getPrototypeOf(instance);
  if (guardedClasses.has(prototype)) return instance;
  guardedClasses.add(prototype);
  for (const name of Object.getOwnPropertyNames(prototype)) {
    if (name === 'constructor' || name.startsWith('__')) continue;
    const [method, guardName] = [prototype[name], name === 'free' ? 'call_free' : 'call'];
    prototype[name] = function (/** @type {unknown[]} */ ...args) {
      return guarded.exports[guardName](method, this, args);
    };
  }
  return instance;
}

/** @param {string} factory */
const classOf = (factory) =>
  function (/** @type {unknown[]} */ ...args) {
    return guardClassOf(engine[factory](...args));
  };

export const RinglabStore = classOf('createStore');
export const RinglabExport = classOf('createExport');
export const RinglabImport = classOf('createImport');

/** @param {number} bytes */
export const ringlabReserveArguments = (bytes) => engine.reserveArguments(bytes);

export const memory = () => moduleMemory;

/** There is nothing to download. */
export const loader = {};
export const isLoaded = () => true;

export function hasStopped() {
  if (trap) return true;
  guarded.checkIdle();
  try {
    // Each panic leaves its frames on the stack. Stopping in time keeps the overflow from failing another page's call.
    if (engine.stackLeft() < stackMin) guarded.exports.call(overflow);
  } catch {
    // The guard has noted the trap.
  }
  return trap !== undefined;
}

function overflow() {
  throw new RangeError('panics have used up the stack');
}

export function ready() {
  if (trap) throw trap;
}
