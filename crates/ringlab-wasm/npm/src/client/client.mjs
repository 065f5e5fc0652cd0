// The client's methods. This code uses only promises and its transport, and no clock, timer or random
// number of its own, so that a simulation can replay it exactly.

import {
  batchOperation,
  checkOptions,
  deleteOperation,
  getOperation,
  keyBytes,
  listQuery,
  putOperation,
  touchOperation,
} from './arguments.mjs';
import { NOW } from './clock.mjs';
import { keptType, mergedEntry, siblingsError, toSiblings } from './entries.mjs';
import { ClientError, invalidArgument, quoteKey, requestError } from './errors.mjs';
import { PAGE_LIMIT, openCursor, pages, sealCursor } from './listing.mjs';
import { link } from './semaphore.mjs';
import { Sender, isTransient } from './sender.mjs';
import { Turns } from './turns.mjs';
import { Entry, decodeKey } from './value.mjs';
import { Watcher } from './watcher.mjs';

/** @import * as api from '../client.js' */
/** @import { Operation, Result, Success, Transport } from './transport.js' */
/** @import { Turn } from './turns.mjs' */

const BATCH_OPERATIONS_MAX = 1000;
/** The encoded size at which a batch is split. Proxies limit a request to 1 MiB. */
const BATCH_BYTES_MAX = 1_000_000;
/** More than the field names and numbers of one operation take in JSON. */
const OPERATION_OVERHEAD_BYTES = 160;
const UPDATE_ATTEMPTS = 100;
const UPDATE_BACKOFF_MS = 10;
const WATCH_BACKOFF_MS = 100;
/** What a watch sends for the ETag of a key that has no value. */
const MISSING = 'none';
/** @type {typeof Symbol.asyncDispose} Older engines lack this symbol, and compilers then use the registered one. */
export const ASYNC_DISPOSE = Symbol.asyncDispose ?? Symbol.for('Symbol.asyncDispose');

/** @implements {api.Client} */
export class Client {
  #transport;
  #sender;
  #turns;
  #watcher;
  #merge;
  #isClosed = false;
  /** @type {Set<Promise<unknown>>} */
  #calls = new Set();
  /** @type {Set<AbortController>} */
  #watches = new Set();

