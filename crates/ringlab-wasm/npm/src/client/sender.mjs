// Sends requests, and decides which of them to repeat, where and when.

import { aborted } from './errors.mjs';

/** @import { CallOptions, RequestOptions } from '../client.js' */
/** @import { Failed, Failure, ListQuery, Operation, Page, Request, Result, Transport } from './transport.js' */

const TIMEOUT_MS = 10_000;
const RETRIES = 3;
const RETRY_BACKOFF_MS = 100;
const BACKOFF_MAX_MS = 2000;
/** If the server asks for a longer pause than this, the call fails instead of waiting. */
const RETRY_AFTER_MAX_MS = 30_000;

const TRANSIENT_CODES = ['network', 'timeout', 'request_timeout', 'overloaded', 'unavailable', 'quorum_unreachable'];
/** What a proxy answers while it cannot pass a request on. */
const TRANSIENT_STATUSES = [408, 429, 502, 503, 504];

export class Sender {
  #transport;
  #defaults;
  /** The address for the next call. It changes only after a failure. */
  #address = 0;

  /**
   * @param {Transport} transport
   * @param {RequestOptions} defaults
   */
  constructor(transport, defaults) {
    this.#transport = transport;
    this.#defaults = defaults;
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
      // The server limits the size of a response, and refuses the gets that do not fit.
      pending = repeatable(sent, operations, (index) => operations[index].op === 'get' && results[index].error?.code === 'too_large');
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
      return isTransient(error) && (operations[index].op === 'get' || !error?.mayBeStored);
    };
    const abort = await this.#repeat(options, async (request) => {
      const outcome = await this.#transport.execute(pending.map((index) => operations[index]), request);
      pending.forEach((index, position) => {
        results[index] = Array.isArray(outcome) ? outcome[position] : outcome;
      });
      const failure = pending.map((index) => results[index].error).find(isTransient);
      pending = repeatable(pending, operations, isSafe);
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
   * Waits for a random time, whose upper bound starts at `firstMs` and doubles with each round.
   * @param {{ round: number, firstMs: number, extraMs?: number, signal?: AbortSignal }} pause
   */
  backOff({ round, firstMs, extraMs = 0, signal }) {
    const bound = Math.min(firstMs * 2 ** round, BACKOFF_MAX_MS);
    return this.#transport.sleep(Math.ceil(extraMs + bound * this.#transport.random()), signal);
  }

  /**
   * Calls `attempt` for one address after another, and pauses after each round of all addresses.
   * @param {CallOptions} options
   * @param {(request: Request) => Promise<{ failure?: Failure, isFinal: boolean }>} attempt
   *   Gives its transient failure, if any, and whether nothing is left that may be repeated.
   * @returns {Promise<Failed | undefined>} A failure if the signal prevented an attempt.
   */
  async #repeat(options, attempt) {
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
function isTransient(failure) {
  return failure !== undefined && (TRANSIENT_CODES.includes(failure.code) || TRANSIENT_STATUSES.includes(failure.status ?? 0));
}

/**
 * Selects the operations to send again, except those that would then run after a later one on the same key.
 * @param {number[]} sent Indexes into `operations`.
 * @param {Operation[]} operations
 * @param {(index: number) => boolean} isWanted
 */
function repeatable(sent, operations, isWanted) {
  if (!sent.some(isWanted)) return [];
  const finishedKeys = new Set();
  const selected = [];
  for (const index of [...sent].reverse()) {
    const key = operations[index].key.join();
    if (!isWanted(index)) finishedKeys.add(key);
    else if (!finishedKeys.has(key)) selected.push(index);
  }
  return selected.reverse();
}
