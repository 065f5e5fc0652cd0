// Carries a client's requests to the simulated server. The store's rules are all in the wasm.

import { aborted } from '../client/errors.mjs';
import { batchFields } from '../client/fields.mjs';
import { lenientDecoder } from '../client/text.mjs';

/** @import { RawOperation, RawResponse, RawResult } from '#wasm' */
/** @import { Failed, Failure, Operation, Request, Result, Success, Transport } from '../client/transport.js' */
/** @import { ClientProcess } from './process.mjs' */
/** @import { Scheduler } from './scheduler.mjs' */

/** What the server sends as Retry-After with a 503. */
const RETRY_AFTER_MS = 1000;
const U32_MAX = 0xffff_ffff;

/** @implements {Transport} */
export class SimulatedTransport {
  description = 'simulated';
  addresses = 1;
  watchKeysMax = 1;
  // No proxy limits it here, and each poll counts towards the requests of a run.
  watchWaitMs = 25_000;
  #scheduler;
  #client;
  #onEnd;

  /**
   * @param {Scheduler} scheduler
   * @param {ClientProcess} client
   * @param {(operation: number, failure: Failure | undefined) => void} onEnd
   *   Told of each request that ends, by its first failed operation or else its first.
   */
  constructor(scheduler, client, onEnd) {
    this.#scheduler = scheduler;
    this.#client = client;
    this.#onEnd = onEnd;
  }

  /** @type {Transport['execute']} */
  async execute(operations, request) {
    const { startTime } = this.#scheduler;
    const results = await this.#call(
      operations.map((operation) => toRawOperation(operation, startTime)),
      request,
    );
    return Array.isArray(results)
      ? results.map((result, index) => toResult(operations[index], result, startTime))
      : results;
  }

  /** @type {Transport['list']} */
  async list({ prefix, start, end, reverse, values, limit, cursor }, request) {
    const bounds = { start: start && new Uint8Array(start), end: end && new Uint8Array(end), reverse };
    const results = await this.#call(
      [{ op: 'list', key: new Uint8Array(prefix), ...bounds, values, limit, cursor }],
      request,
    );
    if (!Array.isArray(results)) return results;
    const [page] = results;
    if (page.error) return { error: toFailure(page.error) };
    return {
      keys: page.keys,
      values: page.entries.map((entry) => toFound(entry, this.#scheduler.startTime)),
      cursor: page.cursor,
    };
  }

  /** @type {Transport['watch']} */
  async watch([{ key, after }], waitMs, request) {
    const results = await this.#call([{ op: 'watch', key: new Uint8Array(key), after, wait_ms: waitMs }], request);
    if (!Array.isArray(results)) return results;
    const [found] = results;
    if (found.status === 304) return { changes: [] };
    return { changes: [{ index: 0, result: toResult({ op: 'get', key }, found, this.#scheduler.startTime) }] };
  }

  /** @type {Transport['sleep']} */
  async sleep(ms, signal) {
    if (!signal?.aborted) await new Promise((resolve) => this.#expire(ms, signal, () => resolve(undefined)));
  }

  now() {
    return this.#scheduler.now();
  }

  random() {
    return this.#scheduler.use((cluster) => cluster.random());
  }

  /**
   * @param {RawOperation[]} operations
   * @param {Request} request
   * @returns {Promise<RawResult[] | Failed>}
   */
  #call(operations, { timeout, signal, r, w }) {
    return new Promise((resolve) => {
      const quorum = { r: r && Math.min(r, U32_MAX), w: w && Math.min(w, U32_MAX) };
      /** @param {Failure} error */
      const fail = (error) => {
        this.#onEnd(number, error);
        resolve({ error });
      };
      const sent = operations.map((operation) => ({ ...operation, ...quorum }));
      const number = this.#scheduler.send(this.#client, sent, ({ disconnect, results }) => {
        cancel();
        if (disconnect) return fail(disconnected(disconnect));
        const index = Math.max(
          0,
          results.findIndex(({ error }) => error),
        );
        const { error } = results[index];
        this.#onEnd(number + index, error && toFailure(error));
        return resolve(results);
      });
      const cancel = this.#expire(timeout, signal, () => {
        this.#scheduler.abandon(number);
        fail(
          signal?.aborted
            ? aborted(signal, true)
            : { code: 'timeout', message: `no response within ${timeout} ms`, mayBeStored: true },
        );
      });
    });
  }

  /**
   * Calls `onExpiry` after `ms` or when `signal` aborts, and gives a function that cancels this.
   * @param {number} ms
   * @param {AbortSignal | undefined} signal
   * @param {() => void} onExpiry
   */
  #expire(ms, signal, onExpiry) {
    const expire = () => {
      cancel();
      if (this.#scheduler.checkTurn() && !this.#client.hasCrashed) onExpiry();
    };
    const cancelTimer = ms === Infinity ? undefined : this.#scheduler.setTimer(ms, expire, this.#client);
    const cancel = () => {
      cancelTimer?.();
      signal?.removeEventListener('abort', expire);
    };
    signal?.addEventListener('abort', expire);
    return cancel;
  }
}

/**
 * The bytes are copied because the bindings reject arrays of another realm, which some test runners make.
 * @param {Operation} operation
 * @param {number} startTime The wasm counts deadlines from the start of the run.
 * @returns {RawOperation}
 */
function toRawOperation(operation, startTime) {
  // A watch that does not wait confirms its state.
  if (operation.isConfirmed) return { op: 'watch', key: new Uint8Array(operation.key), wait_ms: 0 };
  const fields = batchFields({ ...operation, expiresAt: shift(operation.expiresAt, -startTime) });
  return { ...fields, key: new Uint8Array(operation.key), value: new Uint8Array(operation.value ?? []) };
}

/**
 * @param {Operation} operation
 * @param {RawResult} result
 * @param {number} startTime
 * @returns {Result}
 */
function toResult({ op }, result, startTime) {
  const { error, siblings, context, etag } = result;
  if (error) return { error: toFailure(error) };
  const expiresAt = shift(siblings[0]?.expires_at_ms, startTime);
  if (op === 'increment') return { count: Number(lenientDecoder.decode(siblings[0].value)), expiresAt };
  if (op === 'touch') return { expiresAt };
  return op === 'get' ? toFound(result, startTime) : { context, etag };
}

/**
 * @param {RawResult} result
 * @param {number} startTime
 * @returns {Success}
 */
function toFound({ siblings, context, etag }, startTime) {
  const values = siblings.map(({ value, content_type, expires_at_ms }) => ({
    value,
    contentType: content_type,
    expiresAt: shift(expires_at_ms, startTime),
  }));
  return { siblings: values, context, etag };
}

/**
 * @param {number | undefined} deadline
 * @param {number} ms
 */
function shift(deadline, ms) {
  return deadline === undefined ? undefined : deadline + ms;
}

/**
 * @param {NonNullable<RawResult['error']>} error
 * @returns {Failure}
 */
function toFailure({ status, code, message, may_be_stored }) {
  return { status, code, message, mayBeStored: may_be_stored, retryAfter: status === 503 ? RETRY_AFTER_MS : undefined };
}

/**
 * A client cannot tell a lost request from a lost response.
 * @param {NonNullable<RawResponse['disconnect']>} disconnect
 * @returns {Failure}
 */
function disconnected(disconnect) {
  const isRefused = disconnect === 'refused';
  return {
    code: 'network',
    message: `the simulated connection was ${isRefused ? 'refused' : 'reset'}`,
    mayBeStored: !isRefused,
  };
}
