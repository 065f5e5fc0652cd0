// Carries a client's requests to a `Store` on the same thread.

import { aborted } from '../client/errors.mjs';
import { Pacer } from './pacer.mjs';
import { ListReply, decodeVersions, isFailure } from './reply.mjs';
import { REAL_TIMERS, firstOf, timer } from './waiting.mjs';

/** @import { Failed, Operation, Request, Result, Transport } from '../client/transport.js' */
/** @import { Backend } from './backend.mjs' */
/** @import { Trigger } from './waiting.mjs' */

/** @implements {Transport} */
export class StoreTransport {
  addresses = 1;
  watchKeysMax = 1;
  watchWaitMs = Infinity;
  #backend;
  #pacer = new Pacer();

  /** @param {Backend} backend */
  constructor(backend) {
    this.#backend = backend;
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
      const deadline = Math.min(...result.siblings.map(({ expiresAt }) => expiresAt ?? Infinity));
      const { lead, watches } = this.#backend;
      /** @type {Trigger[]} */
      const triggers = [(wake) => watches.add(key, { deadline, wake })];
      if (lead !== undefined && deadline < Infinity) triggers.push(timer(globalThis, deadline - lead - Date.now()));
      await firstOf(triggers, signal);
    }
    return { error: aborted(signal, false) };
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
