// The client's methods. This code uses only promises and its transport, and no clock, timer or random
// number of its own, so that a simulation can replay it exactly.

import { INSPECT, inspected } from '../inspect.mjs';
import {
  batchOperation,
  checkOptions,
  deleteOperation,
  encodeValue,
  getOperation,
  incrementOperation,
  keyBytes,
  listQuery,
  newOperation,
  putOperation,
  touchOperation,
} from './arguments.mjs';
import { Progress, backupData, backupText, importMode } from './backup.mjs';
import { sendBatch } from './batch.mjs';
import { NOW } from './clock.mjs';
import { keptType, mergedEntry, siblingsError, toFound, toSiblings } from './entries.mjs';
import { ClientError, aborted, invalidArgument, quoteKey, requestError, wasCleared } from './errors.mjs';
import { EXECUTE, EXECUTE_ALL, isVerbatim } from './internal.mjs';
import { PAGE_LIMIT, openCursor, pages, sealCursor } from './listing.mjs';
import { LiveList, digestOfEntries } from './live-list.mjs';
import { Guard, OwnWrites } from './own-writes.mjs';
import { link } from './semaphore.mjs';
import { Sender, isTransient } from './sender.mjs';
import { keyName } from './text.mjs';
import { Turns, isPromise } from './turns.mjs';
import { Updater } from './updater.mjs';
import { Entry, decodeKey } from './value.mjs';
import { Watcher } from './watcher.mjs';

/** @import * as api from '../client.js' */
/** @import { Failed, Failure, ListItem, Operation, Request, Result, Scope, Sibling, Success, Suspend, Transport } from './transport.js' */

/** @typedef {ReturnType<typeof listQuery>} Range */
/**
 * What a watch follows.
 * @template Found, State
 * @typedef {object} Source
 * @property {LiveList} [list] Set for a list, which goes on while the client writes to some of its keys.
 * @property {(mayWait: boolean) => Promise<(Found & { error?: undefined, version: string | number }) | Failed>} read
 *   Gives the current state, or may wait until it differs from the previous one.
 * @property {(found: Found) => State | Promise<State>} convert
 */

const UPDATE_ATTEMPTS = 100;
const UPDATE_BACKOFF_MS = 10;
const WATCH_BACKOFF_MS = 100;
/** A live list lets other tasks run after it has created this many entries. */
const ENTRIES_PER_TASK = 4096;
/** A watch also outlasts these failures of a saved store, although a call is not repeated for them. */
const WATCH_RETRY_CODES = ['locked', 'storage_failed'];
/** What a watch sends for the ETag of a key that has no value. */
const MISSING = 'none';
/** @type {Failed} Tells the watches that a write has failed, where the cause does not matter. */
const FAILED = { error: { code: 'aborted', message: '', mayBeStored: true } };
/** @type {typeof Symbol.asyncDispose} Older engines lack this symbol, and compilers then use the registered one. */
export const ASYNC_DISPOSE = Symbol.asyncDispose ?? Symbol.for('Symbol.asyncDispose');

/** @implements {api.Client} */
export class Client {
  #transport;
  #sender;
  #turns;
  #watcher;
  #ownWrites;
  #merge;
  #isClosed = false;
  /** How many calls are in progress. */
  #calls = 0;
  /** @type {(() => void)[]} Each is called when a closed client has none left. */
  #onIdle = [];
  /** @type {Set<AbortController>} */
  #watches = new Set();

  /**
   * @param {Transport} transport
   * @param {api.ClientOptions} [options]
   * @param {Request['durability']} [durability] For a client of `Store.connect`, whose store has other clients with their own.
   */
  constructor(transport, options = {}, durability) {
    checkOptions('client', options);
    this.#transport = transport;
    this.#sender = new Sender(transport, { ...options, durability });
    this.#turns = new Turns(transport);
    this.#watcher = new Watcher(transport, this.#sender);
    this.#ownWrites = new OwnWrites(transport);
    this.#merge = options.merge;
  }

