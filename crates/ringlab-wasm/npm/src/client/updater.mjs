// Calls the function of an `update`. A live list may need the result while the update is still waiting for its turn. The function
// then runs early, on the value that the client expects, and runs again only if the update reads another.

import { isEqual } from './own-writes.mjs';

/** @import { Change, Entry } from '../client.js' */

/** @typedef {{ old: Entry | undefined, result: ReturnType<Change> }} Call */

export class Updater {
  #change;
  /** @type {Call | undefined} */
  #latest;
  /** Whether the latest call was early, and depended only on the value. */
  #isReusable = false;

  /** @param {Change} change */
  constructor(change) {
    this.#change = change;
  }

  /**
   * Gives the function's result for what the update has read.
   * @param {Entry | undefined} old
   */
  run(old) {
    const early = this.#isReusable ? this.#latest : undefined;
    this.#isReusable = false;
    if (early && hasSameValue(early.old, old)) return early.result;
    const change = this.#change;
    return (this.#latest = { old, result: change(old) }).result;
  }

  /**
   * Gives the function's latest result, or else runs it on `expected`.
   * @param {Entry | undefined} expected
   */
  preview(expected) {
    if (this.#latest) return this.#latest.result;
    const change = this.#change;
    /** @type {ProxyHandler<Entry>} The version of an expected value is not the one that the update will read. */
    const noteVersion = {
      get: (entry, name) => {
        if (name === 'etag' || name === 'context') this.#isReusable = false;
        return Reflect.get(entry, name);
      },
    };
    this.#isReusable = true;
    const call = (this.#latest = /** @type {Call} */ ({ old: expected, result: undefined }));
    try {
      call.result = change(expected && new Proxy(expected, noteVersion));
    } catch (error) {
      call.result = Promise.reject(error);
    }
    return call.result;
  }
}

/** @type {(one: Entry | undefined, other: Entry | undefined) => boolean} */
const hasSameValue = (one, other) =>
  one && other
    ? one.contentType === other.contentType && one.expiresAt === other.expiresAt && isEqual(one.bytes, other.bytes)
    : one === other;
