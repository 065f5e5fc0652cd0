// Carries a client's requests to a saved store on the same thread. A write is answered once it is committed.

import { StoreTransport } from '../transport.mjs';
import { firstOf, steppedTimer, within } from '../waiting.mjs';
import { toFailure } from './errors.mjs';
import { importSaved } from './import.mjs';
import { followPage, isLeaving } from './page.mjs';

/** @import { Failed, Operation, Request, Result, Transport } from '../../client/transport.js' */
/** @import { Backend } from '../backend.mjs' */
/** @import { SavedStore } from './saved.mjs' */

export class SavedTransport extends StoreTransport {
  #backend;
  #saved;

  /**
   * @param {Backend} backend
   * @param {SavedStore} saved
   */
  constructor(backend, saved) {
    super(backend);
    this.#backend = backend;
    this.#saved = saved;
  }

  /**
   * @protected
   * @type {Transport['execute']}
   */
  async executeInTurn(operations, request) {
    const stale = this.#saved.staleness && (await this.#reload(request));
    if (stale) return stale;
    const results = this.executeAll(operations, request);
    const written = [...operations.keys()].filter((index) => hasWritten(operations[index], results[index]));
    const keys = written.map((index) => operations[index].key);
    const [failures, unconfirmed] = await Promise.all([
      keys.length > 0 ? awaitStorage(this.#saved.writer.commit(keys, request.durability), request, true) : [],
      keys.length < operations.length ? this.#confirm(request) : undefined,
    ]);
    const outcomes = results.map((result) => unconfirmed ?? result);
    for (const [position, index] of written.entries()) {
      const error = Array.isArray(failures) ? failures[position] : failures.error;
      outcomes[index] = error ? { error } : results[index];
    }
    for (const [index, { key, isConfirmed }] of operations.entries()) {
      if (isConfirmed && !outcomes[index].error)
        outcomes[index] = (await awaitStorage(this.#saved.writer.ensureSaved(key), request, false)) ?? outcomes[index];
    }
    return this.respond(outcomes);
  }

  /** @type {NonNullable<Transport['executeNow']>} */
  executeNow(operation, quorum) {
    const mustWait =
      operation.op !== 'get' || operation.isConfirmed || this.#saved.staleness || this.#saved.needsConfirmation;
    return mustWait ? undefined : super.executeNow(operation, quorum);
  }

  /** @type {Transport['watch']} */
  async watch(keys, waitMs, request) {
    const result = await this.read(() => super.watch(keys, waitMs, request), request);
    return isLeaving() && !result.error ? untilPageReturns(request).then(() => ({ changes: [] })) : result;
  }

  /** @type {NonNullable<Transport['watchList']>} */
  async watchList(query, after, request) {
    const result = await this.read(() => super.watchList(query, after, request), request);
    return isLeaving() && !result.error ? untilPageReturns(request).then(() => ({})) : result;
  }

  /**
   * @protected
   * @type {NonNullable<Transport['clear']>}
   */
  async clearInTurn(request) {
    const stale = this.#saved.staleness && (await this.#reload(request));
    if (stale) return stale;
    // The store may have been closed while the call waited.
    this.checkOpen();
    this.clears.latest = this.clears.next(request);
    return awaitStorage(this.#saved.clear(this.clears.latest, request.durability), request, true);
  }

  /**
   * @protected
   * @param {import('../transport.mjs').ImportTask} task
   * @param {Request} request
   */
  async importInTurn(task, request) {
    const stale = this.#saved.staleness && (await this.#reload(request));
    return stale ?? importSaved(this.#backend, this.#saved, task, request);
  }

  /** @type {Transport['sleep']} */
  sleep(ms, signal) {
    return firstOf([steppedTimer(ms)], signal);
  }

  now() {
    return Date.now();
  }

  /**
   * @protected
   * @template {{ error?: unknown }} T
   * @param {() => Promise<T>} read
   * @param {Request} request
   */
  async read(read, request) {
    const result = (this.#saved.staleness && (await this.#reload(request))) ?? (await read());
    return result.error ? result : ((await this.#confirm(request)) ?? result);
  }

  /**
   * @param {Request} request
   * @returns {Promise<Failed | undefined>}
   */
  async #reload(request) {
    const failed = await awaitStorage(this.#saved.reload(), request, false);
    const { staleness } = this.#saved;
    return failed ?? (staleness && { error: toFailure(staleness, false) });
  }

  /** @param {Request} request */
  #confirm(request) {
    if (!this.#saved.needsConfirmation) return undefined;
    const confirmed = this.#saved.confirm().then((loss) => loss && { error: toFailure(loss, false) });
    return awaitStorage(confirmed, request, false);
  }
}

/**
 * Holds a watch back. The last writes of a page that is leaving may never be committed, and a watch that had reported
 * them would go backwards under the next owner.
 * @param {Request} request
 */
const untilPageReturns = ({ signal }) => firstOf([(fire) => followPage({ onReturn: () => fire() })], signal);

/**
 * A failed write, and a touch of a missing key, have only read the store.
 * @param {Operation} operation
 * @param {Result} result
 */
const hasWritten = ({ op }, result) =>
  op !== 'get' && !result.error && (op !== 'touch' || result.expiresAt !== undefined);

/**
 * @template T
 * @param {Promise<T>} promise
 * @param {Request} request
 * @param {boolean} mayBeStored
 */
function awaitStorage(promise, request, mayBeStored) {
  if (request.timeout === Infinity && !request.signal) return promise;
  return within(promise, request, () => ({
    message: `IndexedDB took over ${request.timeout} ms; raise \`timeout\`, or wait for the Store's flush()`,
    mayBeStored,
  }));
}
