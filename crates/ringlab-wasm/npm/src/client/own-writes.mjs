// Tracks a client's writes for its watches, which must not give a value that is older than one of them. What a read found for a
// key is safe if no write to that key was in progress at any time since the read began.

import { contains } from './listing.mjs';
import { TIMEOUT_MS } from './sender.mjs';
import { keyName } from './text.mjs';

/** @import { Range } from './listing.mjs' */
/** @import { Operation, Result, Transport } from './transport.js' */
/** @import { Updater } from './updater.mjs' */

/**
 * @typedef {object} Write
 * @property {Operation[] | undefined} operations Undefined if it may change any key. An update has only its read.
 * @property {Updater | undefined} updater Set for an update.
 * @property {Result[] | undefined} results One for each operation, once they are known.
 * @property {number} number Rises with each write.
 * @property {number} beganAt Set only if it can be cancelled without notice.
 * @property {Guard[]} guards Those that wait for it.
 */

/** How often a watch looks for the end of a write, where one call may not wait for another. */
const POLL_INTERVAL_MS = 10;

let writesBegun = 0;

export class OwnWrites {
  #transport;
  /** @type {Set<Write>} */
  #writes = new Set();
  /** @type {Map<string, Set<Guard>>} */
  #byKey = new Map();
  /** @type {Map<Guard, Range>} */
  #ranges = new Map();

  /** @param {Transport} [transport] */
  constructor(transport) {
    this.#transport = transport;
  }

  get #isWatched() {
    return this.#byKey.size + this.#ranges.size > 0;
  }

  /**
   * Notes a write that has ended at once.
   * @param {Operation} [operation] By default, it may have changed any key. Its value may be borrowed.
   * @param {Result} [result]
   */
  note(operation, result) {
    if (!this.#isWatched) return;
    const write = this.begin(operation && [operation]);
    if (operation?.value && write.guards.length > 0) operation.value = new Uint8Array(operation.value);
    this.end(write, result && [result]);
  }

  /**
   * Notes that a write is in progress, until it is passed to `end`.
   * @param {Write['operations']} operations
   * @param {Updater} [updater]
   */
  begin(operations, updater) {
    const beganAt = this.#transport?.isolatesCalls ? this.#transport.now() : 0;
    /** @type {Write} */
    const write = { operations, updater, results: undefined, number: (writesBegun += 1), beganAt, guards: [] };
    this.resume(write);
    return write;
  }

  /** @param {Write} write It may have ended, and then keeps its place among the others. */
  resume(write) {
    this.#writes.add(write);
    if (this.#isWatched) for (const guard of this.#guardsOf(write)) guard.add(write);
  }

  /**
   * @param {Write} write It may have ended already.
   * @param {Result[]} [results]
   */
  end(write, results) {
    write.results = results;
    if (this.#writes.delete(write) && write.guards.length > 0)
      for (const guard of write.guards.splice(0)) guard.remove(write);
  }

  /**
   * Tells a guard of the writes to a key or a range. Gives a function that ends this.
   * @param {Uint8Array | Range} watched
   * @param {Guard} guard
   */
  attach(watched, guard) {
    let detach = () => void this.#ranges.delete(guard);
    if ('prefix' in watched) this.#ranges.set(guard, watched);
    else {
      const name = keyName(watched);
      const guards = this.#byKey.get(name) ?? new Set();
      this.#byKey.set(name, guards.add(guard));
      detach = () => void (guards.delete(guard) && guards.size === 0 && this.#byKey.delete(name));
    }
    /** @param {Uint8Array} key */
    const covers = (key) => ('prefix' in watched ? contains(watched, key) : isEqual(watched, key));
    for (const write of this.#writes) if (keysOf(write)?.some(covers) ?? true) guard.add(write);
    return detach;
  }

  /** @param {Write} write */
  #guardsOf(write) {
    const keys = keysOf(write);
    const keyed = keys?.map((key) => this.#byKey.get(keyName(key)) ?? []) ?? [...this.#byKey.values()];
    const guards = new Set(keyed.flatMap((set) => [...set]));
    for (const [guard, range] of this.#ranges) if (keys?.some((key) => contains(range, key)) ?? true) guards.add(guard);
    return guards;
  }
}

/**
 * Gives the keys that a write may change, or undefined if that is any.
 * @param {Write} write
 */
export const keysOf = ({ operations, updater }) =>
  operations?.filter(({ op }) => updater || op !== 'get').map(({ key }) => key);

/** @type {(one: Uint8Array, other: Uint8Array) => boolean} */
export const isEqual = (one, other) => one.length === other.length && one.every((byte, index) => byte === other[index]);

/** The writes that concern one watch. */
export class Guard {
  #transport;
  /** @type {Map<Write, Write[]>} With each, the later writes to its keys that have ended first. */
  #inProgress = new Map();
  #onEnd = () => {};
  #isReading = false;
  /** @type {Set<Write>} Those that have been in progress since the read began, in the order in which they began. */
  writes = new Set();

  /** @param {Transport} transport */
  constructor(transport) {
    this.#transport = transport;
  }

  get isIdle() {
    return this.#inProgress.size === 0;
  }

  get isStale() {
    return this.writes.size > 0;
  }

  beginRead() {
    this.#isReading = true;
    if (!this.isIdle)
      this.writes = new Set([...this.#inProgress].flat(2).sort((one, other) => one.number - other.number));
  }

  endRead() {
    this.#isReading = false;
    this.writes.clear();
  }

  /** @param {Write} write */
  add(write) {
    this.#inProgress.set(write, []);
    write.guards.push(this);
    if (!this.#isReading) return;
    const later = write.number < writesBegun ? [...this.writes].filter(({ number }) => number > write.number) : [];
    for (const next of [write, ...later]) {
      this.writes.delete(next);
      this.writes.add(next);
    }
  }

  /** @param {Write} write */
  remove(write) {
    /** @type {Set<string> | undefined} */
    let names;
    for (const [earlier, overtakers] of this.#inProgress) {
      if (earlier.number >= write.number) break;
      const written = (names ??= new Set(keysOf(write)?.map(keyName)));
      if (keysOf(earlier)?.some((key) => written.has(keyName(key)))) overtakers.push(write);
    }
    this.#inProgress.delete(write);
    this.#onEnd();
  }

  /**
   * Waits until one of the writes in progress may have ended, or `signal` aborts.
   * @param {AbortSignal} signal
   */
  async wait(signal) {
    const transport = this.#transport;
    if (transport.isolatesCalls) {
      await transport.sleep(POLL_INTERVAL_MS, signal);
      // One that the runtime has cancelled never ends.
      for (const write of this.#inProgress.keys()) if (transport.now() - write.beganAt > TIMEOUT_MS) this.remove(write);
      return;
    }
    await new Promise((resolve) => signal.addEventListener('abort', (this.#onEnd = () => resolve(undefined))));
    signal.removeEventListener('abort', this.#onEnd);
  }
}
