// Offers the npm package's client to the crate's `connection.rs`. Options are parameters, because building an object from Rust
// is slow.

import {
  checkOptions,
  deleteOperation,
  getOperation,
  incrementOperation,
  putOperation,
  touchOperation,
} from '../../ringlab-wasm/npm/src/client/arguments.mjs';
import { toSiblings } from '../../ringlab-wasm/npm/src/client/entries.mjs';
import { requestError } from '../../ringlab-wasm/npm/src/client/errors.mjs';
import { EXECUTE, EXECUTE_ALL, VERBATIM } from '../../ringlab-wasm/npm/src/client/internal.mjs';
import { Follower } from './follower.mjs';

/** @import { Entry, UpdateOptions } from '../../ringlab-wasm/npm/src/client.js' */
/** @import { Client } from '../../ringlab-wasm/npm/src/client/client.mjs' */
/** @import { Operation } from '../../ringlab-wasm/npm/src/client/transport.js' */

/** @typedef {number | undefined} Count */
/** @typedef {string | undefined} Text */
/** @typedef {ReturnType<typeof createRange>} Range */

const RAW = { [VERBATIM]: true };
const OPERATIONS = { get: 0, put: 1, delete: 2, increment: 3, touch: 4 };

/**
 * Validates an operation, and copies its bytes out of the module's memory.
 * @param {number} kind One of `OPERATIONS`.
 * @param {Uint8Array} key
 * @param {Uint8Array | undefined} value
 * @param {Text} contentType
 * @param {Count} ttl
 * @param {Count} expiresAt
 * @param {Text} context
 * @param {Text} ifMatch
 * @param {boolean} ifAbsent
 * @param {Count} by
 * @param {boolean} isConfirmed
 * @returns {Operation}
 */
// prettier-ignore
export function createOperation(kind, key, value, contentType, ttl, expiresAt, context, ifMatch, ifAbsent, by, isConfirmed) {
  if (kind === OPERATIONS.get) return Object.assign(getOperation(key), { isConfirmed });
  if (kind === OPERATIONS.increment) return incrementOperation(key, checked('increment', { by, ttl }));
  if (kind === OPERATIONS.touch) return touchOperation(key, checked('touch', { ttl }));
  const options = { contentType, ttl, context, ifMatch, ifAbsent };
  if (kind === OPERATIONS.delete) return deleteOperation(key, checked('delete', { ...options, expiresAt }));
  return Object.assign(putOperation(key, value, checked('put', options)), { expiresAt });
}

/**
 * @template T
 * @param {Parameters<typeof checkOptions>[0]} method
 * @param {T} options
 */
function checked(method, options) {
  checkOptions(method, options);
  return options;
}

/**
 * @param {Uint8Array} prefix
 * @param {Uint8Array | undefined} start
 * @param {Uint8Array | undefined} end
 * @param {boolean} reverse
 * @param {Count} limit
 * @param {Count} r
 */
export function createRange(prefix, start, end, reverse, limit, r) {
  const options = { start: start?.slice(), end: end?.slice(), reverse, limit, r, ...RAW };
  return { prefix: prefix.slice(), options };
}

export class Connection {
  /** @type {Client} Set once `opened` has resolved. */
  #client = /** @type {any} */ (undefined);
  /** Lets a follower see whether a write has begun since it got a state. */
  #writes = { begun: 0 };

  /** @param {Client | Promise<Client>} client */
  constructor(client) {
    if (!(client instanceof Promise)) this.#client = client;
    this.opened = Promise.resolve(client).then((connected) => void (this.#client = connected));
  }

  /** @type {(operation: Operation, r: Count, w: Count) => Promise<unknown>} */
  execute(operation, r, w) {
    if (operation.op !== 'get') this.#writes.begun += 1;
    return this.#client[EXECUTE](operation, { r, w });
  }

  /** @type {(operations: Operation[], r: Count, w: Count) => Promise<unknown[]>} */
  async executeAll(operations, r, w) {
    this.#writes.begun += 1;
    const results = await this.#client[EXECUTE_ALL](operations, { r, w });
    return results.map((result, index) => {
      const { op, key } = operations[index];
      if (result.error) return { error: requestError(op, key, result.error) };
      return op === 'get' ? toSiblings(result) : result;
    });
  }

  /**
   * Resolves to false if a clear has ended the update.
   * @param {Uint8Array} key
   * @param {(old: Entry | undefined) => [Uint8Array, Text] | null | undefined} change Gives a value with its content type.
   * @param {Count | null} ttl
   * @param {Count} attempts
   * @param {Count} r
   * @param {Count} w
   */
  async update(key, change, ttl, attempts, r, w) {
    this.#writes.begun += 1;
    /** @type {UpdateOptions} */
    const options = { ttl, attempts, r, w };
    /** @type {boolean | undefined} Whether the key has a value afterwards. Undefined until `change` has run. */
    let exists;
    /** @param {Entry | undefined} old */
    const convert = (old) => {
      // Only a live list passes siblings. The update itself fails on them.
      if (old && !old.bytes) return undefined;
      const changed = change(old);
      exists = changed === undefined ? old !== undefined : changed !== null;
      options.contentType = changed?.[1];
      return changed && changed[0];
    };
    const entry = await this.#client.update(key, convert, options);
    return exists === (entry !== undefined);
  }

  /** @type {(range: Range, cursor: Text) => Promise<unknown>} */
  page({ prefix, options }, cursor) {
    return this.#client.page(prefix, { ...options, cursor, values: true });
  }

  /** @param {Uint8Array} prefix */
  async keys(prefix) {
    const keys = [];
    for await (const key of this.#client.list(prefix)) keys.push(key);
    return keys;
  }

  /** @param {Uint8Array} key */
  watch(key) {
    const copy = key.slice();
    return new Follower(this.#writes, (onError) => this.#client.watch(copy, { ...RAW, onError }));
  }

  /** @param {Range} range */
  watchEntries({ prefix, options }) {
    return new Follower(this.#writes, (onError) => this.#client.watchEntries(prefix, { ...options, onError }));
  }

  clear() {
    this.#writes.begun += 1;
    return this.#client.clear();
  }

  /** @param {Uint8Array} prefix */
  export(prefix) {
    return this.#client.export({ prefix });
  }

  /**
   * @param {Uint8Array} backup
   * @param {boolean} missingOnly
   * @param {boolean} replace
   * @param {((fraction: number) => void) | undefined} onProgress
   */
  import(backup, missingOnly, replace, onProgress) {
    this.#writes.begun += 1;
    return this.#client.import(backup, { missingOnly, replace, onProgress });
  }

  /** Also ends a connection that is still being made. */
  async close() {
    if (!this.#client) await this.opened.catch(() => {});
    await this.#client?.close();
  }
}
