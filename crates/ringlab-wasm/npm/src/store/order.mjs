// Keeps the calls to a store in order, although some take several requests. Such a call *holds* what it works on: an update
// its key, and a large batch or an import the whole store. A call that needs what is held waits, and so does every call after it.

import { aborted, requestError } from '../client/errors.mjs';
import { keyName } from '../client/text.mjs';
import { isPromise } from '../client/turns.mjs';
import { followPage, isLeaving } from './saved/page.mjs';
import { firstOf } from './waiting.mjs';

/** @import { Failed, Failure, Limits, Order, Scope } from '../client/transport.js' */
/** @import { Trigger } from './waiting.mjs' */

/**
 * @typedef {object} Call
 * @property {Scope} scope
 * @property {object} [client] Set for an update.
 * @property {() => void} [start] Set while it waits.
 *
 * @typedef {object} Updates The running updates of one key.
 * @property {number} count
 * @property {number} suspended How many are awaiting the application, which may itself be awaiting a later call.
 * @property {object} [client] The one that began the latest of them.
 * @property {boolean} [areOvertaken] Whether a later call could not wait for them, so that they must not write any more.
 */

/** @type {Failure} */
const TIMED_OUT = {
  code: 'timeout',
  message: "the timeout passed while the call waited behind this page's earlier calls; raise `timeout`",
  mayBeStored: false,
};
/** @type {Failure} */
const OVERTAKEN = {
  code: 'unavailable',
  message: 'the page was suspended, and has sent a later write without waiting for the update; read the key again',
  mayBeStored: false,
};

/** @implements {Order} */
export class CallOrder {
  #options;
  /** @type {Set<Call>} */
  #waiting = new Set();
  /** @type {Map<string, Updates>} */
  #updates = new Map();
  #isStoreHeld = false;
  /** @type {(() => unknown) | undefined} */
  #unfollowPage;
  #time = 0;
  isIdle = true;

  /**
   * @param {object} [options]
   * @param {boolean} [options.isSaved] Whether the data outlives the page, whose last writes then must not be held back.
   * @param {(ms: number) => Trigger} [options.timer] Ends a wait. It is needed only if the earlier calls can stall.
   */
  constructor(options = {}) {
    this.#options = options;
  }

  now() {
    return (this.#time = Math.max(this.#time + 1, 1000 * Date.now()));
  }

  /**
   * Makes later calls count as begun after `time`, even if this page's clock is behind.
   * @param {number} time
   */
  catchUp(time) {
    this.#time = Math.max(this.#time, time);
  }

  /** @type {Order['run']} */
  run(scope, limits, start) {
    return this.isIdle ? start() : this.#enter({ scope }, limits, start);
  }

  /** @type {Order['runAlone']} */
  runAlone(scope, limits, start) {
    return this.run(scope, limits, async () => {
      [this.#isStoreHeld, this.isIdle] = [true, false];
      try {
        return await start();
      } finally {
        this.#isStoreHeld = false;
        this.#advance();
      }
    });
  }

  /** @type {Order['runUpdate']} */
  runUpdate(read, name, client, limits, start) {
    return this.#enter({ scope: [read], client }, limits, async () => {
      const updates = this.#updates.get(name) ?? { count: 0, suspended: 0, client };
      this.#updates.set(name, updates);
      updates.count += 1;
      updates.client = client;
      this.isIdle = false;
      try {
        return await start((result) => {
          if (updates.areOvertaken) throw requestError('update', read.key, OVERTAKEN);
          if (!isPromise(result)) return result;
          updates.suspended += 1;
          this.#advance();
          return Promise.resolve(result).finally(() => (updates.suspended -= 1));
        });
      } finally {
        updates.count -= 1;
        if (updates.count === 0 && !updates.areOvertaken) this.#updates.delete(name);
        this.#advance();
      }
    });
  }

  /**
   * @template T
   * @param {Call} call
   * @param {Limits} limits
   * @param {() => Promise<T>} start
   * @returns {Promise<T | Failed>}
   */
  #enter(call, { timeout, signal }, start) {
    if (this.#waiting.size === 0 && !this.#isBlocked(call)) return start();
    if (signal?.aborted) return Promise.resolve({ error: aborted(signal, false) });
    const { isSaved, timer } = this.#options;
    return new Promise((resolve) => {
      /** @type {Trigger} */
      const started = (fire) => {
        call.start = () => {
          fire();
          resolve(start());
        };
        return () => {};
      };
      firstOf(timer ? [started, timer(timeout)] : [started], signal).then(() => {
        if (!this.#waiting.delete(call)) return;
        resolve({ error: signal?.aborted ? aborted(signal, false) : TIMED_OUT });
        this.#advance();
      });
      this.#waiting.add(call);
      if (isSaved) this.#unfollowPage ??= followPage({ onLeave: () => this.#advance() });
      if (isLeaving()) this.#advance();
    });
  }

  /** Starts the waiting calls, up to the first that is still blocked. */
  #advance() {
    for (const call of this.#waiting) {
      if (this.#isBlocked(call) && !this.#overtakeUpdates(call)) break;
      this.#waiting.delete(call);
      call.start?.();
    }
    this.isIdle = !this.#isStoreHeld && this.#waiting.size + this.#updates.size === 0;
    if (this.#waiting.size > 0) return;
    this.#unfollowPage?.();
    this.#unfollowPage = undefined;
  }

  /** @param {Call} call */
  #isBlocked(call) {
    if (call.scope === 'nothing') return false;
    return this.#isStoreHeld || (this.#updates.size > 0 && !this.#heldKeys(call).next().done);
  }

  /**
   * Gives the keys whose updates a call has to wait for.
   * @param {Call} call
   */
  *#heldKeys({ scope, client }) {
    for (const name of Array.isArray(scope) ? scope.map(({ key }) => keyName(key)) : this.#updates.keys()) {
      const updates = this.#updates.get(name);
      // A client runs its own updates of a key in turn, so those need not hold up other calls here.
      if (updates?.suspended === 0 && updates.client !== client) yield /** @type {const} */ ([name, updates]);
    }
  }

  /**
   * Unblocks a call if the page is leaving, and would otherwise lose a write that is waiting. Tells whether it has.
   * @param {Call} call
   */
  #overtakeUpdates(call) {
    if (!this.#options.isSaved || !isLeaving() || this.#isStoreHeld || ![...this.#waiting].some(isWrite)) return false;
    for (const [name, updates] of this.#heldKeys(call)) {
      updates.areOvertaken = true;
      this.#updates.delete(name);
    }
    return true;
  }
}

/**
 * Only a clear has the scope `nothing`.
 * @param {Call} call
 */
const isWrite = ({ scope }) => (Array.isArray(scope) ? scope.some(({ op }) => op !== 'get') : scope === 'nothing');
