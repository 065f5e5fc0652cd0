// Carries a client's requests to a `Store` on the same thread.

import { newOperation } from '../client/arguments.mjs';
import { CLEARED, aborted } from '../client/errors.mjs';
import { digestOf } from '../client/live-list.mjs';
import { OwnWrites } from '../client/own-writes.mjs';
import { bytesOf } from '../client/value.mjs';
import { nextTask } from '../host.mjs';
import { Draft, exportSteps, importAtOnce, isFile, readFile } from './backup.mjs';
import { Clears } from './clears.mjs';
import { ImportQueue } from './import-queue.mjs';
import { listSteps, nextExpiry, readPatch } from './list-reader.mjs';
import { CallOrder } from './order.mjs';
import { Pacer } from './pacer.mjs';
import { isFailure } from './reply.mjs';
import { readPage, readWatched } from './request.mjs';
import { runInTasks } from './steps.mjs';
import { REAL_TIMERS, firstOf, timer, within } from './waiting.mjs';

/** @import { Backup, Failed, ImportMode, ImportResult, Operation, Request, Result, Transport } from '../client/transport.js' */
/** @import { Clear } from './clears.mjs' */
/** @import { Backend } from './backend.mjs' */
/** @import { Trigger } from './waiting.mjs' */

/** @typedef {{ backup: Backup, mode: ImportMode, clear: Clear | undefined }} ImportTask `clear` is set for a replacement. */

/** @implements {Transport} */
export class StoreTransport {
  addresses = 1;
  watchKeysMax = 1;
  watchWaitMs = Infinity;
  nextTask = nextTask;
  clears = new Clears();
  directWrites = new OwnWrites();
  /** A request that it has let through runs in a method whose name ends in `InTurn`. */
  #requests = new ImportQueue();
  #backend;
  #pacer = new Pacer();

  /** @param {Backend} backend */
  constructor(backend) {
    this.#backend = backend;
    this.order = new CallOrder({ isSaved: backend.saved !== undefined });
    this.description = backend.saved?.name ?? 'in memory';
  }

  checkOpen() {
    this.#backend.checkOpen();
  }

  /** @type {Transport['execute']} */
  execute(operations, request) {
    const kind = operations.every(({ op }) => op === 'get') ? 'read' : 'write';
    return this.#requests.run(kind, request, () => this.executeInTurn(operations, request));
  }

