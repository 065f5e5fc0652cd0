// The core's `Cluster`, with the arguments, results and errors of `ringlab/client`.

import { Store as RawStore } from '#wasm';

import { checkOptions, deleteOperation, keyBytes, listQuery, putOperation } from '../client/arguments.mjs';
import { mergedEntry, siblingsError, toSiblings } from '../client/entries.mjs';
import { invalidArgument } from '../client/errors.mjs';
import { PAGE_LIMIT, PAGE_SIZE, openCursor, sealCursor } from '../client/listing.mjs';
import { Entry, decodeKey } from '../client/value.mjs';
import { Handle, RAW } from '../handle.mjs';
import { HashRing } from '../index.mjs';
import { ready } from '../instance.mjs';
import { movesLimit, nodeName, nodeOf, storeArguments } from './arguments.mjs';
import { ListReply, MovesReply, Reply, toError } from './reply.mjs';

/** @import { Key, ListOptions } from '../client.js' */
/** @import { Operation, Success } from '../client/transport.js' */
/** @import * as api from '../store.js' */

/**
 * @extends {Handle<RawStore>}
 * @implements {api.Store}
 */
export class Store extends Handle {
  static name = 'Store';
  #merge;

  /** @param {api.StoreOptions} options */
  constructor(options) {
    const parameters = storeArguments(options ?? {});
    ready();
    super(call('new Store', undefined, () => new RawStore(...parameters)));
    this.#merge = options.merge;
  }

  /** @type {api.Store['get']} */
  get(key, options = {}) {
    checkOptions('get', options);
    return this.#toEntry(key, this.#read('get', key, options), options);
  }

  /** @type {api.Store['siblings']} */
  siblings(key, options = {}) {
    checkOptions('siblings', options);
    return toSiblings(this.#read('siblings', key, options));
  }

  /** @type {api.Store['put']} */
  put(key, value, options = {}) {
    checkOptions('put', options);
    const { context, etag } = this.#write(putOperation(key, value, options), options);
    return { context, etag };
  }

  /** @type {api.Store['delete']} */
  delete(key, options = {}) {
    checkOptions('delete', options);
    this.#write(deleteOperation(key, options), options);
  }

  /**
   * @param {Key} key
   * @param {import('../client.js').IncrementOptions & { withExpiry?: boolean }} [options]
   * @returns {any} A number, or with `withExpiry` a count.
   */
  increment(key, options = {}) {
    checkOptions('increment', options);
    const [bytes, { by = 1, ttl, r, w }] = [keyBytes('key', key), options];
    const count = call('increment', bytes, () => this[RAW].increment(bytes, by, ttl, r, w));
    return options.withExpiry ? count : count.value;
  }

  /** @type {api.Store['list']} */
  list(prefix = '', options = {}) {
    checkOptions('list', options);
    const range = listQuery(prefix, options);
    const { limit, r } = options;
    if ((range.start ?? range.end ?? limit ?? r) !== undefined || range.reverse) return this.#pages('list', range, false, options).keys;
    const reply = new ListReply();
    call('list', range.prefix, () => this[RAW].list(range.prefix, reply));
    return reply.keys;
  }

  /** @type {api.Store['entries']} */
  entries(prefix = '', options = {}) {
    checkOptions('entries', options);
    return this.#toEntries(this.#pages('entries', listQuery(prefix, options), true, options), options);
  }

  /** @type {api.Store['page']} */
  page(prefix = '', options = {}) {
    checkOptions('page', options);
    const { limit = PAGE_LIMIT, values = false, r } = options;
    const range = listQuery(prefix, options);
    const page = this.#pages('page', range, values, { limit, pageSize: limit, r }, openCursor(options.cursor, range.prefix));
    return { keys: page.keys, entries: this.#toEntries(page, options), cursor: sealCursor(page.cursor, range.prefix) };
  }

  /** @type {api.Store['add']} */
  add(node, options = {}) {
    const { name, weight, zone } = nodeOf(node);
    return this.#change('add', options, () => this[RAW].add(name, weight, zone));
  }

  /** @type {api.Store['remove']} */
  remove(name, options = {}) {
    return this.#change('remove', options, () => this[RAW].remove(nodeName(name)));
  }

  /** @type {api.Store['crash']} */
  crash(...names) {
    for (const name of names.map(nodeName)) call('crash', undefined, () => this[RAW].crash(name));
  }

  /** @type {api.Store['restart']} */
  restart(...names) {
    for (const name of names.map(nodeName)) call('restart', undefined, () => this[RAW].restart(name));
  }

  get nodes() {
    return this[RAW].nodes();
  }

  ring() {
    return new HashRing({ nodes: this.nodes, virtualNodes: this[RAW].virtualNodes() });
  }

  /** @type {api.Store['replicas']} */
  replicas(key) {
    return this[RAW].replicas(keyBytes('key', key));
  }

  /** @type {api.Store['keysOn']} */
  keysOn(name) {
    const reply = new ListReply();
    call('keysOn', undefined, () => this[RAW].keysOn(nodeName(name), reply));
    return reply.keys;
  }

  get lastRoute() {
    return this[RAW].lastRoute();
  }

  get now() {
    return this[RAW].now();
  }

  /** @type {api.Store['advance']} */
  advance(ms) {
    if (!Number.isFinite(ms) || ms < 0) throw invalidArgument('the argument of advance', 'a number of milliseconds, at least 0', ms);
    this[RAW].advance(ms);
  }

  /**
   * @param {string} action
   * @param {Key} key
   * @param {{ r?: number }} options
   */
  #read(action, key, { r }) {
    const bytes = keyBytes('key', key);
    const reply = new Reply();
    call(action, bytes, () => this[RAW].read(bytes, r, reply));
    return reply;
  }

  /**
   * @param {Operation} operation
   * @param {{ r?: number, w?: number }} options
   */
  #write({ op, key, value, contentType, ttl, context, ifMatch, ifAbsent = false }, { r, w }) {
    const reply = new Reply();
    call(op, key, () => this[RAW].write(key, value, contentType, ttl, context, ifMatch, ifAbsent, r, w, reply));
    return reply;
  }

