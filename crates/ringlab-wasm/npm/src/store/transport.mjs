// Carries a client's requests to a `Store` on the same thread.

import { TIMEOUT_MAX } from '../client/arguments.mjs';
import { aborted } from '../client/errors.mjs';
import { builtin } from '../host.mjs';
import { Pacer } from './pacer.mjs';
import { ListReply, decodeVersions, isFailure } from './reply.mjs';

/** @import { Failed, Failure, Request, Transport } from '../client/transport.js' */
/** @import { Backend } from './backend.mjs' */
/** @import { Writer } from './writer.mjs' */

/** @typedef {{ setTimeout: (callback: () => void, ms: number) => unknown, clearTimeout: (timer: any) => void }} Timers */
/** @typedef {(fire: () => void) => () => void} Trigger Starts to wait for something, and gives a function that cancels this. */

/** @type {Timers} Copied when the module loads, before a test installs fake ones. */
const REAL_TIMERS = { ...(builtin('node:timers') ?? { setTimeout, clearTimeout }) };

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
    const results = operations.map((operation) => attempt(() => this.#backend.execute(operation, request)));
    const isWritten = operations.map(({ op }, index) => op !== 'get' && !results[index].error);
    const { writer } = this.#backend;
    const error = writer && isWritten.includes(true) && (await commit(writer, request));
    return this.#respond(error ? results.map((result, index) => (isWritten[index] ? { error } : result)) : results);
  }

  /** @type {NonNullable<Transport['executeNow']>} */
  executeNow(operation, quorum) {
    if ((this.#backend.writer && operation.op !== 'get') || this.#pacer.count()) return undefined;
    return attempt(() => this.#backend.execute(operation, quorum));
  }

  /** @type {Transport['list']} */
  async list({ prefix, start, end, reverse, values, limit, cursor }, { r }) {
    return this.#respond(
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
      const result = attempt(() => decodeVersions(this.#backend.cluster().readWatched(key)));
      if (result.error) return result;
      if ((result.etag ?? 'none') !== after) return this.#respond({ changes: [{ index: 0, result }] });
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
    if (!signal?.aborted) await firstOf([timer(globalThis, ms), timer(REAL_TIMERS, ms)], signal);
  }

  now() {
    return this.#backend.cluster().now();
  }

  random() {
    return Math.random();
  }

  /**
   * @template T
   * @param {T} response
   * @returns {T | Promise<T>}
   */
  #respond(response) {
    return this.#pacer.count()?.then(() => response) ?? response;
  }
}

/**
 * Waits until the writes so far are saved. They are in memory already, whatever the outcome.
 * @param {Writer} writer
 * @param {Request} request
 */
async function commit(writer, { timeout, signal }) {
  /** @type {Failure | undefined} */
  let failure = { code: 'timeout', message: `IndexedDB took over ${timeout} ms; wait for flush()`, mayBeStored: true };
  /** @type {Trigger} */
  const committed = (fire) => {
    writer.commit().then((error) => {
      failure = error && { code: error.code, message: error.message, cause: error.cause, mayBeStored: true };
      fire();
    });
    return () => {};
  };
  await firstOf([committed, timer(REAL_TIMERS, timeout)], signal);
  return failure && signal?.aborted ? aborted(signal, true) : failure;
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

/**
 * @param {Timers} timers
 * @param {number} ms
 * @returns {Trigger}
 */
function timer({ setTimeout, clearTimeout }, ms) {
  return (fire) => {
    const id = setTimeout(fire, Math.min(Math.max(Math.ceil(ms), 0), TIMEOUT_MAX));
    return () => clearTimeout(id);
  };
}

/**
 * Waits until a trigger fires or `signal` aborts, and then cancels them all.
 * @param {Trigger[]} triggers
 * @param {AbortSignal | undefined} signal
 * @returns {Promise<void>}
 */
function firstOf(triggers, signal) {
  return new Promise((resolve) => {
    const fire = () => {
      for (const cancel of cancels) cancel();
      signal?.removeEventListener('abort', fire);
      resolve();
    };
    const cancels = triggers.map((start) => start(fire));
    signal?.addEventListener('abort', fire);
  });
}
