// Sends requests, and decides which of them to repeat, where and when.

import { aborted } from './errors.mjs';
import { Semaphore } from './semaphore.mjs';

/** @import { CallOptions, ClientOptions } from '../client.js' */
/** @import { Changes, Failed, Failure, ListQuery, Operation, Page, Request, Result, Transport, WatchedKey } from './transport.js' */

const TIMEOUT_MS = 10_000;
/** The longest delay that `setTimeout` takes. */
const TIMEOUT_MAX_MS = 2 ** 31 - 1;
const RETRIES = 3;
/** Each request in progress takes one of the server's connections. */
const CONCURRENCY = 64;
/** How long the server holds a watch's request. It is below the timeouts of common proxies. */
const WATCH_WAIT_MS = 25_000;
const RETRY_BACKOFF_MS = 100;
const BACKOFF_MAX_MS = 2000;
/** If the server asks for a longer pause than this, the call fails instead of waiting. */
const RETRY_AFTER_MAX_MS = 30_000;

const TRANSIENT_CODES = ['network', 'timeout', 'request_timeout', 'overloaded', 'unavailable', 'quorum_unreachable'];
/** What a proxy answers while it cannot pass a request on. */
const TRANSIENT_STATUSES = [408, 429, 502, 503, 504];

/**
 * Sends a request. Gives its transient failure, if any, and whether nothing is left that may be repeated.
 * @typedef {(request: Request) => Promise<{ failure?: Failure, isFinal: boolean }>} Attempt
 */

export class Sender {
  #transport;
  #defaults;
  #requests;
  /** The address for the next call. It changes only after a failure. */
  #address = 0;

  /**
   * @param {Transport} transport
   * @param {ClientOptions} defaults
   */
  constructor(transport, defaults) {
    this.#transport = transport;
    this.#defaults = defaults;
    this.#requests = new Semaphore(defaults.concurrency ?? (transport.isolatesCalls ? Infinity : CONCURRENCY));
  }

  /**
   * Runs operations that fit in one request, and gives the last result of each.
   * @param {Operation[]} operations
   * @param {CallOptions} options
   * @returns {Promise<Result[]>}
   */
  async execute(operations, options) {
    /** @type {Result[]} */
    const results = [];
    let pending = operations.map((_, index) => index);
    while (pending.length > 0) {
      const sent = pending;
      await this.#executeInto(results, sent, operations, options);
      pending = repeatable(sent, operations, results, (index) => isDeferred(operations[index], results[index]));
      if (pending.length === sent.length) break;
    }
    return results;
  }

