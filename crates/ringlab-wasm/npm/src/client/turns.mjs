// Runs one client's updates of a key in turn, so that they do not make each other start again.
// This only saves requests. The conditional write is what keeps an update correct.

import { Semaphore } from './semaphore.mjs';

/** @import { Transport } from './transport.js' */

/** How long an update's function may keep the others waiting. It may itself be waiting for one of them. */
const CALLBACK_MS_MAX = 1000;

/**
 * @typedef {object} Turn
 * @property {<T>(result: T | PromiseLike<T>) => Promise<T>} waitFor Awaits the application's function, and ends the turn if that is slow.
 * @property {() => void} end May be called more than once.
 */

export class Turns {
  #transport;
  /** @type {Map<string, Semaphore>} */
  #queues = new Map();

  /** @param {Transport} transport */
  constructor(transport) {
    this.#transport = transport;
  }

  /**
   * Waits for the earlier updates of `key`. Gives undefined if `signal` aborts first.
   * @param {Uint8Array} key
   * @param {AbortSignal | undefined} signal
   * @returns {Promise<Turn | undefined>}
   */
  async take(key, signal) {
    if (signal?.aborted) return undefined;
    const name = key.join();
    const queue = this.#queues.get(name) ?? new Semaphore(1);
    if (!this.#transport.isolatesCalls) this.#queues.set(name, queue);
    if (!await queue.acquire(signal)) return undefined;
    let hasEnded = false;
    const end = () => {
      if (hasEnded) return;
      hasEnded = true;
      queue.release();
      if (queue.isIdle) this.#queues.delete(name);
    };
    return { end, waitFor: (result) => this.#waitFor(result, end) };
  }

  /**
   * @template T
   * @param {T | PromiseLike<T>} result
   * @param {() => void} onSlow
   */
  async #waitFor(result, onSlow) {
    if (typeof (/** @type {any} */ (result))?.then !== 'function') return result;
    const timer = new AbortController();
    this.#transport.sleep(CALLBACK_MS_MAX, timer.signal).then(() => timer.signal.aborted || onSlow());
    try {
      return await result;
    } finally {
      timer.abort();
    }
  }
}
