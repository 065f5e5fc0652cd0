// The client's methods. This code uses only promises and its transport, and no clock, timer or random
// number of its own, so that a simulation can replay it exactly.

import { batchOperation, checkOptions, deleteOperation, getOperation, keyBytes, putOperation, toBytes } from './arguments.mjs';
import { NOW } from './clock.mjs';
import { ClientError, invalidArgument, quoteKey, requestError } from './errors.mjs';
import { Sender } from './sender.mjs';
import { Entry, Value, decodeKey } from './value.mjs';

/** @import * as api from '../client.js' */
/** @import { Operation, Result, Success, Transport } from './transport.js' */

const PAGE_KEYS = 1000;
const BATCH_OPERATIONS_MAX = 1000;
/** The encoded size at which a batch is split. */
const BATCH_BYTES_MAX = 4 << 20;
const UPDATE_ATTEMPTS = 100;
const UPDATE_BACKOFF_MS = 10;

/** @implements {api.Client} */
export class Client {
  #transport;
  #sender;
  #merge;

  /**
   * @param {Transport} transport
   * @param {api.ClientOptions} [options]
   */
  constructor(transport, options = {}) {
    checkOptions('client', options);
    this.#transport = transport;
    this.#sender = new Sender(transport, { ...options });
    this.#merge = options.merge;
  }

  /** @type {api.Client['get']} */
  async get(key, options = {}) {
    checkOptions('get', options);
    const operation = getOperation(key);
    return this.#toEntry(operation.key, await this.#send('get', operation, options), options);
  }

  /** @type {api.Client['siblings']} */
  async siblings(key, options = {}) {
    checkOptions('siblings', options);
    return toSiblings(await this.#send('get', getOperation(key), options));
  }

  /** @type {api.Client['put']} */
  async put(key, value, options = {}) {
    checkOptions('put', options);
    const { context, etag } = await this.#send('put', putOperation(key, value, options), options);
    return { context, etag };
  }

  /** @type {api.Client['delete']} */
  async delete(key, options = {}) {
    checkOptions('delete', options);
    await this.#send('delete', deleteOperation(key, options), options);
  }

  /** @type {api.Client['update']} */
  async update(key, change, options = {}) {
    checkOptions('update', options);
    if (typeof change !== 'function') throw invalidArgument('the second argument of update', 'a function', change);
    const read = getOperation(key);
    const { attempts = UPDATE_ATTEMPTS, signal } = options;
    for (let round = 0; round < attempts; round += 1) {
      if (round > 0) await this.#sender.backOff({ round: round - 1, firstMs: UPDATE_BACKOFF_MS, signal });
      const found = await this.#send('update', read, options);
      const old = await this.#toEntry(read.key, found, options);
      const data = await change(old);
      if (data === undefined || (data === null && !old)) return old;
      const put = data === null ? undefined : replacement(read.key, data, old, options);
      const result = await this.#replace(put ?? deleteOperation(read.key, {}), found, options);
      if (!result.error) return put && new Entry(put, result);
      if (result.error.code !== 'precondition_failed') throw requestError('update', read.key, result.error);
    }
    const message = `another writer changed the key first in each of ${attempts} attempts; raise \`attempts\`, or spread the writes over more keys`;
    throw requestError('update', read.key, { code: 'contention', message, mayBeStored: false });
  }

  /**
   * @param {api.Key} [prefix]
   * @param {api.ListOptions} [options]
   * @returns {AsyncGenerator<api.Key, void, undefined>}
   */
  async *list(prefix = '', options = {}) {
    checkOptions('list', options);
    const query = { prefix: keyBytes('prefix', prefix), limit: options.pageSize ?? PAGE_KEYS };
    /** @type {string | undefined} */
    let cursor;
    do {
      const page = await this.#sender.list({ ...query, cursor }, options);
      if (page.error) throw requestError('list', query.prefix, page.error);
      for (const key of page.keys) yield decodeKey(key);
      cursor = page.cursor;
    } while (cursor !== undefined);
  }

  /** @type {api.Client['batch']} */
  async batch(operations, options = {}) {
    checkOptions('batch', options);
    if (typeof operations !== 'object' || !operations?.[Symbol.iterator]) {
      throw invalidArgument('the operations of a batch', 'an array or another iterable', operations);
    }
    /** @type {api.BatchResult[]} */
    const outcomes = [];
    for (const part of split(Array.from(operations, batchOperation))) {
      const results = await this.#sender.execute(part, options);
      for (const [index, operation] of part.entries()) outcomes.push(await this.#toOutcome(operation, results[index], options));
    }
    return outcomes;
  }

  [NOW]() {
    return this.#transport.now();
  }

  /**
   * @param {string} action The method to name in an error.
   * @param {Operation} operation
   * @param {api.CallOptions} options
   */
  async #send(action, operation, options) {
    const [result] = await this.#sender.execute([operation], options);
    if (!result.error) return result;
    throw requestError(action, operation.key, { ...result.error, mayBeStored: operation.op !== 'get' && result.error.mayBeStored });
  }

  /**
   * Writes over the state that a read found: conditionally if the server can, and otherwise with its context.
   * @param {Operation} write
   * @param {Success} found
   * @param {api.GetOptions} options
   * @returns {Promise<Result>}
   */
  async #replace(write, { siblings, context, etag }, options) {
    const exists = Boolean(siblings?.length);
    if (exists && etag === undefined) {
      const message = 'the response had no ETag; upgrade the server, or let your proxy pass that header';
      return { error: { code: 'bad_response', message, mayBeStored: false } };
    }
    const [result] = await this.#sender.execute([exists ? { ...write, ifMatch: etag } : { ...write, ifAbsent: true }], options);
    if (result.error?.code !== 'unsupported') return result;
    if (options.merge ?? this.#merge) return (await this.#sender.execute([{ ...write, context }], options))[0];
    const message = `${result.error.message}. Without conditional writes, update needs the option \`merge\`, a function that combines concurrent values`;
    return { error: { ...result.error, message } };
  }

  /**
   * Gives the one value that a read found, merging siblings if there are any.
   * @param {Uint8Array} key
   * @param {Success} found
   * @param {api.GetOptions} options
   */
  async #toEntry(key, found, { merge = this.#merge }) {
    const { siblings = [] } = found;
    if (siblings.length < 2) return siblings.length === 0 ? undefined : new Entry(siblings[0], found);
    if (!merge) throw siblingsError(key, found);
    const merged = await merge(toSiblings(found).values, decodeKey(key));
    if (merged instanceof Value) return new Entry({ ...merged, value: merged.bytes }, found);
    // The result may contain data of every sibling, so it lasts as long as any of them.
    const deadline = Math.max(...siblings.map(({ expiresAt }) => expiresAt ?? Infinity));
    const expiresAt = deadline === Infinity ? undefined : deadline;
    return new Entry({ value: toBytes('the result of merge', merged), contentType: siblings[0].contentType, expiresAt }, found);
  }

