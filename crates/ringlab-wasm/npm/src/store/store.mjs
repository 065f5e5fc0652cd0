// The core's `Cluster`, with the arguments, results and errors of `ringlab/client`.

import {
  checkOptions,
  checkRules,
  deleteOperation,
  getOperation,
  incrementOperation,
  keyBytes,
  listQuery,
  putOperation,
  touchOperation,
} from '../client/arguments.mjs';
import { ASYNC_DISPOSE, Client } from '../client/client.mjs';
import { toBytes } from '../client/data.mjs';
import { mergedEntry, siblingsError, toSiblings } from '../client/entries.mjs';
import { ClientError, invalidArgument } from '../client/errors.mjs';
import { PAGE_LIMIT, openCursor, sealCursor } from '../client/listing.mjs';
import { Entry, decodeKey } from '../client/value.mjs';
import { Handle, LOGGED, RAW, alive } from '../handle.mjs';
import { checkArguments } from '../options.mjs';
import { HashRing } from '../index.mjs';
import {
  LOCK,
  OPEN,
  asClientError,
  checkedImportMode,
  clockOf,
  exportQuery,
  movesLimit,
  nodeName,
  nodeOf,
} from './arguments.mjs';
import { Backend, createCluster } from './backend.mjs';
import { exportAtOnce, importAtOnce } from './backup.mjs';
import { MovesReply, call, decodeKeys } from './reply.mjs';
import { announceBusy } from './saved/lock.mjs';
import { SavedStore } from './saved/saved.mjs';
import { SavedTransport } from './saved/transport.mjs';
import { connect } from './tabs/connect.mjs';
import { StoreTransport } from './transport.mjs';

/** @import { RinglabStore as RawStore } from '#wasm' */
/** @import { Key, ListOptions } from '../client.js' */
/** @import { Operation, Success } from '../client/transport.js' */
/** @import * as api from '../store.js' */

/** What a new store is made of, whether it is empty, a clone or saved. */
class Parts {
  /**
   * @param {RawStore} binding
   * @param {Backend['lead']} lead
   * @param {api.Merge | undefined} merge
   * @param {SavedStore} [saved]
   */
  constructor(binding, lead, merge, saved) {
    this.saved = saved;
    this.binding = binding;
    this.lead = lead;
    this.merge = merge;
  }

  /** @param {api.StoreOptions} options */
  static create(options) {
    return new Parts(createCluster(options), clockOf(options) === 'system' ? 0 : undefined, options.merge);
  }
}

/**
 * @extends {Handle<RawStore>}
 * @implements {api.Store}
 */
export class Store extends Handle {
  static name = 'Store';
  static [LOGGED] = ['nodes'];
  #backend;
  #transport;
  #merge;
  /** @type {Promise<unknown> | undefined} */
  #closing;

  /** @param {api.StoreOptions | Parts} [options] */
  constructor(options) {
    asClientError(() => checkArguments('Store', arguments, 1, 'new Store({ nodes, n })'));
    const { binding, lead, merge, saved } = options instanceof Parts ? options : Parts.create(options ?? {});
    super(binding);
    this.#backend = new Backend(() => (alive(this), this[RAW]), lead, saved);
    this.#transport = saved ? new SavedTransport(this.#backend, saved) : new StoreTransport(this.#backend);
    this.#merge = merge;
    if (saved) {
      saved.onChange = () => {
        this[RAW] = saved.cluster;
        this.#backend.watches.wakeAll();
      };
    }
  }

  /**
   * @param {string} name
   * @param {api.ConnectOptions} [options]
   */
  static connect(name, options = {}) {
    return connect(name, options);
  }

  /**
   * @param {string} name
   * @param {api.OpenOptions} [options]
   */
  static async open(name, options = {}) {
    checkRules('Store.open', OPEN, options);
    const saved = await SavedStore.open(name, options);
    return new Store(new Parts(saved.cluster, 0, options.merge, saved));
  }

  /** @type {typeof api.Store.delete} */
  static async delete(name, options = {}) {
    checkRules('Store.delete', LOCK, options);
    await SavedStore.delete(name, options);
  }

