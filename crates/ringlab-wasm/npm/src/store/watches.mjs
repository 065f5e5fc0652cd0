// The watches that wait for a change in a store. Waking one only makes it read its keys again.

import { contains } from '../client/listing.mjs';
import { keyName } from '../client/text.mjs';

/** @import { Range } from '../client/listing.mjs' */
/** @import { ListMark } from '../client/transport.js' */

/** @typedef {{ deadline: number, wake: () => void }} Waiter `deadline` is when one of its values next expires, or `Infinity`. */

/** How many of the latest writes are remembered. A list that has missed more is read again as a whole. */
const RECENT_MAX = 32;

export class Watches {
  /** @type {Map<string, Set<Waiter>>} */
  #byKey = new Map();
  /** @type {Set<Waiter & { range: Range }>} */
  #lists = new Set();
  /** No waiter has an earlier deadline. */
  #earliest = Infinity;
  /** @type {string | undefined} Ends when any key may have changed. It is random, so that the next owner cannot repeat it. */
  #epoch;
  /** Writes are counted only during an epoch, which starts when a list asks for the revision. */
  #writes = 0;
  /** @type {Uint8Array[]} The keys of the latest writes, as a ring buffer. */
  #recent = [];

  get revision() {
    return { epoch: (this.#epoch ??= crypto.getRandomValues(new Uint32Array(2)).join()), writes: this.#writes };
  }

  /**
   * Gives the keys in a range that were written after a revision, or undefined if they are not known.
   * @param {ListMark['revision']} revision
   * @param {Range} range
   */
  writtenSince({ epoch, writes }, range) {
    if (epoch !== this.#epoch || this.#writes - writes > RECENT_MAX) return undefined;
    const keys = Array.from(
      { length: this.#writes - writes },
      (_, index) => this.#recent[(writes + index) % RECENT_MAX],
    );
    return keys.filter((key) => contains(range, key));
  }

  /**
   * Adds a waiter, and gives a function that removes it.
   * @param {Uint8Array} key
   * @param {Waiter} waiter
   */
  add(key, waiter) {
    const name = keyName(key);
    const waiters = this.#byKey.get(name) ?? new Set();
    this.#byKey.set(name, waiters.add(waiter));
    this.#earliest = Math.min(this.#earliest, waiter.deadline);
    return () => {
      if (waiters.delete(waiter) && waiters.size === 0) this.#byKey.delete(name);
    };
  }

  /**
   * Like `add`, for all keys in a range. It wakes while `revision` is still the one before the change.
   * @param {Range} range
   * @param {Waiter} waiter
   */
  addList(range, { deadline, wake }) {
    const waiter = { range, deadline, wake };
    this.#lists.add(waiter);
    this.#earliest = Math.min(this.#earliest, deadline);
    return () => void this.#lists.delete(waiter);
  }

  /** @param {Uint8Array} key */
  wakeKey(key) {
    if (this.#lists.size > 0) for (const { range, wake } of this.#lists) if (contains(range, key)) wake();
    if (this.#byKey.size > 0) this.#byKey.get(keyName(key))?.forEach(({ wake }) => wake());
    if (this.#epoch === undefined) return;
    this.#recent[this.#writes % RECENT_MAX] = new Uint8Array(key);
    this.#writes += 1;
  }

  /** @param {number} now */
  wakeExpired(now) {
    if (now < this.#earliest) return;
    this.#earliest = Infinity;
    for (const waiters of [...this.#byKey.values(), this.#lists]) {
      for (const { deadline, wake } of waiters) {
        if (deadline <= now) wake();
        else this.#earliest = Math.min(this.#earliest, deadline);
      }
    }
  }

  wakeAll() {
    this.wakeExpired(Infinity);
    this.#epoch = undefined;
  }
}
