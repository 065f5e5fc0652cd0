// Tracks a page's writes for its watches, which must not give a state that is older than one of them. A state is safe if no
// write to the watched keys was in progress at any time since its read began.

import { contains } from './listing.mjs';
import { TIMEOUT_MS } from './sender.mjs';
import { keyName } from './text.mjs';

/** @import { Range } from './listing.mjs' */
/** @import { Transport } from './transport.js' */

/**
 * @typedef {object} Write
 * @property {Uint8Array[] | undefined} keys Undefined if it may change any key.
 * @property {number} beganAt Set only if it can be cancelled without notice.
 * @property {Guard[]} guards Those that wait for it.
 */

/** How often a watch looks for the end of a write, where one call may not wait for another. */
const POLL_INTERVAL_MS = 10;

export class OwnWrites {
  #clock;
  /** @type {Set<Write>} */
  #writes = new Set();
  /** @type {Map<string, Set<Guard>>} */
  #byKey = new Map();
  /** @type {Map<Guard, Range>} */
  #ranges = new Map();

  /** @param {Transport} [transport] */
  constructor(transport) {
    this.#clock = transport?.isolatesCalls ? transport : undefined;
  }

  get isWatched() {
    return this.#byKey.size + this.#ranges.size > 0;
  }

  /**
   * Notes a write that has ended at once.
   * @param {Uint8Array} [key] By default, any.
   */
  note(key) {
    if (this.isWatched) for (const guard of this.#guardsOf(key && [key])) guard.isStale = true;
  }

  /**
   * Runs a call that writes.
   * @template T
   * @param {Write['keys']} keys
   * @param {() => Promise<T>} call
   */
  async run(keys, call) {
    const write = this.begin(keys);
    try {
      return await call();
    } finally {
      this.end(write);
    }
  }

  /**
   * Notes that a write is in progress, until it is passed to `end`.
   * @param {Write['keys']} keys
   */
  begin(keys) {
    /** @type {Write} */
    const write = { keys, beganAt: this.#clock?.now() ?? 0, guards: [] };
    this.#writes.add(write);
    if (this.isWatched) for (const guard of this.#guardsOf(keys)) guard.add(write);
    return write;
  }

  /** @param {Write} write It may have ended already. */
  end(write) {
    if (this.#writes.delete(write)) for (const guard of write.guards) guard.remove(write);
  }

  /**
   * Starts to follow the writes to a key or a range, until `unguard` is called.
   * @param {Uint8Array | Range} watched
   */
  guard(watched) {
    const guard = new Guard(this.#clock);
    let unguard = () => void this.#ranges.delete(guard);
    if ('prefix' in watched) this.#ranges.set(guard, watched);
    else {
      const name = keyName(watched);
      const guards = this.#byKey.get(name) ?? new Set();
      this.#byKey.set(name, guards.add(guard));
      unguard = () => void (guards.delete(guard) && guards.size === 0 && this.#byKey.delete(name));
    }
    /** @param {Uint8Array} key */
    const covers = (key) => ('prefix' in watched ? contains(watched, key) : isEqual(watched, key));
    for (const write of this.#writes) if (write.keys?.some(covers) ?? true) guard.add(write);
    return { guard, unguard };
  }

  /** @param {Write['keys']} keys */
  #guardsOf(keys) {
    const keyed = keys?.map((key) => this.#byKey.get(keyName(key)) ?? []) ?? [...this.#byKey.values()];
    const guards = new Set(keyed.flatMap((set) => [...set]));
    for (const [guard, range] of this.#ranges) if (keys?.some((key) => contains(range, key)) ?? true) guards.add(guard);
    return guards;
  }
}

/** @type {(one: Uint8Array, other: Uint8Array) => boolean} */
const isEqual = (one, other) => one.length === other.length && one.every((byte, index) => byte === other[index]);

/** The writes that concern one watch. */
class Guard {
  #clock;
  /** @type {Set<Write>} */
  #writes = new Set();
  #onIdle = () => {};
  /** Whether one has been in progress since the latest read began. */
  isStale = false;

  /** @param {Transport | undefined} clock */
  constructor(clock) {
    this.#clock = clock;
  }

  get isIdle() {
    return this.#writes.size === 0;
  }

  /** @param {Write} write */
  add(write) {
    this.#writes.add(write);
    write.guards.push(this);
    this.isStale = true;
  }

  /** @param {Write} write */
  remove(write) {
    this.#writes.delete(write);
    if (this.isIdle) this.#onIdle();
  }

  /**
   * Waits until the writes in progress may have ended, or `signal` aborts.
   * @param {AbortSignal} signal
   */
  async wait(signal) {
    if (this.#clock) {
      await this.#clock.sleep(POLL_INTERVAL_MS, signal);
      // One that the runtime has cancelled never ends.
      for (const write of this.#writes) if (this.#clock.now() - write.beganAt > TIMEOUT_MS) this.remove(write);
      return;
    }
    await new Promise((resolve) => signal.addEventListener('abort', (this.#onIdle = () => resolve(undefined))));
    signal.removeEventListener('abort', this.#onIdle);
  }
}