  /** @type {api.Store['connect']} */
  connect(options = {}) {
    checkOptions('client', options);
    alive(this);
    return new Client(this.#transport, {
      ...options,
      merge: options.merge ?? this.#merge,
      // There are no connections to spare, and a limit would reorder calls, and keep concurrent writes from sharing a transaction.
      concurrency: options.concurrency ?? Number.MAX_SAFE_INTEGER,
    });
  }

  /** @type {api.Store['get']} */
  get(key, options = {}) {
    checkOptions('get', options);
    const operation = getOperation(key);
    return this.#toEntry(operation.key, this.#execute('get', operation, options), options);
  }

  /** @type {api.Store['siblings']} */
  siblings(key, options = {}) {
    checkOptions('siblings', options);
    return toSiblings(this.#execute('siblings', getOperation(key), options));
  }

  /** @type {api.Store['put']} */
  put(key, value, options = {}) {
    checkOptions('put', options);
    const { context, etag } = this.#execute('put', putOperation(key, value, options, true), options);
    return { context, etag };
  }

  /** @type {api.Store['delete']} */
  delete(key, options = {}) {
    checkOptions('delete', options);
    this.#execute('delete', deleteOperation(key, options), options);
  }

  /**
   * @param {Key} key
   * @param {import('../client.js').IncrementOptions & { withExpiry?: boolean }} [options]
   * @returns {any} A number, or with `withExpiry` a count.
   */
  increment(key, options = {}) {
    checkOptions('increment', options);
    const { count, expiresAt } = this.#execute('increment', incrementOperation(key, options), options);
    return options.withExpiry ? { value: count, expiresAt } : count;
  }

  /** @type {api.Store['touch']} */
  touch(key, options) {
    checkOptions('touch', options);
    return this.#execute('touch', touchOperation(key, options), options).expiresAt !== undefined;
  }

  /** @type {api.Store['list']} */
  list(prefix = '', options = {}) {
    checkOptions('list', options);
    return this.#pages('list', listQuery(prefix, options), false, options).keys;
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
    const page = this.#pages(
      'page',
      range,
      values,
      { limit, pageSize: limit, r },
      openCursor(options.cursor, range.prefix),
    );
    return { keys: page.keys, entries: this.#toEntries(page, options), cursor: sealCursor(page.cursor, range.prefix) };
  }

  /** @type {api.Store['export']} */
  export(options = {}) {
    const { prefix, r } = exportQuery(options);
    return call('export', undefined, () => exportAtOnce(this.#backend.cluster(), prefix, r));
  }

  /** @type {api.Store['import']} */
  import(backup, options = {}) {
    const [mode, bytes] = [checkedImportMode(options), toBytes('the backup', backup, true)];
    const imported = this.#administer('import', (cluster) => importAtOnce(cluster, bytes, mode));
    this.#transport.directWrites.note();
    if (mode.replace) this.#transport.noteReplacement();
    return imported;
  }

  clone() {
    return new Store(new Parts(this.#backend.copy(), this.#backend.lead, this.#merge));
  }

  /** @type {api.Store['add']} */
  add(node, options = {}) {
    const { name, weight, zone } = nodeOf(node);
    return this.#change('add', options, (cluster) => cluster.add(name, weight, zone));
  }

  /** @type {api.Store['remove']} */
  remove(name, options = {}) {
    return this.#change('remove', options, (cluster) => cluster.remove(nodeName(name)));
  }

  /** @type {api.Store['crash']} */
  crash(...names) {
    this.#administer('crash', (cluster) => cluster.crash(names.map(nodeName)));
  }

  /** @type {api.Store['restart']} */
  restart(...names) {
    this.#administer('restart', (cluster) => cluster.restart(names.map(nodeName)));
  }

  get nodes() {
    return this.#backend.current().nodes();
  }

  ring() {
    return new HashRing({ nodes: this.nodes, virtualNodes: this[RAW].virtualNodes() });
  }

  /** @type {api.Store['replicas']} */
  replicas(key) {
    return this.#backend.current().replicas(keyBytes('key', key));
  }

  /** @type {api.Store['keysOn']} */
  keysOn(name) {
    return call('keysOn', undefined, () => decodeKeys(this.#backend.cluster().keysOn(nodeName(name))));
  }

  get lastRoute() {
    return this[RAW].lastRoute();
  }

  get now() {
    return this.#backend.cluster().now();
  }

  /** @type {api.Store['advance']} */
  advance(ms) {
    if (!Number.isFinite(ms) || ms < 0)
      throw invalidArgument('the argument of advance', 'a number of milliseconds, at least 0', ms);
    alive(this);
    if (this.#backend.saved)
      throw new ClientError('unsupported', "a saved store keeps to the system's clock; advance its clone() instead");
    this.#backend.advance(ms);
  }

  async flush() {
    alive(this);
    await this.#backend.saved?.flush();
  }

  async close() {
    const { saved } = this.#backend;
    if (saved && !this.#closing) {
      const freed = this.flush().then(() => this.free());
      announceBusy(saved.name, freed);
      await freed;
    } else this.free();
    await this.#closing;
  }

  [ASYNC_DISPOSE]() {
    return this.close();
  }

  free() {
    if (this.#backend.saved && !this.#closing) {
      this.#closing = this.#backend.saved.close();
      this.#closing.catch(console.error);
    }
    super.free();
    this.#backend.watches.wakeAll();
  }

  /**
   * @param {string} action
   * @param {Operation} operation
   * @param {{ r?: number, w?: number }} options
   */
  #execute(action, operation, options) {
    const result = call(action, operation.key, () => this.#backend.execute(operation, options));
    if (operation.op !== 'get') this.#transport.directWrites.note(operation, result);
    return result;
  }

  /**
   * Makes a call after which any key may read differently.
   * @template T
   * @param {string} action
   * @param {(cluster: RawStore) => T} change
   */
  #administer(action, change) {
    alive(this);
    this.#backend.watches.wakeAll();
    this.#backend.saved?.writer.schedule();
    return call(action, undefined, () => change(this.#backend.cluster()));
  }

  /**
   * @param {string} action
   * @param {ReturnType<typeof listQuery>} range
   * @param {boolean} withValues
   * @param {ListOptions} options
   * @param {string} [cursor]
   */
  #pages(action, range, withValues, options, cursor) {
    alive(this);
    const query = { ...range, values: withValues, limit: options.limit ?? Infinity, cursor };
    return call(action, range.prefix, () => this.#backend.list(query, options));
  }

  /**
   * @param {string} action
   * @param {api.MoveOptions} options
   * @param {(cluster: RawStore) => { keys: number, copies: number }} change
   */
  #change(action, options, change) {
    const [limit, reply] = [movesLimit(action, options), new MovesReply()];
    const counts = this.#administer(action, change);
    this.#backend.saved?.saveNodes();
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
    if (!merge) throw siblingsError(key, found);
    return mergedEntry(merge(toSiblings(found).values, decodeKey(key)), found);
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

// Code that was written for a client is easily given a store.
for (const method of ['update', 'batch', 'watch', 'watchEntries', 'clear']) {
  Object.defineProperty(Store.prototype, method, {
    writable: true,
    configurable: true,
    value() {
      throw new ClientError(
        'invalid_argument',
        `only a client has ${method}(); use store.connect() in place of the Store`,
      );
    },
  });
}
