// Limits how many tasks run at once. The others start in the order in which they arrived.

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
    return this.tryAcquire() || new Promise((resolve) => {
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
    });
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
