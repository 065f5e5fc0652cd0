// Runs one client's updates of a key in turn, so that they do not make each other start again.
// This only saves requests. The conditional write is what keeps an update correct.

import { aborted } from './errors.mjs';
import { Semaphores, acquireWithin } from './semaphore.mjs';

/** @import { Failure, Transport } from './transport.js' */

/** How long an update's function may keep the others waiting. It may itself be waiting for one of them. */
const CALLBACK_MS_MAX = 1000;

/**
 * @typedef {object} Turn
 * @property {<T>(result: PromiseLike<T>) => Promise<T>} waitFor Awaits the application's function, and ends the turn if that is slow.
 * @property {() => void} end May be called more than once.
 */

/**
 * Tells whether `await` would wait for a value.
 * @param {any} value
 * @returns {value is PromiseLike<unknown>}
 */
export const isPromise = (value) => typeof value?.then === 'function';

export class Turns {
  #transport;
  #queues = new Semaphores(1);

  /** @param {Transport} transport */
  constructor(transport) {
    this.#transport = transport;
  }

  /**
   * Waits for the earlier updates of a key.
   * @param {string} name The key's `keyName`.
   * @param {{ timeout: number, signal: AbortSignal | undefined }} limits
   * @returns {Turn | Failure | Promise<Turn | Failure>}
   */
  take(name, limits) {
    if (limits.signal?.aborted) return aborted(limits.signal, false);
    const queues = this.#transport.isolatesCalls ? new Semaphores(1) : this.#queues;
    const queue = queues.get(name);
    if (queue.tryAcquire()) return this.#turn(queues, name);
    return acquireWithin(queue, this.#transport, limits).then((outcome) =>
      typeof outcome === 'number' ? this.#turn(queues, name) : outcome,
    );
  }

  /**
   * @param {Semaphores} queues
   * @param {string} name
   * @returns {Turn}
   */
  #turn(queues, name) {
    let hasEnded = false;
    const end = () => {
      if (!hasEnded) queues.release(name);
      hasEnded = true;
    };
    return { end, waitFor: (result) => this.#waitFor(result, end) };
  }

  /**
   * @template T
   * @param {PromiseLike<T>} result
   * @param {() => void} onSlow
   */
  async #waitFor(result, onSlow) {
    const timer = new AbortController();
    this.#transport.sleep(CALLBACK_MS_MAX, timer.signal).then(() => timer.signal.aborted || onSlow());
    try {
      return await result;
    } finally {
      timer.abort();
    }
  }
}