  /**
   * @param {Operation} operation
   * @param {Result} result
   * @param {api.GetOptions} options
   * @returns {Promise<api.BatchResult>}
   */
  async #toOutcome({ op, key }, result, options) {
    if (result.error) return { ok: false, error: requestError(op, key, result.error) };
    try {
      return { ok: true, entry: await this.#toEntry(key, result, options), context: result.context, etag: result.etag };
    } catch (cause) {
      // Rejecting the call would hide the outcomes of its writes.
      if (cause instanceof ClientError) return { ok: false, error: cause };
      const message = `merge threw for the key ${quoteKey(key)}: ${cause}`;
      return { ok: false, error: new ClientError('siblings', message, { siblings: toSiblings(result), cause }) };
    }
  }
}

/**
 * @param {Success} found
 * @returns {api.Siblings}
 */
function toSiblings({ siblings = [], context, etag }) {
  return { values: siblings.map((sibling) => new Value(sibling)), context, etag };
}

/**
 * @param {Uint8Array} key
 * @param {Success} found
 */
function siblingsError(key, found) {
  const siblings = toSiblings(found);
  const message = `the key ${quoteKey(key)} has ${siblings.values.length} concurrent values (siblings); `
    + 'pass the option `merge`, a function that combines them, or read them with siblings()';
  return new ClientError('siblings', message, { siblings });
}

/**
 * Creates the put of an update, which keeps the old deadline and content type unless told otherwise.
 * @param {Uint8Array} key
 * @param {unknown} data
 * @param {Entry | undefined} old
 * @param {api.UpdateOptions} options
 */
function replacement(key, data, old, { ttl, contentType = old?.contentType }) {
  const put = putOperation(key, data, { ttl: ttl ?? undefined, contentType });
  return { ...put, expiresAt: ttl === undefined ? old?.expiresAt : undefined };
}

/**
 * Splits a batch into parts that each fit in one request.
 * @param {Operation[]} operations
 */
function* split(operations) {
  let [start, bytes] = [0, 0];
  for (const [index, { key, value, contentType = '', context = '' }] of operations.entries()) {
    // Percent-encoding can triple a key, and base64 adds a third to a value.
    const size = 3 * key.length + (4 / 3) * (value?.length ?? 0) + contentType.length + context.length;
    if (index - start === BATCH_OPERATIONS_MAX || (index > start && bytes + size > BATCH_BYTES_MAX)) {
      yield operations.slice(start, index);
      [start, bytes] = [index, 0];
    }
    bytes += size;
  }
  if (start < operations.length) yield operations.slice(start);
}
