// Ends the writes that began before the latest clear or replacing import, but reach the store after it.
//
// Each such call carries the time at which it began. All tabs read the same system clock, but that can be set back. So the times
// form a hybrid logical clock: a clear counts as later than every call that the store has seen, and a page that hears of a clear
// counts its further calls as later still.

/** @import { Request } from '../client/transport.js' */

/**
 * @typedef {object} Clear
 * @property {number} time Other pages' calls are ended if they began before it.
 * @property {string | undefined} peer The page that called it.
 * @property {number} startedAt That page's calls are ended only if they began before this, the time of the call itself.
 */

export class Clears {
  /** @type {Clear | undefined} */
  latest;
  #lastSeen = 0;

  /**
   * Notes that a call has reached the store, and tells whether it has been ended.
   * @param {number | undefined} startedAt Undefined if a clear does not concern the call.
   * @param {string | undefined} peer
   */
  hasEnded(startedAt, peer) {
    if (startedAt === undefined) return false;
    const { latest } = this;
    this.#lastSeen = Math.max(this.#lastSeen, startedAt);
    return latest !== undefined && startedAt < (peer === latest.peer ? latest.startedAt : latest.time);
  }

  /**
   * Gives what `latest` becomes if a request empties the store now.
   * @param {Pick<Request, 'startedAt' | 'peer'>} request
   * @returns {Clear}
   */
  next({ startedAt = 0, peer }) {
    return { time: Math.max(startedAt, this.#lastSeen + 1, (this.latest?.time ?? 0) + 1), peer, startedAt };
  }
}
