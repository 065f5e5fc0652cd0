// Intercepts the global timers and clocks. They are replaced only while a test's own code runs, so a test runner
// and other simulations keep the real ones, however the run ends.

/**
 * @typedef {'setTimeout' | 'setInterval' | 'clearTimeout' | 'clearInterval' | 'AbortSignal.timeout'
 *   | 'Date' | 'Date.now' | 'performance.now'} Name
 * @typedef {object} Call
 * @property {Name} name
 * @property {any[]} args
 * @property {(args: any[]) => unknown} real Calls the function that was replaced.
 * @property {Function} entry The function that the application called, as it appears in a stack trace.
 * @typedef {(call: Call) => unknown} Interceptor
 */

/** @type {[Name, () => any, string][]} Each function, with the object that has it and its key there. */
const FUNCTIONS = [
  ['setTimeout', () => globalThis, 'setTimeout'],
  ['setInterval', () => globalThis, 'setInterval'],
  ['clearTimeout', () => globalThis, 'clearTimeout'],
  ['clearInterval', () => globalThis, 'clearInterval'],
  ['AbortSignal.timeout', () => globalThis.AbortSignal, 'timeout'],
  ['Date.now', () => globalThis.Date, 'now'],
  ['Date', () => globalThis, 'Date'],
  ['performance.now', () => globalThis.performance, 'now'],
];

/** @type {Interceptor | undefined} */
let active;
/** @type {WeakMap<Function, Function>} The replacement of each function. That of a replacement is itself. */
const replacements = new WeakMap();

/**
 * Sends the calls of all those functions to `interceptor`, and gives a function that restores them.
 * @param {Interceptor} interceptor
 */
export function intercept(interceptor) {
  active = interceptor;
  const replaced = FUNCTIONS.flatMap(([name, holder, key]) => {
    const owner = ownerOf(holder(), key);
    const original = owner?.[key];
    if (typeof original !== 'function') return [];
    const replacement = replacements.get(original) ?? createReplacement(name, original);
    Reflect.set(owner, key, replacement);
    return [{ owner, key, original, replacement }];
  });
  return () => {
    active = undefined;
    for (const { owner, key, original, replacement } of replaced) {
      // The test may have installed a function of its own meanwhile.
      if (owner[key] === replacement) Reflect.set(owner, key, original);
    }
  };
}

/**
 * An application may keep a replacement. It then serves whichever run calls it, and outside a run is the original.
 * @param {Name} name
 * @param {any} original
 */
function createReplacement(name, original) {
  /** @type {ProxyHandler<any>} */
  const traps = {
    apply(target, self, args) {
      if (!active) return Reflect.apply(target, self, args);
      // Without `new`, Date ignores its arguments and gives the current time as text.
      if (name === 'Date')
        return active({ name, args: [], real: (given) => String(new target(...given)), entry: entries.apply });
      return active({ name, args, real: (given) => Reflect.apply(target, self, given), entry: entries.apply });
    },
    construct(target, args, subclass) {
      const real = (/** @type {any[]} */ given) => Reflect.construct(target, given, subclass);
      return active && args.length === 0 ? active({ name, args, real, entry: entries.construct }) : real(args);
    },
  };
  const entries = /** @type {Record<'apply' | 'construct', Function>} */ (traps);
  const replacement = new Proxy(original, traps);
  replacements.set(original, replacement).set(replacement, replacement);
  return replacement;
}

/**
 * Gives the object itself or the prototype that defines `key`.
 * @param {any} object
 * @param {string} key
 * @returns {any}
 */
function ownerOf(object, key) {
  return !object || Object.hasOwn(object, key) ? object : ownerOf(Object.getPrototypeOf(object), key);
}