  /**
   * @param {Transport} transport
   * @param {api.ClientOptions} [options]
   */
  constructor(transport, options = {}) {
    checkOptions('client', options);
    this.#transport = transport;
    this.#sender = new Sender(transport, { ...options });
    this.#turns = new Turns(transport);
    this.#watcher = new Watcher(transport, this.#sender);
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
    return this.#call(async () => {
      const turn = await this.#turns.take(read.key, this.#sender.limitsOf(options));
      if ('code' in turn) throw requestError('update', read.key, turn);
      try {
        return await this.#update(read, change, turn, options);
      } finally {
        turn.end();
      }
    });
  }

  /**
   * @param {api.Key} key
   * @param {api.IncrementOptions & { withExpiry?: boolean }} [options]
   * @returns {Promise<any>} A number, or with `withExpiry` a count.
   */
  async increment(key, options = {}) {
    checkOptions('increment', options);
    const { count, expiresAt } = await this.#send(
      'increment',
      { op: 'increment', key: keyBytes('key', key), by: options.by, ttl: options.ttl },
      options,
    );
    return options.withExpiry ? { value: count, expiresAt } : count;
  }

  /** @type {api.Client['touch']} */
  async touch(key, options) {
    checkOptions('touch', options);
    const { expiresAt } = await this.#send('touch', touchOperation(key, options), options);
    return expiresAt !== undefined;
  }

  /**
   * @param {api.Key} [prefix]
   * @param {api.ListOptions} [options]
   * @returns {AsyncGenerator<api.Key, void, undefined>}
   */
  async *list(prefix = '', options = {}) {
    checkOptions('list', options);
    for await (const { items } of this.#pages('list', { ...listQuery(prefix, options), values: false }, options)) {
      for (const { key } of items) yield decodeKey(key);
    }
  }

  /**
   * @param {api.Key} [prefix]
   * @param {api.EntriesOptions} [options]
   * @returns {AsyncGenerator<api.ListedEntry, void, undefined>}
   */
  async *entries(prefix = '', options = {}) {
    checkOptions('entries', options);
    for await (const { items } of this.#pages('entries', { ...listQuery(prefix, options), values: true }, options)) {
      for (const { key, found } of items) {
        const entry = await this.#toEntry(key, found, options);
        if (entry) yield Object.assign(entry, { key: decodeKey(key) });
      }
    }
  }

  /** @type {api.Client['page']} */
  async page(prefix = '', options = {}) {
    checkOptions('page', options);
    const { limit = PAGE_LIMIT, values = false } = options;
    const range = listQuery(prefix, options);
    const query = { ...range, values, cursor: openCursor(options.cursor, range.prefix) };
    /** @type {{ keys: api.Key[], entries: api.ListedEntry[], cursor: string | undefined }} */
    const page = { keys: [], entries: [], cursor: undefined };
    for await (const { items, cursor } of this.#pages('page', query, { ...options, limit, pageSize: limit })) {
      for (const { key, found } of items) {
        page.keys.push(decodeKey(key));
        const entry = await this.#toEntry(key, found, options);
        if (entry) page.entries.push(Object.assign(entry, { key: decodeKey(key) }));
      }
      page.cursor = sealCursor(cursor, range.prefix);
    }
    return page;
  }

  /** @type {api.Client['watch']} */
  watch(key, options = {}) {
    const stop = new AbortController();
    const entries = this.#watch(key, options, stop);
    // A generator would queue these two behind a pending `next`, which may wait for ever.
    for (const name of /** @type {const} */ (['return', 'throw'])) {
      const end = entries[name].bind(entries);
      entries[name] = (/** @type {any} */ value) => {
        stop.abort();
        return end(value);
      };
    }
    return entries;
  }

  /** @type {api.Client['batch']} */
  async batch(operations, options = {}) {
    checkOptions('batch', options);
    if (typeof operations !== 'object' || !operations?.[Symbol.iterator]) {
      throw invalidArgument('the operations of a batch', 'an array or another iterable', operations);
    }
    return this.#call(async () => {
      /** @type {api.BatchResult[]} */
      const outcomes = [];
      for (const part of split(Array.from(operations, batchOperation))) {
        const results = await this.#sender.execute(part, options);
        for (const [index, operation] of part.entries())
          outcomes.push(await this.#toOutcome(operation, results[index], options));
      }
      return outcomes;
    });
  }

  /** @type {api.Client['close']} */
  async close() {
    this.#isClosed = true;
    for (const stop of this.#watches) stop.abort();
    await Promise.allSettled(this.#calls);
  }

  [ASYNC_DISPOSE]() {
    return this.close();
  }

  /** Vue leaves an object with a tag of its own alone. Its proxy could not reach the private fields. */
  get [Symbol.toStringTag]() {
    return 'Client';
  }

  [NOW]() {
    return this.#transport.now();
  }

  #checkOpen() {
    if (this.#isClosed) throw new ClientError('closed', 'the client has been closed; create another with connect()');
  }

  /**
   * Runs a call that `close` waits for.
   * @template T
   * @param {() => Promise<T>} task
   */
  async #call(task) {
    this.#checkOpen();
    const call = task();
    this.#calls.add(call);
    try {
      return await call;
    } finally {
      this.#calls.delete(call);
    }
  }

  /**
   * Runs a call that is one operation.
   * @param {string} action The method to name in an error.
   * @param {Operation} operation
   * @param {api.CallOptions} options
   */
  #send(action, operation, options) {
    // It must not overtake an earlier call.
    const result = this.#calls.size === 0 && !this.#isClosed && this.#sender.executeNow(operation, options);
    return result ? unwrap(action, operation, result) : this.#call(() => this.#execute(action, operation, options));
  }

  /**
   * @param {string} action
   * @param {Operation} operation
   * @param {api.CallOptions} options
   */
  async #execute(action, operation, options) {
    const [result] = await this.#sender.execute([operation], options);
    return unwrap(action, operation, result);
  }

  /**
   * @param {Operation} read
   * @param {api.Change} change
   * @param {Turn} turn
   * @param {api.UpdateOptions} options
   */
  async #update(read, change, turn, options) {
    const { attempts = UPDATE_ATTEMPTS, signal } = options;
    for (let round = 0; round < attempts; round += 1) {
      if (round > 0) await this.#sender.backOff({ round: round - 1, firstMs: UPDATE_BACKOFF_MS, signal });
      const found = await this.#execute('update', read, options);
      const old = await this.#toEntry(read.key, found, options);
      const data = await turn.waitFor(change(old));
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
   * @param {string} method
   * @param {Parameters<typeof pages>[1]} query
   * @param {api.ListOptions} options
   */
  #pages(method, query, options) {
    return pages(method, query, options, (next) => this.#call(() => this.#sender.list(next, options)));
  }

  /**
   * @param {api.Key} key
   * @param {api.WatchOptions} options
   * @param {AbortController} stop Ends the watch. That is an error only if the application's own signal did it.
   * @returns {AsyncGenerator<api.Entry | undefined, void, undefined>}
   */
  async *#watch(key, options, stop) {
    checkOptions('watch', options);
    this.#checkOpen();
    const [bytes, { signal }] = [keyBytes('key', key), stop];
    const subscription = this.#watcher.subscribe(bytes);
    const unlink = link(options.signal, stop);
    this.#watches.add(stop);
    try {
      /** @type {string | undefined} */
      let after;
      for (let failures = 0; ;) {
        const found = await subscription.next(after, signal);
        if (signal.aborted && !options.signal?.aborted) return;
        if (found.error) {
          const error = requestError('watch', bytes, found.error);
          if (!isTransient(found.error)) throw error;
          await options.onError?.(error);
          await this.#sender.backOff({ round: failures, firstMs: WATCH_BACKOFF_MS, extraMs: error.retryAfter, signal });
          failures += 1;
        } else {
          [after, failures] = [found.etag ?? MISSING, 0];
          yield await this.#toEntry(bytes, found, options);
        }
      }
    } finally {
      this.#watches.delete(stop);
      unlink();
      subscription.close();
    }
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
    const [result] = await this.#sender.execute(
      [exists ? { ...write, ifMatch: etag } : { ...write, ifAbsent: true }],
      options,
    );
    if (result.error?.code !== 'unsupported') return result;
    if (options.merge ?? this.#merge) return (await this.#sender.execute([{ ...write, context }], options))[0];
    const message =
      `${result.error.message}. A counter cannot work here: \`merge\` would lose its increments. ` +
      'That option suits only a value whose concurrent versions combine without loss, such as a set';
    return { error: { ...result.error, message } };
  }

  /**
   * Gives the one value that a read found, merging siblings if there are any.
   * @param {Uint8Array} key
   * @param {Success} found
   * @param {api.GetOptions} options
   */
  #toEntry(key, found, { merge = this.#merge }) {
    const { siblings = [] } = found;
    if (siblings.length < 2) return siblings.length === 0 ? undefined : new Entry(siblings[0], found);
    if (!merge) throw siblingsError(key, found);
    return Promise.resolve(merge(toSiblings(found).values, decodeKey(key))).then((merged) =>
      mergedEntry(merged, found),
    );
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
 * Throws if the operation has failed.
 * @param {string} action
 * @param {Operation} operation
 * @param {Result} result
 */