  /** @type {NonNullable<Transport['executeNow']>} */
  executeNow(operation, quorum) {
    if (!this.#requests.isIdle || this.#pacer.count()) return undefined;
    return this.#executeOne(operation, quorum);
  }

  /** @type {Transport['list']} */
  list(query, request) {
    return this.#requests.run('read', request, () => this.read(() => this.#readPage(query, request), request));
  }

  /** @type {Transport['watch']} */
  async watch([{ key, after }], _waitMs, { signal }) {
    while (!signal?.aborted) {
      if (this.#backend.saved?.staleness) return { changes: [] };
      const result = attempt(() => readWatched(this.#backend.cluster(), key));
      if (result.error) return result;
      if ((result.etag ?? 'none') !== after) return this.respond({ changes: [{ index: 0, result }] });
      const deadline = nextExpiry([result]);
      await this.#awaitChange((wake) => this.#backend.watches.add(key, { deadline, wake }), deadline, signal);
    }
    return { error: aborted(signal, false) };
  }

  /** @type {NonNullable<Transport['watchList']>} */
  async watchList(query, after, { signal, r }) {
    const backend = this.#backend;
    const { watches, saved } = backend;
    let mark = after?.mark;
    while (!signal?.aborted) {
      if (saved?.staleness) return {};
      const patch = attempt(() => mark && readPatch(backend, query, mark, r));
      if (!patch) {
        const whole = await runInTasks(listSteps(backend, query, r), { signal });
        if (whole.error) return whole;
        if (digestOf(whole.parts) !== after?.digest) return this.respond(whole);
        // The next round finds what was written meanwhile.
        mark = whole.mark;
        continue;
      }
      if (patch.error) return patch;
      if (patch.parts[0].length > 0 || !after?.mayWait) return this.respond(patch);
      const { deadline } = patch.mark;
      /** @type {Trigger} No write before the one that wakes it was in the range. */
      const written = (fire) => {
        const wake = () => {
          mark = { revision: watches.revision, deadline };
          fire();
        };
        return watches.addList(query, { deadline, wake });
      };
      mark = patch.mark;
      await this.#awaitChange(written, deadline, signal);
    }
    return { error: aborted(signal, false) };
  }

  /** @type {NonNullable<Transport['clear']>} */
  clear(request) {
    return this.#requests.run('write', request, () => this.clearInTurn(request));
  }

  /** @type {NonNullable<Transport['export']>} */
  export(prefix, request) {
    const steps = exportSteps(() => this.#backend.cluster(), prefix, request.r);
    const run = async () => this.respond(await runInTasks(steps, request));
    return this.#requests.run('read', request, () => this.read(run, request));
  }

  /** @type {NonNullable<Transport['import']>} */
  import(backup, mode, request) {
    return this.#requests.run('import', request, async () => {
      if (this.clears.hasEnded(request.startedAt, request.peer)) return { error: CLEARED };
      const clear = mode.replace ? this.clears.next(request) : undefined;
      const result = await this.importInTurn({ backup, mode, clear }, request);
      if (clear && !result.error) this.clears.latest = clear;
      return result;
    });
  }

  /** Ends the clients' writes in progress, because the `Store` itself has run a replacing import. */
  noteReplacement() {
    this.clears.latest = this.clears.next({ startedAt: this.order.now() });
    this.#backend.saved?.writer.saveReplacement(this.clears.latest);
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
   * @type {Transport['execute']}
   */
  async executeInTurn(operations, request) {
    return this.respond(this.executeAll(operations, request), operations.length);
  }

  /**
   * @protected
   * @type {NonNullable<Transport['clear']>}
   */
  async clearInTurn(request) {
    this.clears.latest = this.clears.next(request);
    let deleted = 0;
    const { error } = attempt(() => {
      const everything = { prefix: new Uint8Array(), reverse: false, values: false, limit: Infinity };
      for (const key of this.#backend.list(everything, {}).keys) {
        this.#backend.execute(newOperation('delete', bytesOf(key)), request);
        deleted += 1;
      }
      return {};
    });
    return this.respond({ error: error && { ...error, mayBeStored: error.mayBeStored || deleted > 0 } });
  }

  /**
   * @protected
   * @param {ImportTask} task
   * @param {Request} request
   * @returns {Promise<ImportResult>}
   */
  async importInTurn({ backup, mode }, request) {
    const limits = { timeout: Infinity, signal: request.signal };
    const file = isFile(backup)
      ? await within(readFile(backup), limits, () => ({ message: 'the file was not read', mayBeStored: false }))
      : { data: backup, error: undefined };
    if (file.error) return file;
    const [{ watches }, cluster, draft] = [this.#backend, () => this.#backend.cluster(), new Draft()];
    const { epoch, writes } = watches.revision;
    try {
      const { error } = await runInTasks(draft.steps(cluster, file.data, mode), request);
      if (error) return { error };
      // The methods of the `Store` itself cannot wait, and the draft lacks what they have done meanwhile.
      const isCurrent = watches.revision.epoch === epoch && watches.revision.writes === writes;
      return attempt(() => ({
        imported: isCurrent ? draft.finish(cluster()) : importAtOnce(cluster(), file.data, mode),
      }));
    } finally {
      watches.wakeAll();
      await runInTasks(draft.freeSteps(), {});
    }
  }

  /**
   * Runs a request that only reads.
   * @protected
   * @type {<T extends { error?: unknown }>(read: () => Promise<T>, request: Request) => Promise<T | Failed>}
   */
  read(read) {
    return read();
  }

  /**
   * @protected
   * @param {Operation[]} operations
   * @param {Request} request
   * @returns {Result[]}
   */
  executeAll(operations, request) {
    return operations.map((operation) => this.#executeOne(operation, request));
  }

  /**
   * @protected
   * @template T
   * @param {T} response
   * @param {number} [keys] How many the request has read or written.
   * @returns {T | Promise<T>}
   */
  respond(response, keys) {
    return this.#pacer.count(keys)?.then(() => response) ?? response;
  }

  /**
   * @param {Operation} operation
   * @param {Pick<Request, 'r' | 'w' | 'peer'>} request
   * @returns {Result}
   */
  #executeOne(operation, request) {
    if (this.clears.hasEnded(operation.startedAt, request.peer)) return { error: CLEARED };
    return attempt(() => this.#backend.execute(operation, request));
  }

  /** @type {Transport['list']} */
  async #readPage(query, { r }) {
    const page = attempt(() => readPage(this.#backend.cluster(), query, r));
    return this.respond(page, page.error ? 0 : page.keys.length);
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

/**
 * Calls the binding, and gives its failure as a result.
 * @template T
 * @param {() => T} binding
 * @returns {(T extends object ? T & { error?: undefined } : T) | Failed}
 */
function attempt(binding) {
  try {
    return /** @type {any} */ (binding());
  } catch (error) {
    if (isFailure(error)) return { error };
    throw error;
  }
}
