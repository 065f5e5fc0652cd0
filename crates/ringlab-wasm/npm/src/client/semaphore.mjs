// Limits how many tasks run at once. The others start in the order in which they arrived.

import { aborted } from './errors.mjs';

/** @import { Failure, Transport } from './transport.js' */

/** @typedef {{ start?: () => void, next?: Waiter }} Waiter A waiter that has given up has no `start`. */

export class Semaphore {
  #capacity;
  #running = 0;
  /** @type {Waiter | undefined} */
  #first;
  /** @type {Waiter | undefined} */
  #last;

  /** @param {number} capacity */
  constructor(capacity) {
    this.#capacity = capacity;
  }

  get isIdle() {
    return this.#running === 0;
  }

  /** Takes a permit if one is free. */
  tryAcquire() {
    if (this.#running >= this.#capacity) return false;
    this.#running += 1;
    return true;
  }

  /**
   * Waits for a permit. Gives false if `signal` aborts first.
   * @param {AbortSignal | undefined} signal
   * @returns {Promise<boolean>}
   */
  async acquire(signal) {
    if (signal?.aborted) return false;
    return (
      this.tryAcquire() ||
      new Promise((resolve) => {
        const giveUp = () => {
          waiter.start = undefined;
          resolve(false);
        };
        /** @type {Waiter} */
        const waiter = {
          start() {
            signal?.removeEventListener('abort', giveUp);
            resolve(true);
          },
        };
        signal?.addEventListener('abort', giveUp, { once: true });
        if (this.#first && this.#last) this.#last.next = waiter;
        else this.#first = waiter;
        this.#last = waiter;
      })
    );
  }

  /** Passes a permit to the next waiter, or frees it. */
  release() {
    while (this.#first) {
      const { start, next } = this.#first;
      this.#first = next;
      if (start) return start();
    }
    this.#running -= 1;
  }
}

/** A semaphore for each name that is in use. */
export class Semaphores {
  #capacity;
  /** @type {Map<string, Semaphore>} */
  #inUse = new Map();

  /** @param {number} capacity */
  constructor(capacity) {
    this.#capacity = capacity;
  }

  get isIdle() {
    return this.#inUse.size === 0;
  }

  /**
   * Gives the semaphore of a name. Take a permit or wait for one at once, and return it with `release`.
   * @param {string} name
   */
  get(name) {
    let semaphore = this.#inUse.get(name);
    if (!semaphore) this.#inUse.set(name, (semaphore = new Semaphore(this.#capacity)));
    return semaphore;
  }

  /** @param {string} name */
  release(name) {
    const semaphore = this.get(name);
    semaphore.release();
    if (semaphore.isIdle) this.#inUse.delete(name);
  }
}

/**
 * Takes a permit, and gives the time that is left of `timeout`, or else the failure.
 * @param {Semaphore} semaphore
 * @param {Transport} transport
 * @param {{ timeout: number, signal: AbortSignal | undefined }} limits
 * @returns {Promise<number | Failure>}
 */
export async function acquireWithin(semaphore, transport, { timeout, signal }) {
  if (semaphore.tryAcquire()) return timeout;
  const [controller, started] = [new AbortController(), transport.now()];
  const sleep = (transport.sleepUntilStalled ?? transport.sleep).bind(transport);
  if (timeout !== Infinity) sleep(Math.ceil(timeout), controller.signal).then(() => controller.abort());
  const unlink = link(signal, controller);
  const isAcquired = await semaphore.acquire(controller.signal);
  unlink();
  controller.abort();
  if (isAcquired) return Math.min(Math.max(timeout - (transport.now() - started), 1), timeout);
  if (signal?.aborted) return aborted(signal, false);
  return {
    code: 'timeout',
    message: "the timeout passed while the call waited behind this client's earlier calls",
    mayBeStored: false,
  };
}

/**
 * Makes `signal` abort `controller`, and gives a function that ends this.
 * @param {AbortSignal | undefined} signal
 * @param {AbortController} controller
 */
export function link(signal, controller) {
  const abort = () => controller.abort(signal?.reason);
  if (signal?.aborted) abort();
  signal?.addEventListener('abort', abort);
  return () => signal?.removeEventListener('abort', abort);
}
