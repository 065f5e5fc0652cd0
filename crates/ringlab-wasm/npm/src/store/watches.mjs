// The watches that wait for a change in a store. Waking one only makes it read its key again.

/** @typedef {{ deadline: number, wake: () => void }} Waiter `deadline` is when a value of the key next expires, or `Infinity`. */

export class Watches {
  /** @type {Map<string, Set<Waiter>>} */
  #byKey = new Map();
  /** No waiter has an earlier deadline. */
  #earliest = Infinity;

  /**
   * Adds a waiter, and gives a function that removes it.
   * @param {Uint8Array} key
   * @param {Waiter} waiter
   */
  add(key, waiter) {
    const name = key.join();
    const waiters = this.#byKey.get(name) ?? new Set();
    this.#byKey.set(name, waiters.add(waiter));
    this.#earliest = Math.min(this.#earliest, waiter.deadline);
    return () => {
      if (waiters.delete(waiter) && waiters.size === 0) this.#byKey.delete(name);
    };
  }

  /** @param {Uint8Array} key */
  wakeKey(key) {
    if (this.#byKey.size > 0) this.#byKey.get(key.join())?.forEach(({ wake }) => wake());
  }

  /** @param {number} now */
  wakeExpired(now) {
    if (now < this.#earliest) return;
    this.#earliest = Infinity;
    for (const waiters of this.#byKey.values()) {
      for (const { deadline, wake } of waiters) {
        if (deadline <= now) wake();
        else this.#earliest = Math.min(this.#earliest, deadline);
      }
    }
  }

  wakeAll() {
    this.wakeExpired(Infinity);
  }
}
