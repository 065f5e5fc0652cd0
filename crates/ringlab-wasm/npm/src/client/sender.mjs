// Sends requests, and decides which of them to repeat, where and when.

import { aborted } from './errors.mjs';
import { Semaphore, Semaphores, acquireWithin, link } from './semaphore.mjs';
import { keyName } from './text.mjs';

/** @import { CallOptions, ClientOptions } from '../client.js' */
/** @import { Changes, Failed, Failure, ListQuery, Operation, Page, Request, Result, Transport, WatchedKey } from './transport.js' */

export const TIMEOUT_MS = 10_000;
/** The longest delay that `setTimeout` takes. */
const TIMEOUT_MAX_MS = 2 ** 31 - 1;
const RETRIES = 3;
/** Each request in progress takes one of the server's connections. */
const CONCURRENCY = 96;
/**
 * The part of the concurrency that one key may use. So may all batches together, all listings, and all writes, which a gateway
 * can hold for seconds. Among the writes, one key or the batches again get this part.
 */
const LANE_SHARE = 3 / 4;
/** How long a watch's request stays at an address that the client has left. It may be about to be answered. */
const FAILOVER_GRACE_MS = 500;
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
  #lanes;
  /** @type {{ all: Semaphore, lanes: Semaphores } | undefined} Undefined if a read must not overtake a write. */
  #writes;
  /** @type {Set<() => void>} Each is called when the address changes. */
  #onFailover = new Set();
  /** The address for the next call. It changes only after a failure. */
  #address = 0;

  /**
   * @param {Transport} transport
   * @param {ClientOptions & Pick<Request, 'durability'>} defaults
   */
  constructor(transport, defaults) {
    this.#transport = transport;
    this.#defaults = defaults;
    const concurrency = defaults.concurrency ?? (transport.isolatesCalls ? Infinity : CONCURRENCY);
    this.#requests = new Semaphore(concurrency);
    this.#lanes = new Semaphores(shareOf(concurrency));
    if (!transport.order && concurrency > 1)
      this.#writes = { all: new Semaphore(shareOf(concurrency)), lanes: new Semaphores(shareOf(shareOf(concurrency))) };
  }

  /** @param {CallOptions} options */
  limitsOf({ timeout = this.#defaults.timeout ?? TIMEOUT_MS, signal }) {
    return { timeout, signal };
  }

  /**
   * Gives the request of a call that goes straight to the transport.
   * @param {CallOptions} options
   * @returns {Request}
   */
  requestOf({ timeout = this.#defaults.timeout ?? TIMEOUT_MS, signal, r = this.#defaults.r, w = this.#defaults.w }) {
    return { address: this.#address, timeout, signal, r, w, durability: this.#defaults.durability };
  }

  /**
   * Runs an operation without waiting, if the transport can. Gives undefined if it has to go through `execute`.
   * @param {Operation} operation
   * @param {CallOptions} options
   */
  executeNow(operation, { signal, r = this.#defaults.r, w = this.#defaults.w }) {
    // It must not overtake a request that is waiting for its lane or for a retry.
    if (signal?.aborted || !this.#lanes.isIdle) return undefined;
    const result = this.#transport.executeNow?.(operation, { r, w });
    return result?.error && isTransient(result.error) && hadNoEffect(operation, result) ? undefined : result;
  }

  /**
   * @param {Operation} operation
   * @param {CallOptions} options
   */
  async executeOne(operation, options) {
    return (await this.execute([operation], options))[0];
  }

  /**
   * Runs operations that fit in one request, and gives the last result of each.
   * @param {Operation[]} operations
   * @param {CallOptions} options
   * @returns {Promise<Result[]>}
   */
  async execute(operations, options) {
    if (this.#transport.keepsOrder) {
      const outcome = await this.#transport.execute(operations, this.requestOf(options));
      return Array.isArray(outcome) ? outcome : operations.map(() => outcome);
    }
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
      return (
        isDeferred(operations[index], results[index]) ||
        (isTransient(error) && hadNoEffect(operations[index], results[index]))
      );
    };
    const lane = operations.length === 1 ? `key ${keyName(operations[0].key)}` : 'batch';
    const mayBeHeld = operations.some(({ op, isConfirmed }) => op !== 'get' || isConfirmed);
    const abort = await this.#repeat(lane, mayBeHeld, options, async (request) => {
      const sent = pending.map((index) => operations[index]);
      const outcome = await this.#transport.execute(sent, request);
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
    if (this.#transport.keepsOrder) return this.#transport.list(query, this.requestOf(options));
    /** @type {Page | Failed} */
    let page = { keys: [] };
    const abort = await this.#repeat('list', false, options, async (request) => {
      page = await this.#transport.list(query, request);
      return { failure: isTransient(page.error) ? page.error : undefined, isFinal: false };
    });
    return abort ?? page;
  }

  /**
   * Sends one long poll, to one address after another until it is answered.
   * @param {WatchedKey[]} keys
   * @param {number} waitMs
   * @param {AbortSignal | undefined} signal
   * @returns {Promise<Changes | Failed>}
   */
  async watch(keys, waitMs, signal) {
    /** @type {Changes | Failed} */
    let outcome = { changes: [] };
    const timeout = Math.min(waitMs + this.limitsOf({}).timeout, TIMEOUT_MAX_MS);
    const abort = await this.#tryAddresses({ signal, timeout, retries: 0 }, async (request) => {
      outcome = await this.#watchUntilFailover(keys, waitMs, request);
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
    return this.#transport.sleep(
      Math.ceil(Math.min(extraMs, RETRY_AFTER_MAX_MS) + bound * this.#transport.random()),
      signal,
    );
  }

  /**
   * Sends a long poll, and ends it without changes once other calls have moved to another address.
   * @type {Transport['watch']}
   */
  async #watchUntilFailover(keys, waitMs, request) {
    if (this.#transport.addresses === 1 || this.#transport.isolatesCalls)
      return this.#transport.watch(keys, waitMs, request);
    const controller = new AbortController();
    const unlink = link(request.signal, controller);
    let isLeaving = false;
    const leave = async () => {
      if (isLeaving) return;
      isLeaving = true;
      await this.#transport.sleep(FAILOVER_GRACE_MS, controller.signal);
      isLeaving = false;
      if (this.#address !== request.address) controller.abort();
    };
    this.#onFailover.add(leave);
    try {
      const outcome = await this.#transport.watch(keys, waitMs, { ...request, signal: controller.signal });
      return outcome.error?.code === 'aborted' && !request.signal?.aborted ? { changes: [] } : outcome;
    } finally {
      this.#onFailover.delete(leave);
      unlink();
      controller.abort();
    }
  }

  /**
   * Like `#tryAddresses`, once the call's lane and the client have room for it. The wait counts towards its timeout.
   * @param {string} lane
   * @param {boolean} isWrite
   * @param {CallOptions} options
   * @param {Attempt} attempt
   */
  async #repeat(lane, isWrite, options, attempt) {
    const { timeout, signal } = this.limitsOf(options);
    const writes = isWrite ? this.#writes : undefined;
    const lanes = writes?.lanes ?? this.#lanes;
    const gates = [lanes.get(lane), ...(writes ? [writes.all] : []), this.#requests];
    let [left, passed] = [timeout, 0];
    try {
      for (const gate of gates) {
        const outcome = gate.tryAcquire()
          ? left
          : await acquireWithin(gate, this.#transport, { timeout: left, signal });
        if (typeof outcome !== 'number') return { error: outcome };
        left = outcome;
        passed += 1;
      }
      return await this.#tryAddresses(options, attempt, left);
    } finally {
      while (passed > 1) gates[(passed -= 1)].release();
      if (passed > 0) lanes.release(lane);
    }
  }

  /**
   * Calls `attempt` for one address after another, and pauses after each round of all addresses.
   * @param {CallOptions} options
   * @param {Attempt} attempt
   * @param {number} [firstTimeout] What is left of the timeout for the first attempt.
   * @returns {Promise<Failed | undefined>} A failure if the signal prevented an attempt.
   */
  async #tryAddresses(options, attempt, firstTimeout) {
    const { addresses } = this.#transport;
    const defaults = this.#defaults;
    const { signal, r = defaults.r, w = defaults.w } = options;
    const { retries = defaults.retries ?? RETRIES } = options;
    const { timeout } = this.limitsOf(options);
    let address = this.#address;
    for (let round = 0; ; round += 1) {
      let retryAfter = 0;
      for (let tried = 0; tried < addresses; tried += 1) {
        if (signal?.aborted) return { error: aborted(signal, false) };
        const { failure, isFinal } = await attempt({ address, timeout: firstTimeout ?? timeout, signal, r, w });
        firstTimeout = undefined;
        if (!failure) return undefined;
        const next = (address + 1) % addresses;
        // A concurrent call may have moved on already.
        if (this.#address === address) {
          this.#address = next;
          for (const listener of this.#onFailover) listener();
        }
        if (isFinal) return undefined;
        address = next;
        retryAfter = Math.max(retryAfter, failure.retryAfter ?? 0);
      }
      if (round === retries || retryAfter > RETRY_AFTER_MAX_MS) return undefined;
      await this.backOff({ round, firstMs: RETRY_BACKOFF_MS, extraMs: retryAfter, signal });
    }
  }
}

/** @param {number} concurrency */
const shareOf = (concurrency) => Math.max(Math.floor(concurrency * LANE_SHARE), 1);

/**
 * Whether the same request may succeed later or at another address.
 * @param {Failure | undefined} failure
 */
export function isTransient(failure) {
  return (
    failure !== undefined &&
    (TRANSIENT_CODES.includes(failure.code) || TRANSIENT_STATUSES.includes(failure.status ?? 0))
  );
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
    const key = keyName(operations[index].key);
    if (!hadNoEffect(operations[index], results[index])) selected.delete(key);
    else if (selected.has(key)) selected.get(key)?.push(index);
    else if (isWanted(index)) selected.set(key, [index]);
  }
  return [...selected.values()].flat().sort((a, b) => a - b);
}