  /**
   * Runs some of the operations, and repeats those that fail for a transient reason.
   * @param {Result[]} results
   * @param {number[]} pending Indexes into `operations` and `results`.
   * @param {Operation[]} operations
   * @param {CallOptions} options
   */
  async #executeInto(results, pending, operations, options) {
    /** @param {number} index */
    const isSafe = (index) => {
      const { error } = results[index];
      // A deferred get has to come along, or a later write of its key would run without it.
      return isDeferred(operations[index], results[index]) || (isTransient(error) && hadNoEffect(operations[index], results[index]));
    };
    const abort = await this.#repeat(options, async (request) => {
      const outcome = await this.#transport.execute(pending.map((index) => operations[index]), request);
      pending.forEach((index, position) => {
        results[index] = Array.isArray(outcome) ? outcome[position] : outcome;
      });
      const failure = pending.map((index) => results[index].error).find(isTransient);
      pending = repeatable(pending, operations, results, isSafe);
      return { failure, isFinal: pending.length === 0 };
    });
    if (abort) for (const index of pending) results[index] = abort;
  }

  /**
   * @param {ListQuery} query
   * @param {CallOptions} options
   * @returns {Promise<Page | Failed>}
   */
  async list(query, options) {
    /** @type {Page | Failed} */
    let page = { keys: [] };
    const abort = await this.#repeat(options, async (request) => {
      page = await this.#transport.list(query, request);
      return { failure: isTransient(page.error) ? page.error : undefined, isFinal: false };
    });
    return abort ?? page;
  }

  /**
   * Sends one long poll, to one address after another until it is answered.
   * @param {WatchedKey[]} keys
   * @param {AbortSignal | undefined} signal
   * @returns {Promise<Changes | Failed>}
   */
  async watch(keys, signal) {
    /** @type {Changes | Failed} */
    let outcome = { changes: [] };
    const timeout = Math.min(WATCH_WAIT_MS + (this.#defaults.timeout ?? TIMEOUT_MS), TIMEOUT_MAX_MS);
    const abort = await this.#tryAddresses({ signal, timeout, retries: 0 }, async (request) => {
      outcome = await this.#transport.watch(keys, WATCH_WAIT_MS, request);
      const failures = outcome.error ? [outcome.error] : outcome.changes.map(({ result }) => result.error);
      return { failure: failures.find(isTransient), isFinal: !outcome.error };
    });
    return abort ?? outcome;
  }

  /**
   * Waits for a random time, whose upper bound starts at `firstMs` and doubles with each round.
   * @param {{ round: number, firstMs: number, extraMs?: number, signal?: AbortSignal }} pause
   */
  backOff({ round, firstMs, extraMs = 0, signal }) {
    const bound = Math.min(firstMs * 2 ** round, BACKOFF_MAX_MS);
    return this.#transport.sleep(Math.ceil(Math.min(extraMs, RETRY_AFTER_MAX_MS) + bound * this.#transport.random()), signal);
  }

  /**
   * Like `#tryAddresses`, once fewer than `concurrency` other calls are in progress.
   * @param {CallOptions} options
   * @param {Attempt} attempt
   */
  async #repeat(options, attempt) {
    const { signal } = options;
    if (!this.#requests.tryAcquire() && !await this.#requests.acquire(signal)) return { error: aborted(/** @type {AbortSignal} */ (signal), false) };
    try {
      return await this.#tryAddresses(options, attempt);
    } finally {
      this.#requests.release();
    }
  }

  /**
   * Calls `attempt` for one address after another, and pauses after each round of all addresses.
   * @param {CallOptions} options
   * @param {Attempt} attempt
   * @returns {Promise<Failed | undefined>} A failure if the signal prevented an attempt.
   */
  async #tryAddresses(options, attempt) {
    const { addresses } = this.#transport;
    const defaults = this.#defaults;
    const { signal, r = defaults.r, w = defaults.w } = options;
    const { timeout = defaults.timeout ?? TIMEOUT_MS, retries = defaults.retries ?? RETRIES } = options;
    let address = this.#address;
    for (let round = 0; ; round += 1) {
      let retryAfter = 0;
      for (let tried = 0; tried < addresses; tried += 1) {
        if (signal?.aborted) return { error: aborted(signal, false) };
        const { failure, isFinal } = await attempt({ address, timeout, signal, r, w });
        if (!failure) return undefined;
        const next = (address + 1) % addresses;
        // A concurrent call may have moved on already.
        if (this.#address === address) this.#address = next;
        if (isFinal) return undefined;
        address = next;
        retryAfter = Math.max(retryAfter, failure.retryAfter ?? 0);
      }
      if (round === retries || retryAfter > RETRY_AFTER_MAX_MS) return undefined;
      await this.backOff({ round, firstMs: RETRY_BACKOFF_MS, extraMs: retryAfter, signal });
    }
  }
}

/**
 * Whether the same request may succeed later or at another address.
 * @param {Failure | undefined} failure
 */
export function isTransient(failure) {
  return failure !== undefined && (TRANSIENT_CODES.includes(failure.code) || TRANSIENT_STATUSES.includes(failure.status ?? 0));
}

/**
 * Whether the server has put off a get because its response was full. It then also skips the later operations on that key.
 * @param {Operation} operation
 * @param {Result} result
 */
function isDeferred({ op }, { error }) {
  return op === 'get' && error?.code === 'too_large';
}

/**
 * @param {Operation} operation
 * @param {Result} result
 */
function hadNoEffect({ op }, { error }) {
  return error !== undefined && (op === 'get' || !error.mayBeStored);
}

/**
 * Selects the operations to send again, so that those on one key still run in order. A wanted operation brings the later
 * ones on its key with it, and is left out if one of those may have run.
 * @param {number[]} sent Indexes into `operations` and `results`.
 * @param {Operation[]} operations
 * @param {Result[]} results
 * @param {(index: number) => boolean} isWanted
 */
function repeatable(sent, operations, results, isWanted) {
  if (!sent.some(isWanted)) return [];
  /** @type {Map<string, number[]>} */
  const selected = new Map();
  for (const index of sent) {
    const key = operations[index].key.join();
    if (!hadNoEffect(operations[index], results[index])) selected.delete(key);
    else if (selected.has(key)) selected.get(key)?.push(index);
    else if (isWanted(index)) selected.set(key, [index]);
  }
  return [...selected.values()].flat().sort((a, b) => a - b);
}