  /** @type {api.Client['get']} */
  async get(key, options = {}) {
    checkOptions('get', options);
    const operation = getOperation(key);
    return this.#send('get', operation, options, (found) => this.#toEntry(operation.key, found, options));
  }

  /** @type {api.Client['siblings']} */
  async siblings(key, options = {}) {
    checkOptions('siblings', options);
    return this.#send('get', getOperation(key), options, toSiblings);
  }

  /** @type {api.Client['put']} */
  async put(key, value, options = {}) {
    checkOptions('put', options);
    return this.#send('put', putOperation(key, value, options, true), options, ({ context, etag }) => ({
      context,
      etag,
    }));
  }

  /** @type {api.Client['delete']} */
  async delete(key, options = {}) {
    checkOptions('delete', options);
    return this.#send('delete', deleteOperation(key, options), options, () => undefined);
  }

  /** @type {api.Client['update']} */
  async update(key, change, options = {}) {
    checkOptions('update', options);
    if (typeof change !== 'function') throw invalidArgument('the second argument of update', 'a function', change);
    const read = getOperation(key);
    const name = keyName(read.key);
    const { order } = this.#transport;
    read.startedAt = order?.now();
    this.#beginCall();
    const updater = new Updater(change);
    const write = this.#ownWrites.begin([read], updater);
    /** @type {Result} */
    let result = FAILED;
    /** @type {Suspend} While the update awaits the application, it is no write in progress. That may be waiting for a watch. */
    const release = (returned) => {
      if (!isPromise(returned)) return returned;
      this.#ownWrites.end(write);
      return Promise.resolve(returned).then((value) => {
        this.#ownWrites.resume(write);
        return value;
      });
    };
    try {
      const outcome = await (order
        ? order.runUpdate(read, name, this, this.#sender.limitsOf(options), (suspend) =>
            this.#update(read, name, updater, (returned) => release(suspend(returned)), options),
          )
        : this.#update(read, name, updater, release, options));
      if (outcome && 'error' in outcome) throw requestError('update', read.key, outcome.error);
      result = outcome ? toFound(outcome) : {};
      return outcome;
    } finally {
      this.#ownWrites.end(write, [result]);
      this.#endCall();
    }
  }

  /**
   * @param {api.Key} key
   * @param {api.IncrementOptions & { withExpiry?: boolean }} [options]
   * @returns {Promise<any>} A number, or with `withExpiry` a count.
   */
  async increment(key, options = {}) {
    checkOptions('increment', options);
    return this.#send('increment', incrementOperation(key, options), options, ({ count, expiresAt }) =>
      options.withExpiry ? { value: count, expiresAt } : count,
    );
  }

  /** @type {api.Client['touch']} */
  async touch(key, options) {
    checkOptions('touch', options);
    return this.#send('touch', touchOperation(key, options), options, ({ expiresAt }) => expiresAt !== undefined);
  }

  /** @type {api.Client['list']} */
  list(prefix = '', options = {}) {
    return iterate('list', options, () => this.#list(listQuery(prefix, options), options));
  }

  /** @type {api.Client['entries']} */
  entries(prefix = '', options = {}) {
    return iterate('entries', options, () => this.#entries(listQuery(prefix, options), options));
  }

  /** @type {api.Client['page']} */
  async page(prefix = '', options = {}) {
    checkOptions('page', options);
    const { limit = PAGE_LIMIT, values = false } = options;
    const range = listQuery(prefix, options);
    const query = { ...range, values, cursor: openCursor(options.cursor, range.prefix) };
    /** @type {{ keys: api.Key[], entries: api.ListedEntry[], cursor: string | undefined }} */
    const page = { keys: [], entries: [], cursor: undefined };
    for await (const { keys, values, cursor } of this.#pages('page', query, { ...options, limit, pageSize: limit })) {
      for (const [index, key] of keys.map(decodeKey).entries()) {
        page.keys.push(key);
        const entry = await this.#toEntry(key, values?.[index] ?? {}, options);
        if (entry) page.entries.push(Object.assign(entry, { key }));
      }
      page.cursor = sealCursor(cursor, range.prefix);
    }
    return page;
  }

  /** @type {api.Client['watch']} */
  watch(key, options = {}) {
    return stoppable((stop) => iterate('watch', options, () => this.#watch(keyBytes('key', key), options, stop)));
  }

  /** @type {api.Client['watchEntries']} */
  watchEntries(prefix = '', options = {}) {
    return stoppable((stop) =>
      iterate('watchEntries', options, () => this.#watchEntries(listQuery(prefix, options), options, stop)),
    );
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
      // Encoding a large batch takes long enough for another tab to clear the store meanwhile.
      const startedAt = this.#transport.order?.now();
      const checked = Array.from(operations, batchOperation);
      const results = await this.#sendBatch(checked, startedAt, options);
      for (const [index, operation] of checked.entries())
        outcomes.push(await this.#toOutcome(operation, results[index], options));
      return outcomes;
    });
  }

  /** @param {api.CallOptions} [options] */
  async clear(options = {}) {
    checkOptions('clear', options);
    const remedy = 'list the keys and delete them with batch()';
    await this.#callStore('clear', this.#transport.clear?.bind(this.#transport), options, remedy);
  }

  /** @param {api.CallOptions & { prefix?: api.Key }} [options] */
  async export(options = {}) {
    checkOptions('export', options);
    const { prefix = '' } = options;
    const send = this.#transport.export?.bind(this.#transport, keyBytes('prefix', prefix));
    const { parts } = await this.#callStore('export', send, options, 'use the command `ringlab export`');
    return backupText(parts);
  }

  /** @type {import('../store.js').StoreClient['import']} */
  async import(backup, options = {}) {
    checkOptions('import', options);
    const send = this.#transport.import?.bind(this.#transport, backupData(backup), importMode(options));
    const progress = new Progress(options.onProgress);
    const remedy = 'use the command `ringlab import`';
    const { imported } = await this.#callStore('import', send, options, remedy, progress.report);
    progress.end();
    return imported;
  }

  /** @type {api.Client['close']} */
  async close() {
    this.#isClosed = true;
    for (const stop of this.#watches) stop.abort();
    if (this.#calls > 0) await new Promise((resolve) => this.#onIdle.push(() => resolve(undefined)));
  }

  [ASYNC_DISPOSE]() {
    return this.close();
  }

  /** Vue leaves an object with a tag of its own alone. Its proxy could not reach the private fields. */
  get [Symbol.toStringTag]() {
    return 'Client';
  }

  /** @param {import('../inspect.mjs').InspectArguments} args */
  [INSPECT](...args) {
    return inspected('Client', { store: this.#transport.description, isClosed: this.#isClosed }, args);
  }

  [NOW]() {
    return this.#transport.now();
  }

  /**
   * @param {Operation} operation
   * @param {api.CallOptions} options
   */
  async [EXECUTE](operation, options) {
    return this.#send(operation.op, operation, options, (result) =>
      operation.op === 'get' ? toSiblings(result) : result,
    );
  }

  /**
   * @param {Operation[]} operations
   * @param {api.CallOptions} options
   */
  [EXECUTE_ALL](operations, options) {
    return this.#call(() => this.#sendBatch(operations, this.#transport.order?.now(), options));
  }

  /**
   * @param {Operation[]} operations
   * @param {number | undefined} startedAt
   * @param {api.CallOptions} options
   */
  #sendBatch(operations, startedAt, options) {
    for (const operation of operations) operation.startedAt = startedAt;
    return this.#write(operations, () => sendBatch(this.#transport, this.#sender, operations, options));
  }

  #checkOpen() {
    if (this.#isClosed) throw new ClientError('closed', 'the client has been closed; create another with connect()');
    this.#transport.checkOpen?.();
  }

  /**
   * Runs a call that `close` waits for.
   * @template T
   * @param {() => Promise<T>} task
   */
  async #call(task) {
    this.#beginCall();
    try {
      return await task();
    } finally {
      this.#endCall();
    }
  }

  #beginCall() {
    this.#checkOpen();
    this.#calls += 1;
  }

  #endCall() {
    this.#calls -= 1;
    if (this.#calls === 0 && this.#isClosed) for (const resolve of this.#onIdle) resolve();
  }

  /**
   * Runs a call that writes, and tells the client's watches of it.
   * @template {Result[] | { error?: Failure }} T
   * @param {Operation[] | undefined} operations Undefined if it may change any key.
   * @param {() => Promise<T>} call
   */
  async #write(operations, call) {
    const write = this.#ownWrites.begin(operations);
    /** @type {T | undefined} */
    let outcome;
    try {
      return (outcome = await call());
    } finally {
      this.#ownWrites.end(write, Array.isArray(outcome) ? outcome : operations?.map(() => FAILED));
    }
  }

  /**
   * On a `Store`, sends a request once the earlier calls allow it.
   * @template T
   * @param {Scope} scope
   * @param {api.CallOptions} options
   * @param {() => Promise<T>} send
   */
  #inOrder(scope, options, send) {
    return this.#transport.order?.run(scope, this.#sender.limitsOf(options), send) ?? send();
  }

  /**
   * Runs a call that only the transport of a `Store` has.
   * @template {{ error?: Failure }} T
   * @param {string} method
   * @param {((request: Request) => Promise<T | Failed>) | undefined} send
   * @param {api.CallOptions} options
   * @param {string} remedy What to do on a server.
   * @param {Request['onProgress']} [onProgress]
   */
  async #callStore(method, send, options, remedy, onProgress) {
    if (!send) throw new ClientError('unsupported', `only a client of a Store has ${method}(); on a server, ${remedy}`);
    if (options.signal?.aborted) throw requestError(method, undefined, aborted(options.signal, false));
    const request = { ...this.#sender.requestOf(options), startedAt: this.#transport.order?.now(), onProgress };
    // A clear ends the updates and batches in progress, and so need not wait for them.
    const scope = method === 'clear' ? 'nothing' : 'store';
    const run = () => this.#inOrder(scope, options, () => send(request));
    const outcome = await this.#call(() => (method === 'export' ? run() : this.#write(undefined, run)));
    if (outcome.error) throw requestError(method, undefined, outcome.error);
    return /** @type {T} */ (outcome);
  }

  /**
   * Runs a call that is one operation, without a promise if the transport can.
   * @template T
   * @param {string} action The method to name in an error.
   * @param {Operation} operation Its value may be borrowed.
   * @param {api.CallOptions} options
   * @param {(result: Success) => T | Promise<T>} convert
   * @returns {T | Promise<T>}
   */
  #send(action, operation, options, convert) {
    // It must not overtake an earlier call.
    const isFirst = this.#calls === 0 && !this.#isClosed && this.#transport.order?.isIdle;
    const result = isFirst && this.#sender.executeNow(operation, options);
    if (result && operation.op !== 'get') this.#ownWrites.note(operation, result);
    if (result) return convert(unwrap(action, operation, result));
    operation.value &&= new Uint8Array(operation.value);
    return this.#call(() => this.#execute(action, operation, options)).then(convert);
  }

  /**
   * @param {string} action
   * @param {Operation} operation
   * @param {api.CallOptions} options
   */
  async #execute(action, operation, options) {
    if (operation.op !== 'get') operation.startedAt = this.#transport.order?.now();
    const operations = [operation];
    const run = () => this.#inOrder(operations, options, () => this.#sender.execute(operations, options));
    const outcome = await (operation.op === 'get' ? run() : this.#write(operations, run));
    return unwrap(action, operation, Array.isArray(outcome) ? outcome[0] : outcome);
  }

  /**
   * Takes the key's turn, and reads and writes it until the write's condition holds. It awaits only what is a promise,
   * because a store in memory answers sooner than a few microtasks take.
   * @param {Operation} read
   * @param {string} name
   * @param {Updater} updater
   * @param {Suspend} suspend
   * @param {api.UpdateOptions} options
   */
  async #update(read, name, updater, suspend, options) {
    const { attempts = UPDATE_ATTEMPTS, signal, merge = this.#merge } = options;
    /** @type {api.GetOptions} */
    const merging = { merge: merge && ((siblings, key) => suspend(merge(siblings, key))) };
    // This also keeps the function from running before `update` has returned.
    const turn = await this.#turns.take(name, this.#sender.limitsOf(options));
    if ('code' in turn) throw requestError('update', read.key, turn);
    try {
      /** @type {Success | undefined} A newer state that the previous round found while it confirmed its own. */
      let confirmed;
      for (let round = 0; round < attempts || confirmed; round += 1) {
        if (round > 0 && !confirmed)
          await this.#sender.backOff({ round: round - 1, firstMs: UPDATE_BACKOFF_MS, signal });
        /** @type {Success} */
        const found =
          confirmed ??
          unwrap(
            'update',
            read,
            this.#sender.executeNow(read, options) ?? (await this.#sender.executeOne(read, options)),
          );
        const entry = this.#toEntry(read.key, found, merging);
        const old = isPromise(entry) ? await entry : entry;
        const changed = suspend(updater.run(old));
        const data = isPromise(changed) ? await turn.waitFor(changed) : changed;
        if (data === undefined || (data === null && !old)) {
          // What was read may be a failed write that only one replica has.
          confirmed ??= await this.#confirm(read, options);
          if (confirmed.etag === found.etag) return old;
          continue;
        }
        confirmed = undefined;
        const write = replacement(read, found, data, old, options);
        let result = this.#sender.executeNow(write, options) ?? (await this.#sender.executeOne(write, options));
        if (result.error?.code === 'unsupported' && !result.error.mayBeStored)
          result = await this.#replaceByContext(write, found, result.error, options);
        if (!result.error) return data === null ? undefined : new Entry(/** @type {Sibling} */ (write), result);
        if (result.error.code !== 'precondition_failed' || result.error.mayBeStored)
          throw requestError('update', read.key, result.error);
      }
    } catch (error) {
      // An update that began before a clear ends with it. It must neither see nor replace what is written afterwards.
      if (wasCleared(error)) return undefined;
      throw error;
    } finally {
      turn.end();
    }
    const message = `another writer changed the key first in each of ${attempts} attempts; raise \`attempts\`, or spread the writes over more keys`;
    throw requestError('update', read.key, { code: 'contention', message, mayBeStored: false });
  }

  /**
   * Reads a key again, and gives a state that is as safe as an acknowledged write.
   * @param {Operation} read
   * @param {api.CallOptions} options
   */
  async #confirm(read, options) {
    const get = { ...read, isConfirmed: true };
    return unwrap(
      'update',
      get,
      this.#sender.executeNow(get, options) ?? (await this.#sender.executeOne(get, options)),
    );
  }

  /**
   * @param {string} method
   * @param {Parameters<typeof pages>[1]} query
   * @param {api.ListOptions} options
   */
  #pages(method, query, options) {
    this.#checkOpen();
    return pages(method, query, options, (next) =>
      this.#call(() => this.#inOrder('store', options, () => this.#sender.list(next, options))),
    );
  }

  /**
   * @param {Range} range
   * @param {api.ListOptions} options
   * @returns {AsyncGenerator<api.Key, void, undefined>}
   */
  async *#list(range, options) {
    for await (const { keys } of this.#pages('list', { ...range, values: false }, options)) {
      for (const key of keys) yield decodeKey(key);
    }
  }

  /**
   * @param {Range} range
   * @param {api.EntriesOptions} options
   * @returns {AsyncGenerator<api.ListedEntry, void, undefined>}
   */
  async *#entries(range, options) {
    for await (const { keys, values } of this.#pages('entries', { ...range, values: true }, options)) {
      for (let index = 0; index < keys.length; index += 1) {
        const key = decodeKey(keys[index]);
        const found = this.#toEntry(key, values?.[index] ?? {}, options);
        const entry = isPromise(found) ? await found : found;
        if (entry) yield Object.assign(entry, { key });
      }
    }
  }

  /**
   * @param {Uint8Array} key
   * @param {api.WatchOptions} options
   * @param {AbortController} stop
   * @returns {AsyncGenerator<api.Entry | undefined, void, undefined>}
   */
  async *#watch(key, options, stop) {
    const subscription = this.#watcher.subscribe(key);
    /** @type {string | undefined} */
    let after;
    /** @type {Source<{ found: Success }, api.Entry | undefined>} */
    const source = {
      async read(mayWait) {
        const found = await subscription.next(mayWait ? after : undefined, stop.signal);
        if (found.error) return found;
        after = found.etag ?? MISSING;
        return { found, version: after };
      },
      convert: ({ found }) => this.#toEntry(key, found, options),
    };
    try {
      yield* this.#follow('watch', key, source, options, stop);
    } finally {
      subscription.close();
    }
  }

  /**
   * @param {Range} range
   * @param {api.WatchEntriesOptions} options
   * @param {AbortController} stop
   * @returns {AsyncGenerator<api.ListedEntry[], void, undefined>}
   */
  #watchEntries(range, options, stop) {
    const list = new LiveList(this.#transport, this.#sender, range, { ...options, signal: stop.signal });
    /** @type {Source<{ items: ListItem[] }, api.ListedEntry[]>} */
    const source = {
      list,
      read: (mayWait) => list.read(mayWait),
      convert: ({ items }) => this.#toEntries(items, options),
    };
    return this.#follow('watchEntries', range, source, options, stop);
  }

  /**
   * @param {ListItem[]} items
   * @param {api.GetOptions} options
   */
  async #toEntries(items, options) {
    const entries = [];
    for (const { key, found } of items) {
      if ((entries.length + 1) % ENTRIES_PER_TASK === 0) await this.#transport.nextTask?.();
      const entry =
        found.siblings?.length === 1 ? new Entry(found.siblings[0], found) : await this.#toEntry(key, found, options);
      if (entry) entries.push(Object.assign(entry, { key }));
    }
    return entries;
  }

  /**
   * Gives each new state of a source, unless it may be older than a write of the client. Tries again after a temporary failure.
   * @template Found, State
   * @param {string} method
   * @param {Uint8Array | Range} watched
   * @param {Source<Found, State>} source
   * @param {api.WatchOptions} options
   * @param {AbortController} stop Ends the watch. That is an error only if the application's own signal did it.
   * @returns {AsyncGenerator<State, void, undefined>}
   */
  async *#follow(method, watched, source, options, stop) {
    this.#checkOpen();
    const { signal } = stop;
    const unlink = link(options.signal, stop);
    const { list } = source;
    const guard = new Guard(this.#transport);
    const detachers = [this.#ownWrites, this.#transport.directWrites].map((writes) => writes?.attach(watched, guard));
    this.#watches.add(stop);
    try {
      for (let failures = 0, misses = 0, given; ;) {
        guard.endRead();
        if (list) await list.pause(guard, misses);
        else while (!guard.isIdle && !signal.aborted) await guard.wait(signal);
        guard.beginRead();
        const found = await source.read(misses === 0);
        if (signal.aborted && !options.signal?.aborted) return;
        if (found.error) {
          const error = requestError(method, 'prefix' in watched ? watched.prefix : watched, found.error);
          if (!isTransient(found.error) && !WATCH_RETRY_CODES.includes(error.code)) throw error;
          guard.endRead();
          await options.onError?.(error);
          await this.#sender.backOff({ round: failures, firstMs: WATCH_BACKOFF_MS, extraMs: error.retryAfter, signal });
          failures += 1;
          if (isVerbatim(options)) [given, misses] = [undefined, 1];
          continue;
        }
        failures = 0;
        if (found.version === given) {
          misses = 0;
          continue;
        }
        misses += 1;
        if (guard.isStale && !list?.hasNews(guard.writes)) continue;
        const state = await source.convert(found);
        // In a task of its own, no other code can write between the check and the application's use of the state.
        await this.#transport.nextTask?.();
        const entries = /** @type {api.ListedEntry[]} */ (state);
        if (guard.isStale && !(list?.hasNews(guard.writes) && (await list.amend(entries, guard.writes)))) continue;
        if (signal.aborted) continue;
        // After an amended list, the store's is read at once, and given if it differs.
        /** @type {string | number | undefined} */
        const before = given;
        [given, misses] = guard.isStale ? [digestOfEntries(entries), misses] : [found.version, 0];
        list?.noteGiven(guard.writes);
        guard.endRead();
        if (given !== before) yield state;
      }
    } finally {
      this.#watches.delete(stop);
      for (const detach of detachers) detach?.();
      unlink();
    }
  }

  /**
   * Writes over the state that a read found, on a server that has no conditional writes.
   * @param {Operation} write
   * @param {Success} found
   * @param {Failure} refusal What the server has said to the condition.
   * @param {api.GetOptions} options
   * @returns {Promise<Result>}
   */
  async #replaceByContext(write, { context }, refusal, options) {
    if (options.merge ?? this.#merge)
      return this.#sender.executeOne({ ...write, ifMatch: undefined, ifAbsent: undefined, context }, options);
    const message =
      `${refusal.message}. A counter cannot work here: \`merge\` would lose its increments. ` +
      'That option suits only a value whose concurrent versions combine without loss, such as a set';
    return { error: { ...refusal, message } };
  }

  /**
   * Gives the one value that a read found, merging siblings if there are any.
   * @param {api.Key} key
   * @param {Success} found
   * @param {api.GetOptions} options
   */
  #toEntry(key, found, options) {
    const { siblings = [] } = found;
    if (siblings.length === 1) return new Entry(siblings[0], found);
    if (isVerbatim(options)) return /** @type {never} */ (toSiblings(found));
    if (siblings.length === 0) return undefined;
    const { merge = this.#merge } = options;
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
 * Reads the arguments of an iteration now, although a generator runs only from its first `next`. That call reports a bad one.
 * @template T
 * @param {Parameters<typeof checkOptions>[0]} method
 * @param {unknown} options
 * @param {() => AsyncGenerator<T, void, undefined>} start
 * @returns {AsyncGenerator<T, void, undefined>}
 */
function iterate(method, options, start) {
  try {
    checkOptions(method, options);
    return start();
  } catch (error) {
    return (async function* () {
      yield Promise.reject(error);
    })();
  }
}

/**
 * Starts a watch whose `return` and `throw` end it at once. A generator would queue them behind a pending `next`, which may
 * wait for ever.
 * @template T
 * @param {(stop: AbortController) => AsyncGenerator<T, void, undefined>} start
 */
function stoppable(start) {
  const stop = new AbortController();
  const states = start(stop);
  for (const name of /** @type {const} */ (['return', 'throw'])) {
    const end = states[name].bind(states);
    states[name] = (/** @type {any} */ value) => {
      stop.abort();
      return end(value);
    };
  }
  return states;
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
 * Creates the write of an update, on the condition that the key is still as it was `found`. A put keeps the old deadline and
 * content type unless told otherwise.
 * @param {Operation} read
 * @param {Success} found
 * @param {unknown} data Null for a delete.
 * @param {Entry | undefined} old
 * @param {api.UpdateOptions} options
 */
function replacement({ key, startedAt }, { etag }, data, old, { ttl, contentType }) {
  const write = newOperation(data === null ? 'delete' : 'put', key);
  if (data !== null) {
    const encoded = encodeValue(data);
    write.value = encoded.value;
    write.contentType = contentType ?? keptType(old?.contentType, encoded.contentType);
    write.ttl = ttl ?? undefined;
    write.expiresAt = ttl === undefined ? old?.expiresAt : undefined;
  }
  if (old && etag === undefined) {
    const message = 'the response had no ETag; let your proxy pass the header Ringlab-ETag';
    throw requestError('update', key, { code: 'bad_response', message, mayBeStored: false });
  }
  if (old) write.ifMatch = etag;
  else write.ifAbsent = true;
  write.startedAt = startedAt;
  return write;
}
