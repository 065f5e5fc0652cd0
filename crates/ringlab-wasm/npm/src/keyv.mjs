// The entry `ringlab/keyv`: a storage adapter of Keyv 5, which Keyv 6 accepts too.

import { Scope } from './adapters/scope.mjs';

/** @import { AdapterOptions, Entry } from './client.js' */
/** @import * as api from './keyv.js' */

/** @implements {api.KeyvRinglab} */
export class KeyvRinglab {
  #scope;
  /** @type {string | undefined} Keyv sets this. */
  namespace = undefined;
  // Keyv 5 offers `iterator` only for the dialects on a fixed list, and uses the name for nothing else.
  opts = { dialect: 'redis' };

  /** @param {AdapterOptions} options */
  constructor(options) {
    this.#scope = new Scope(options, 'keyv:');
    this.client = this.#scope.client;
  }

  /** Keyv subscribes to errors here. This adapter has none but the rejections of its methods. */
  on() {
    return this;
  }

  /** @param {string} key */
  async get(key) {
    return (await this.getMany([key]))[0];
  }

  /** @param {string[]} keys */
  async getMany(keys) {
    return (await this.#scope.get(this.#qualify(keys))).map((entry) => entry?.text());
  }

  /** @param {string} key */
  async has(key) {
    return (await this.hasMany([key]))[0];
  }

  /** @param {string[]} keys */
  async hasMany(keys) {
    return (await this.#scope.get(this.#qualify(keys))).map(isLive);
  }

  /** @type {api.KeyvRinglab['set']} */
  async set(key, value, ttl) {
    await this.setMany([{ key, value, ttl }]);
    return true;
  }

  /** @type {api.KeyvRinglab['setMany']} */
  async setMany(entries) {
    const base = this.#base();
    await this.#scope.put(entries.map(({ key, value, ttl }) => ({ key: base + key, value, seconds: ttl && ttl / 1000 })));
    return entries.map(() => true);
  }

  /** @param {string} key */
  async delete(key) {
    return this.deleteMany([key]);
  }

  /** @param {string[]} keys */
  async deleteMany(keys) {
    const existed = await this.hasMany(keys);
    await this.#scope.delete(this.#qualify(keys));
    return existed.every(Boolean);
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
