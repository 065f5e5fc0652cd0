// Queues for the Web Lock that elects a store's owner, and runs an `Owner` while it has it.

import { announceBusy, queryLocks, requestLock } from '../saved/lock.mjs';
import { electionName } from './names.mjs';
import { Owner } from './owner.mjs';

/** @import { OpenOptions } from '../../store.js' */
/** @import { Unlock } from '../saved/lock.mjs' */
/** @import { ToPeer } from './protocol.js' */

/**
 * @typedef {object} Listener
 * @property {() => OpenOptions} options Gives those with which to load the store.
 * @property {(message: ToPeer) => void} announce Takes the messages that are for all peers.
 * @property {(error?: unknown) => void} onEnd It has lost the store or, with an error, could not load it. It must be closed.
 */

export class Candidate {
  #name;
  #closed = new AbortController();
  /** @type {Unlock | undefined} */
  #unlock;
  /** @type {Owner | undefined} */
  owner;

  /**
   * @param {string} name
   * @param {boolean} steals Whether to take the lock from its holder.
   * @param {Listener} listener Hears nothing after `close`.
   */
  constructor(name, steals, listener) {
    this.#name = name;
    /** @type {Listener['onEnd']} */
    const onEnd = (error) => this.#closed.signal.aborted || listener.onEnd(error);
    this.#run(steals, { ...listener, onEnd }).catch(onEnd);
  }

  /** Tells whether another page or worker may be waiting for the lock. */
  async mayHaveRivals() {
    return (await queryLocks())?.pending?.some(({ name }) => name === electionName(this.#name)) ?? true;
  }

  /** Lets the next owner start, because this page is about to stop running. The fence keeps that safe. */
  yield() {
    this.#unlock?.();
  }

  close() {
    this.#closed.abort();
    const closed = Promise.resolve(this.owner?.close()).finally(() => void this.#unlock?.());
    announceBusy(this.#name, closed);
    return closed;
  }

  /**
   * @param {boolean} steal
   * @param {Listener} listener
   */
  async #run(steal, { options, announce, onEnd }) {
    const { signal } = this.#closed;
    this.#unlock = await requestLock(electionName(this.#name), steal ? { steal } : { signal }, () => onEnd());
    if (signal.aborted) return this.yield();
    this.owner = new Owner(
      this.#name,
      (message) => signal.aborted || announce(message),
      () => onEnd(),
    );
    announce(this.owner.announcement);
    await this.owner.load(options(), steal);
    if (!signal.aborted) announce(this.owner.announcement);
  }
}