function unwrap(action, operation, result) {
  if (!result.error) return result;
  throw requestError(action, operation.key, {
    ...result.error,
    mayBeStored: operation.op !== 'get' && result.error.mayBeStored,
  });
}

/**
 * Creates the put of an update, which keeps the old deadline and content type unless told otherwise.
 * @param {Uint8Array} key
 * @param {unknown} data
 * @param {Entry | undefined} old
 * @param {api.UpdateOptions} options
 */
function replacement(key, data, old, { ttl, contentType }) {
  const put = putOperation(key, data, { ttl: ttl ?? undefined });
  return {
    ...put,
    contentType: contentType ?? keptType(old?.contentType, put.contentType),
    expiresAt: ttl === undefined ? old?.expiresAt : undefined,
  };
}

/**
 * Splits a batch into parts that each fit in one request.
 * @param {Operation[]} operations
 */
function* split(operations) {
  let [start, bytes] = [0, 0];
  for (const [index, { key, value, contentType = '', context = '', ifMatch = '' }] of operations.entries()) {
    // Percent-encoding can triple a key, and base64 adds a third to a value.
    const size =
      3 * key.length +
      (4 / 3) * (value?.length ?? 0) +
      contentType.length +
      context.length +
      ifMatch.length +
      OPERATION_OVERHEAD_BYTES;
    if (index - start === BATCH_OPERATIONS_MAX || (index > start && bytes + size > BATCH_BYTES_MAX)) {
      yield operations.slice(start, index);
      [start, bytes] = [index, 0];
    }
    bytes += size;
  }
  if (start < operations.length) yield operations.slice(start);
}
