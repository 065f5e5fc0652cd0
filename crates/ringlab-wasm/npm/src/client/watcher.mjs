// Shares long polls between a client's watches. A browser has only six connections to a server, and
// one for each watch would leave none for other requests.

import { aborted } from './errors.mjs';

/** @import { Sender } from './sender.mjs' */
/** @import { Result, Transport, WatchedKey } from './transport.js' */

/** The estimated size at which a poll takes no more keys. Proxies limit a request to 1 MiB. */
const POLL_BYTES_MAX = 900_000;
/** What a key adds to a request apart from itself. */
const KEY_OVERHEAD_BYTES = 100;
/** How long a poll goes on after a watch has asked to join it. This batches the restarts. */
const RESTART_DELAY_MS = 50;
/** How long the server holds a poll while watches keep joining. */
const BRIEF_WAIT_MS = 100;

/**
 * @typedef {object} Subscription
 * @property {(after: string | undefined, signal: AbortSignal | undefined) => Promise<Result>} next
 *   Gives the key's state once it is not `after`, or a failure.
 * @property {() => void} close
 * @typedef {WatchedKey & { settle: (result: Result) => void }} Waiter
 */

export class Watcher {
  #transport;
  #sender;
  /** @type {Set<SharedPoll>} */
  #polls = new Set();

  /**
   * @param {Transport} transport
   * @param {Sender} sender
   */
  constructor(transport, sender) {
    this.#transport = transport;
    this.#sender = sender;
  }

  /**
   * @param {Uint8Array} key
   * @returns {Subscription}
   */
  subscribe(key) {
    const { watchKeysMax } = this.#transport;
    if (watchKeysMax === 1) return { next: (after, signal) => this.#pollAlone({ key, after }, signal), close() {} };
    // Percent-encoding can triple a key.
    const bytes = 3 * key.length + KEY_OVERHEAD_BYTES;
    const hasRoom = (/** @type {SharedPoll} */ poll) =>
      poll.members < watchKeysMax && poll.bytes + bytes <= POLL_BYTES_MAX;
    const poll = [...this.#polls].find(hasRoom) ?? new SharedPoll(this.#transport, this.#sender);
    this.#polls.add(poll);
    poll.members += 1;
    poll.bytes += bytes;
    return {
      next: (after, signal) => poll.wait({ key, after }, signal),
      close: () => {
        poll.members -= 1;
        poll.bytes -= bytes;
        if (poll.members === 0) this.#polls.delete(poll);
      },
    };
  }

  /**
   * @param {WatchedKey} watched
   * @param {AbortSignal | undefined} signal
   * @returns {Promise<Result>}
   */
  async #pollAlone(watched, signal) {
    for (;;) {
      const outcome = await this.#sender.watch([watched], this.#transport.watchWaitMs, signal);
      if (outcome.error) return outcome;
      if (outcome.changes.length > 0) return outcome.changes[0].result;
    }
  }
}

/**
 * One poll after another, for the members that are waiting for a change. A long one is cancelled when another member
 * starts to wait. The polls are then brief, and never cancelled, until one passes without a newcomer. So however often
 * members join, answers keep arriving.
 */
class SharedPoll {
  members = 0;
  bytes = 0;
  #transport;
  #sender;
  /** @type {Set<Waiter>} */
  #waiters = new Set();
  #isRunning = false;
  /** @type {{ controller: AbortController, isBrief: boolean } | undefined} */
  #request;
  /** Whether a member started to wait during the latest request. */
  #isOutdated = false;

  /**
   * @param {Transport} transport
   * @param {Sender} sender
   */
  constructor(transport, sender) {
    this.#transport = transport;
    this.#sender = sender;
  }

  /**
   * @param {WatchedKey} watched
   * @param {AbortSignal | undefined} signal
   * @returns {Promise<Result>}
   */
  async wait(watched, signal) {
    if (signal?.aborted) return { error: aborted(signal, false) };
    return new Promise((resolve) => {
      const giveUp = () => {
        waiter.settle({ error: aborted(/** @type {AbortSignal} */ (signal), false) });
        if (this.#waiters.size === 0) this.#request?.controller.abort();
      };
      /** @type {Waiter} */
      const waiter = {
        ...watched,
        settle: (result) => {
          this.#waiters.delete(waiter);
          signal?.removeEventListener('abort', giveUp);
          resolve(result);
        },
      };
      signal?.addEventListener('abort', giveUp);
      this.#waiters.add(waiter);
      if (this.#isRunning) this.#restartSoon();
      else this.#run();
    });
  }

  async #run() {
    this.#isRunning = true;
    while (this.#waiters.size > 0) {
      // Lets the watches that have just been answered come back before the next request.
      await this.#transport.sleep(0, undefined);
      await this.#transport.nextTask?.();
      if (this.#waiters.size > 0) await this.#poll([...this.#waiters]);
    }
    this.#isRunning = false;
  }

  /** @param {Waiter[]} waiters */
  async #poll(waiters) {
    const controller = new AbortController();
    // The server answers at once for a key without a state.
    const isBrief = this.#isOutdated || waiters.some(({ after }) => after === undefined);
    [this.#request, this.#isOutdated] = [{ controller, isBrief }, false];
    const outcome = await this.#sender.watch(
      waiters,
      isBrief ? BRIEF_WAIT_MS : this.#transport.watchWaitMs,
      controller.signal,
    );
    this.#request = undefined;
    if (!outcome.error) {
      for (const { index, result } of outcome.changes) waiters[index].settle(result);
    } else if (!controller.signal.aborted) {
      for (const waiter of waiters) waiter.settle(outcome);
    }
    // Cancels the timer of a restart.
    controller.abort();
  }

  #restartSoon() {
    if (!this.#request || this.#isOutdated) return;
    const { controller, isBrief } = this.#request;
    this.#isOutdated = true;
    if (!isBrief) this.#transport.sleep(RESTART_DELAY_MS, controller.signal).then(() => controller.abort());
  }
}
