// What a `Store` and its clients share: the cluster in the WebAssembly, its clock, and the watches that wait on it.

import { RinglabStore as RawStore } from '#wasm';

import { PAGE_SIZE } from '../client/listing.mjs';
import { ready } from '../instance.mjs';
import { clockOf, storeArguments } from './arguments.mjs';
import { call } from './reply.mjs';
import { execute, readPage } from './request.mjs';
import { Watches } from './watches.mjs';

/** @import { Key } from '../client.js' */
/** @import { ListQuery, Operation, Success } from '../client/transport.js' */
/** @import { StoreOptions } from '../store.js' */
/** @import { SavedStore } from './saved/saved.mjs' */

/**
 * @param {StoreOptions} options
 * @param {string} [action] What to name in an error.
 */
export function createCluster(options, action = 'new Store') {
  const parameters = storeArguments(options);
  ready();
  const cluster = call(action, undefined, () => new RawStore(...parameters));
  if (clockOf(options) === 'system') cluster.reseed(Date.now());
  return cluster;
}

export class Backend {
  #binding;
  /** The last time that the system's clock gave the cluster. */
  #time = -Infinity;
  /** How far `advance` has put the cluster ahead of the system's clock. Undefined if its clock is virtual. */
  lead;
  watches = new Watches();

  /**
   * @param {() => RawStore} binding Gives the present cluster, or throws `FREED`.
   * @param {number | undefined} lead
   * @param {SavedStore | undefined} saved
   */
  constructor(binding, lead, saved) {
    this.saved = saved;
    this.#binding = binding;
    this.lead = lead;
  }

  /** Throws `FREED` if the store has been closed. */
  checkOpen() {
    this.#binding();
  }

  /** Gives the cluster, unless its data may be out of date. */
  current() {
    const staleness = this.saved?.staleness;
    if (!staleness) return this.#binding();
    this.saved?.reload();
    throw staleness;
  }

  /** Gives the cluster, once it has caught up with its clock. Nothing runs between calls, so an idle store needs no timer. */
  cluster() {
    const cluster = this.current();
    if (this.lead === undefined) return cluster;
    const time = Date.now() + this.lead;
    if (time !== this.#time) {
      // A value that has expired leaves the database too, or it would return if the clock went back.
      if (cluster.setTime(time)) this.saved?.writer.saveExpiries();
      // After a step back, a list's deadline no longer tells whether one of its values has expired.
      if (time < this.#time) this.watches.wakeAll();
      else this.watches.wakeExpired(time);
      this.#time = time;
    }
    return cluster;
  }

  /** Copies the cluster. Only the copy reads the clock, which a test may have faked. */
  copy() {
    return this.current().copy(this.lead === undefined ? undefined : Date.now() + this.lead);
  }

  /** @param {number} ms */
  advance(ms) {
    if (this.lead === undefined) this.#binding().advance(ms);
    else this.lead += ms;
    this.cluster();
    // Those that wait for a later deadline need a new timer.
    this.watches.wakeExpired(Number.MAX_VALUE);
  }

  /**
   * Follows a listing until it ends or has `limit` keys. One of the core's pages may be short without being the last.
   * @param {Omit<ListQuery, 'ordered'>} query
   * @param {{ r?: number, pageSize?: number }} options
   */
  list(query, { r, pageSize = PAGE_SIZE }) {
    const [keys, found] = /** @type {[Key[], Success[]]} */ ([[], []]);
    let { cursor } = query;
    while (keys.length < query.limit) {
      const limit = Math.min(pageSize, query.limit - keys.length);
      const page = readPage(this.cluster(), { ...query, limit, cursor }, r);
      keys.push(...page.keys);
      found.push(...page.values);
      cursor = page.cursor;
      if (cursor === undefined) break;
    }
    return { keys, found, cursor };
  }

  /**
   * Runs an operation, or throws the binding's failure.
   * @param {Operation} operation
   * @param {{ r?: number, w?: number }} quorum
   * @returns {Success}
   */
  execute(operation, { r, w }) {
    const cluster = this.cluster();
    if (operation.op !== 'get') {
      // This comes first, so that the browser commits the write while the watches are reading.
      this.saved?.writer.schedule();
      // They do that in a later microtask. Even a write that fails may have changed the key.
      this.watches.wakeKey(operation.key);
    }
    return execute(cluster, operation, r, w);
  }
}
