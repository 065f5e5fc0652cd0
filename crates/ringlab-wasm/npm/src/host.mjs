// What the client, the simulation and the store use of the runtime. The bundles also load in browsers, so they import no Node module.

/** @type {Partial<typeof globalThis>} The edge runtime of Next.js defines the APIs that it lacks as functions that throw. */
const runtime = 'EdgeRuntime' in globalThis ? {} : globalThis;

/**
 * Gives a built-in module in Node, Deno and Bun.
 * @type {NodeJS.Process['getBuiltinModule']}
 */
export const builtin = (/** @type {string} */ name) => /** @type {any} */ (runtime.process?.getBuiltinModule?.(name));

// Taken when the module loads, so that a test runner's fake timers cannot hold up a task.
const setImmediate = builtin('node:timers')?.setImmediate ?? runtime.setImmediate;
const [{ MessageChannel }, { setTimeout }] = [runtime, globalThis];

/**
 * Calls `first` in a task of its own, and `second` in the next task. The only code that runs between the
 * two is that of the promises which `first` settles, directly or through others.
 * @param {() => void} first
 * @param {() => void} second
 */
export function inAdjacentTasks(first, second) {
  if (setImmediate) {
    setImmediate(first);
    setImmediate(second);
  } else if (MessageChannel) {
    // Browsers delay nested timers by 4 ms, but not messages.
    const { port1, port2 } = new MessageChannel();
    port1.onmessage = () => {
      port1.onmessage = () => {
        port1.close();
        second();
      };
      first();
    };
    port2.postMessage(null);
    port2.postMessage(null);
  } else {
    setTimeout(first);
    setTimeout(second);
  }
}

/** @returns {Promise<void>} */
export const nextTask = () => new Promise((resolve) => inAdjacentTasks(resolve, () => {}));

/** @param {string} name */
export function environmentVariable(name) {
  try {
    return globalThis.process?.env?.[name] || undefined;
  } catch {
    // Deno throws without --allow-env.
    return undefined;
  }
}
