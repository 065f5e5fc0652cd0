// The life of a client's name, from its first connection or a crash to the next crash.

import { builtin } from '../host.mjs';

const AsyncLocalStorage = builtin('node:async_hooks')?.AsyncLocalStorage;
/** @type {import('node:async_hooks').AsyncLocalStorage<ClientProcess> | undefined} Browsers have none. */
const running = AsyncLocalStorage && new AsyncLocalStorage();

export class ClientProcess {
  hasCrashed = false;
  /** @type {Set<() => void>} */
  #onCrash = new Set();

  /** @param {string} name */
  constructor(name) {
    this.name = name;
  }

  /** Gives the process whose task is running, if the runtime can tell. */
  static current() {
    return running?.getStore();
  }

  /**
   * Calls `action`, and makes this the current process of all that it starts.
   * @template T
   * @param {() => T} action
   */
  run(action) {
    return running ? running.run(this, action) : action();
  }

  /**
   * Calls `stop` when the process crashes, and gives a function that cancels this.
   * @param {() => void} stop
   */
  onCrash(stop) {
    this.#onCrash.add(stop);
    return () => void this.#onCrash.delete(stop);
  }

  crash() {
    this.hasCrashed = true;
    for (const stop of this.#onCrash) stop();
    this.#onCrash.clear();
  }
}