  /**
   * Follows a listing until it ends or has `limit` keys. One of the core's pages may be short without being the last.
   * @param {string} action
   * @param {ReturnType<typeof listQuery>} range
   * @param {boolean} withValues
   * @param {ListOptions} options
   * @param {string} [cursor]
   */
  #pages(action, { prefix, start, end, reverse }, withValues, { limit = Infinity, pageSize = PAGE_SIZE, r }, cursor) {
    const reply = new ListReply();
    while (reply.keys.length < limit) {
      const size = Math.min(pageSize, limit - reply.keys.length);
      cursor = call(action, prefix, () => this[RAW].page(prefix, start, end, reverse, size, cursor, r, withValues, reply));
      if (cursor === undefined) break;
    }
    return { keys: reply.keys, found: reply.found, cursor };
  }

  /**
   * @param {string} action
   * @param {api.MoveOptions} options
   * @param {() => { keys: number, copies: number }} change
   */
  #change(action, options, change) {
    const [limit, reply] = [movesLimit(action, options), new MovesReply()];
    const counts = call(action, undefined, change);
    if (limit > 0) this[RAW].lastMoves(limit, reply);
    return { ...counts, moves: reply.moves };
  }

  /**
   * Gives the one value that a read found, merging siblings if there are any.
   * @param {Key} key
   * @param {Success} found
   * @param {api.GetOptions} options
   */
  #toEntry(key, found, { merge = this.#merge }) {
    const { siblings = [] } = found;
    if (siblings.length < 2) return siblings.length === 0 ? undefined : new Entry(siblings[0], found);
    const bytes = keyBytes('key', key);
    if (!merge) throw siblingsError(bytes, found);
    return mergedEntry(merge(toSiblings(found).values, decodeKey(bytes)), found);
  }

  /**
   * @param {{ keys: Key[], found: Success[] }} listing
   * @param {api.GetOptions} options
   */
  #toEntries({ keys, found }, options) {
    return found.flatMap((versions, index) => {
      const entry = this.#toEntry(keys[index], versions, options);
      return entry ? [Object.assign(entry, { key: keys[index] })] : [];
    });
  }
}

/**
 * Calls the binding, and throws its failure as a `ClientError`.
 * @template T
 * @param {string} action The method to name in the error.
 * @param {Uint8Array | undefined} key
 * @param {() => T} binding
 */
function call(action, key, binding) {
  try {
    return binding();
  } catch (thrown) {
    throw toError(thrown, action, key);
  }
}
