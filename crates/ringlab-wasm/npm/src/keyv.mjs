// The entry `ringlab/keyv`: a storage adapter of Keyv 5, which Keyv 6 accepts too.

import { Scope } from './adapters/scope.mjs';

/** @import { AdapterOptions, Entry } from './client.js' */
/** @import * as api from './keyv.js' */

/** @implements {api.KeyvRinglab} */
export class KeyvRinglab {
  #scope;
  /** @type {((error: unknown) => void)[]} */
  #errorListeners = [];
  #isKeyv6 = false;
  /** @type {string | undefined} Keyv sets this. */
  namespace = undefined;
  // Keyv 5 offers `iterator` only for the dialects on a fixed list, and uses the name for nothing else.
  opts = { dialect: 'redis' };

  /** @param {AdapterOptions} options */
  constructor(options) {
    this.#scope = new Scope(options, 'keyv:');
    this.client = this.#scope.client;
  }

  /** Keeps Vue from wrapping it in a proxy, as for a client. */
  get [Symbol.toStringTag]() {
    return 'KeyvRinglab';
  }

  /** Only Keyv 6 reads this, when it takes an adapter. The two versions expect different results and events. */
  get capabilities() {
    this.#isKeyv6 = true;
    return undefined;
  }

  /** @type {(event: string, listener: (error: unknown) => void) => this} */
  on(event, listener) {
    if (event === 'error') this.#errorListeners.push(listener);
    return this;
  }

  /** @param {string} key */
  async get(key) {
    return (await this.getMany([key]))[0];
  }

  /** @param {string[]} keys */
  async getMany(keys) {
    return (await this.#read(keys)).map((entry) => entry?.text());
  }

  /** @param {string} key */
  async has(key) {
    return (await this.hasMany([key]))[0];
  }

  /** @param {string[]} keys */
  async hasMany(keys) {
    return (await this.#read(keys)).map(isLive);
  }

  /** @type {api.KeyvRinglab['set']} */
  async set(key, value, ttl) {
    await this.setMany([{ key, value, ttl }]);
    return true;
  }

  /** @type {api.KeyvRinglab['setMany']} */
  async setMany(entries) {
    const base = this.#base();
    await this.#scope.put(
      entries.map(({ key, value, ttl }) => ({ key: base + key, value, seconds: ttl && ttl / 1000 })),
    );
    return entries.map(() => true);
  }

  /** @param {string} key */
  async delete(key) {
    return (await this.#delete([key]))[0];
  }

  /** @param {string[]} keys */
  async deleteMany(keys) {
    const existed = await this.#delete(keys);
    return this.#isKeyv6 ? existed : existed.every(Boolean);
  }

  async clear() {
    await this.#scope.clear(this.#base());
  }

  /** @type {api.KeyvRinglab['iterator']} */
  async *iterator() {
    const base = this.#base();
    for await (const keys of this.#scope.groups(base)) {
      for (const [index, entry] of (await this.#scope.get(keys)).entries()) {
        if (entry) yield [keys[index].slice(base.length), entry.text()];
      }
    }
  }

  /**
   * Keyv 5 turns a failed get into a miss, and leaves the `error` event to its adapter. It reports failed
   * writes itself, as Keyv 6 does every failure.
   * @param {string[]} keys
   */
  async #read(keys) {
    try {
      return await this.#scope.get(this.#qualify(keys));
    } catch (error) {
      if (!this.#isKeyv6) for (const listener of this.#errorListeners) listener(error);
      throw error;
    }
  }

  /**
   * Gives whether each key had a value.
   * @param {string[]} keys
   */
  async #delete(keys) {
    const entries = await this.#scope.get(this.#qualify(keys));
    await this.#scope.delete(this.#qualify(keys));
    return entries.map(isLive);
  }

  /** The namespace is escaped, so that clearing `a` leaves `a:b` alone. */
  #base() {
    return `${encodeURIComponent(this.namespace ?? '')}:`;
  }

  /** @param {string[]} keys */
  #qualify(keys) {
    const base = this.#base();
    return keys.map((key) => base + key);
  }
}

export default KeyvRinglab;

/**
 * The server keeps a value until the next whole second. Keyv's default format has the exact deadline.
 * @param {Entry | undefined} entry
 */
function isLive(entry) {
  if (entry?.expiresAt === undefined) return entry !== undefined;
  try {
    const { expires } = entry.json();
    return typeof expires !== 'number' || expires >= Date.now();
  } catch {
    return true;
  }
}
