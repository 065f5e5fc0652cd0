// Carries a client's requests to a `Store` on the same thread.

import { aborted } from '../client/errors.mjs';
import { toBytes } from '../client/data.mjs';
import { digestOf } from '../client/live-list.mjs';
import { Pacer } from './pacer.mjs';
import { ListReply, copyKey, decodeVersions, isFailure } from './reply.mjs';
import { REAL_TIMERS, firstOf, timer } from './waiting.mjs';

/** @import { Failed, ListItem, ListMark, ListQuery, Operation, Request, Result, Success, Transport } from '../client/transport.js' */
/** @import { Backend } from './backend.mjs' */
/** @import { Trigger } from './waiting.mjs' */

/** @implements {Transport} */
export class StoreTransport {
  addresses = 1;
  watchKeysMax = 1;
  watchWaitMs = Infinity;
  clears = 0;
  #backend;
  #pacer = new Pacer();

  /** @param {Backend} backend */
  constructor(backend) {
    this.#backend = backend;
    this.description = backend.saved?.name ?? 'in memory';
  }

  /** @type {Transport['execute']} */
  async execute(operations, request) {
    return this.respond(this.executeAll(operations, request));
  }

  /** @type {NonNullable<Transport['executeNow']>} */
  executeNow(operation, quorum) {
    if (this.#pacer.count()) return undefined;
    return attempt(() => this.#backend.execute(operation, quorum));
  }

  /** @type {Transport['list']} */
  async list({ prefix, start, end, reverse, values, limit, cursor }, { r }) {
    return this.respond(
      attempt(() => {
        const reply = new ListReply((key) => key.slice());
        const next = this.#backend.cluster().page(prefix, start, end, reverse, limit, cursor, r, values, reply);
        return { keys: reply.keys, values: reply.found, cursor: next };
      }),
    );
  }

  /** @type {Transport['watch']} */
  async watch([{ key, after }], _waitMs, { signal }) {
    while (!signal?.aborted) {
      if (this.#backend.saved?.staleness) return { changes: [] };
      const result = attempt(() => decodeVersions(this.#backend.cluster().readWatched(key)));
      if (result.error) return result;
      if ((result.etag ?? 'none') !== after) return this.respond({ changes: [{ index: 0, result }] });
      const deadline = nextExpiry([result]);
      await this.#awaitChange((wake) => this.#backend.watches.add(key, { deadline, wake }), deadline, signal);
    }
    return { error: aborted(signal, false) };
  }

  /** @type {NonNullable<Transport['watchList']>} */
  async watchList(query, after, { signal, r }) {
    const { watches, saved } = this.#backend;
    let mark = after?.mark;
    while (!signal?.aborted) {
      if (saved?.staleness) return {};
      const change = attempt(() => this.#readList(query, mark, r));
      if (change.error) return change;
      if (change.isPatch ? change.items.length > 0 : digestOf(change.items) !== after?.digest)
        return this.respond(change);
      const { deadline } = change.mark;
      /** @type {Trigger} No write before the one that wakes it was in the range. */
      const written = (fire) => {
        const wake = () => {
          mark = { revision: watches.revision, deadline };
          fire();
        };
        return watches.addList(query, { deadline, wake });
      };
      mark = change.mark;
      await this.#awaitChange(written, deadline, signal);
    }
    return { error: aborted(signal, false) };
  }

  /** @type {NonNullable<Transport['clear']>} */
  async clear(request) {
    this.clears += 1;
    const reply = new ListReply((key) => key.slice());
    let deleted = 0;
    const { error } = attempt(() => {
      this.#backend.cluster().list(new Uint8Array(), reply);
      for (const key of reply.keys) {
        this.#backend.execute({ op: 'delete', key }, request);
        deleted += 1;
      }
      return {};
    });
    return this.respond({ error: error && { ...error, mayBeStored: error.mayBeStored || deleted > 0 } });
  }

  /** @type {NonNullable<Transport['export']>} */
  async export(prefix, { r }) {
    return this.respond(attempt(() => ({ backup: this.#backend.cluster().export(prefix, r) })));
  }

  /**
   * Ends by real or by fake time, so that a retry does not hang in a test that never advances its timers.
   * @type {Transport['sleep']}
   */
  async sleep(ms, signal) {
    await firstOf([timer(globalThis, ms), timer(REAL_TIMERS, ms)], signal);
  }

  now() {
    return this.#backend.cluster().now();
  }

  random() {
    return Math.random();
  }

  /**
   * @protected
   * @param {Operation[]} operations
   * @param {Request} request
   * @returns {Result[]}
   */
  executeAll(operations, request) {
    return operations.map((operation) => attempt(() => this.#backend.execute(operation, request)));
  }

  /**
   * @protected
   * @template T
   * @param {T} response
   * @returns {T | Promise<T>}
   */
  respond(response) {
    return this.#pacer.count()?.then(() => response) ?? response;
  }

  /**
   * Reads the keys of a listing that were written since `mark`, or all of them if that is not enough.
   * @param {ListQuery} query
   * @param {ListMark | undefined} mark
   * @param {number | undefined} r
   */
  #readList(query, mark, r) {
    const backend = this.#backend;
    const isValid = mark && backend.cluster().now() < mark.deadline;
    const written = isValid ? backend.watches.writtenSince(mark.revision, query) : undefined;
    /** @type {(query: ListQuery) => ListItem[]} */
    const read = (query) => {
      const { keys, found } = backend.list(query, { r });
      return keys.map((key, index) => ({ key, found: found[index] }));
    };
    /** @type {(key: Uint8Array) => ListItem} Unlike a get, a listing leaves the replicas and `lastRoute` as they are. */
    const readKey = (key) => {
      const [first] = read({ ...query, prefix: key, reverse: false, limit: 1 });
      return first && toBytes('the key', first.key).length === key.length ? first : { key: copyKey(key), found: {} };
    };
    const items = written ? written.map(readKey) : read(query);
    const deadline = Math.min(nextExpiry(items.map(({ found }) => found)), written && mark ? mark.deadline : Infinity);
    return { items, isPatch: Boolean(written), mark: { revision: backend.watches.revision, deadline } };
  }

  /**
   * @param {Trigger} written
   * @param {number} deadline When a watched value expires. Only the system's clock needs a timer for that.
   * @param {AbortSignal | undefined} signal
   */
  #awaitChange(written, deadline, signal) {
    const { lead } = this.#backend;
    const needsTimer = lead !== undefined && deadline < Infinity;
    return firstOf(needsTimer ? [written, timer(globalThis, deadline - lead - Date.now())] : [written], signal);
  }
}

/** @param {Success[]} results */
function nextExpiry(results) {
  let earliest = Infinity;
  for (const { siblings = [] } of results)
    for (const { expiresAt = Infinity } of siblings) earliest = Math.min(earliest, expiresAt);
  return earliest;
}

/**
 * Calls the binding, and gives its failure as a result.
 * @template T
 * @param {() => T} binding
 * @returns {(T & { error?: undefined }) | Failed}
 */
function attempt(binding) {
  try {
    return /** @type {T & {}} */ (binding());
  } catch (error) {
    if (isFailure(error)) return { error };
    throw error;
  }
}
