// Commits a store's changes to its database. One batch is written at a time, and the writes made meanwhile share the next.

import { abortable } from '../waiting.mjs';
import { ALL_RECORDS, METADATA } from './database.mjs';
import { storageError, toFailure } from './errors.mjs';
import { isLeaving } from './page.mjs';

/** @import { RinglabStore as RawStore } from '#wasm' */
/** @import { ClientError } from '../../client/errors.mjs' */
/** @import { Failure } from '../../client/transport.js' */
/** @import { Durability } from '../../store.js' */
/** @import { Clear } from '../clears.mjs' */
/** @import { Change, Database, Metadata, Pacing } from './database.mjs' */

/**
 * @typedef {object} Batch
 * @property {Promise<Map<string, Failure>>} failures By the `nameOf` each key that was not saved.
 * @property {(Uint8Array | string)[]} awaited The keys whose failure a client will report.
 * @property {Durability} [durability] The strictest that a client has asked for. By default it is the database's.
 * @property {boolean} [isFlush] Whether a caller will report any failure.
 * @property {boolean} [isRetry] Whether it also tries the writes that have failed before.
 * @property {boolean} [wasHurried] Whether `hurry` may have saved some of it.
 */

/** The shortest time between two unrequested retries. */
const RETRY_INTERVAL_MS = 1000;
/** After this many refused transactions, the rest of a batch fails without being tried apart. */
const REFUSALS_MAX = 32;
/** The record of a change to `ALL_RECORDS` that must not be saved without the changes that follow it. */
const REPLACEMENT = 'replacement';

export class Writer {
  #database;
  /** @type {RawStore | undefined} */
  #cluster;
  /** @type {Map<Change[0], Change[1]>} What the next batch writes, beside what the cluster has tracked. */
  #pending = new Map();
  /** @type {Map<string, { change: Change, error: ClientError }>} Kept apart, so that they cannot make later writes fail. */
  #failed = new Map();
  #failedAt = 0;
  /** @type {Batch | undefined} The batch that has yet to start. */
  #next;
  /** @type {Promise<unknown> | undefined} Resolves once the changes so far have been tried. Undefined if they have. */
  busy;
  /** @type {ClientError | undefined} Why a write failed that nobody was waiting for, until a flush has reported or saved it. */
  unreported;
  /** @type {ClientError | undefined} What a write throws during an import. */
  #refusal;
  /** @type {Promise<void> | undefined} Resolves when that import has ended. */
  importing;
  /** Whether `busy` waits for an import, which has not changed the cluster yet. */
  isWritingImport = false;

  /**
   * @param {Database} database
   * @param {RawStore} cluster It must track its changes.
   */
  constructor(database, cluster) {
    this.#database = database;
    this.#cluster = cluster;
  }

  /** @param {Metadata} metadata Is saved with the next batch. */
  setMetadata(metadata) {
    this.#pending.set(METADATA, metadata);
  }

  /** Must precede each write to the cluster. It has the write committed soon, with those that follow before the next microtask. */
  schedule() {
    if (this.#refusal) throw this.#refusal;
    this.#nextBatch();
  }

  /** Has the values that have expired deleted soon. */
  saveExpiries() {
    this.#nextBatch();
  }

  /**
   * Makes `schedule` throw during an import, whose draft would lack the write. Gives a function that ends this.
   * @param {ClientError} refusal
   */
  refuseWrites(refusal) {
    let end = () => {};
    [this.#refusal, this.importing] = [refusal, new Promise((resolve) => (end = resolve))];
    return () => {
      this.#refusal = this.importing = undefined;
      end();
    };
  }

  /**
   * Waits until the changes so far have been tried, and gives the failure of each of `keys`, if any.
   * @param {(Uint8Array | string)[]} keys
   * @param {Durability} [durability]
   */
  async commit(keys, durability = this.#database.durability) {
    const batch = this.#nextBatch();
    if (batch.durability !== 'strict') batch.durability = durability;
    batch.awaited.push(...keys);
    const failures = await batch.failures;
    return failures.size === 0 ? [] : keys.map((key) => failures.get(nameOf(key)) ?? failures.get(ALL_RECORDS));
  }

  /**
   * Waits until a key's present state has been committed. If that has failed before, tries it again.
   * @param {Uint8Array} key
   * @returns {Promise<{ error: Failure } | undefined>}
   */
  async ensureSaved(key) {
    if (!this.isWritingImport) await this.busy;
    const names = [nameOf(key), ALL_RECORDS];
    const failure = () => [...this.#failed].find(([failed]) => names.includes(nameOf(failed)))?.[1].error;
    if (failure()) await this.retry();
    const error = failure();
    return error && { error: toFailure(error, false) };
  }

  /**
   * Replaces the changes so far with one that deletes all records, and gives its failure, if any.
   * @param {RawStore} cluster The empty one, whose changes follow.
   * @param {Clear} clear
   * @param {Durability | undefined} durability
   */
  async clear(cluster, clear, durability) {
    this.#cluster = cluster;
    this.#restart(clear, undefined);
    return (await this.commit([ALL_RECORDS], durability))[0];
  }

  /**
   * Has all records replaced with the cluster's tracked changes, in one transaction.
   * @param {Clear} clear
   */
  saveReplacement(clear) {
    this.#restart(clear, REPLACEMENT);
  }

  /**
   * Commits the records of an import in one transaction, between two batches. If that fails, nothing of it is kept.
   * @template T
   * @param {Map<string, string | undefined>} records
   * @param {Clear | undefined} clear Given if they replace all others.
   * @param {Pacing & { durability?: Durability }} options
   * @param {(isAttached: boolean) => T} onCommit Applies the import to the cluster, unless that has been freed.
   */
  async writeImport(records, clear, options, onCommit) {
    while (this.busy) await abortable(this.busy, options.signal);
    /** @type {Change[]} A failed clear has to be saved first, with the writes that followed it. */
    const first = clear || this.#failed.has(ALL_RECORDS) ? [[ALL_RECORDS, undefined]] : [];
    const retries = !clear && first.length > 0 ? this.#failedChanges() : [];
    let end = () => {};
    const turn = new Promise((resolve) => (end = () => resolve(undefined)));
    [this.busy, this.isWritingImport] = [turn, true];
    try {
      await this.#database.writeInSteps([...first, ...retries, ...records], clear, options);
      for (const key of this.#failed.keys())
        if (key !== METADATA && (first.length > 0 || records.has(key))) this.#failed.delete(key);
      // Only expiries can be pending, and those are of the former data.
      this.#pending = new Map(this.#pendingMetadata());
      return onCommit(this.#cluster !== undefined);
    } finally {
      this.isWritingImport = false;
      if (this.busy === turn) this.busy = undefined;
      end();
    }
  }

  /** Tries every unsaved write, and tells whether any remain. */
  async retry() {
    await Object.assign(this.#nextBatch(), { isRetry: true }).failures;
    return this.#failed.size > 0;
  }

  async flush() {
    await Object.assign(this.#nextBatch(), { isFlush: true, isRetry: true }).failures;
    this.unreported = undefined;
    for (const { error } of this.#failed.values()) throw error;
  }

  /** Writes the next batch ahead of its turn, for a page that is leaving. If the page lives on, that turn gives the outcome. */
  hurry() {
    if (!this.#next || this.isWritingImport) return;
    const isWritten = this.#next.wasHurried && !this.#pending.has(ALL_RECORDS);
    const changes = [...(isWritten ? this.#pendingMetadata() : this.#pending), ...this.#takeChanges()];
    this.#next.wasHurried = true;
    if (changes.length > 0) this.#database.writeAtOnce(changes, this.#next.durability).catch(() => {});
  }

  /** Takes the cluster's last changes, so that it can be freed at once. */
  detach() {
    try {
      if (isLeaving()) this.hurry();
      this.#takeChanges();
    } catch {
      // The WebAssembly has trapped, which the call that caused it has reported.
    }
    this.#cluster = undefined;
  }

  #nextBatch() {
    if (!this.#next) {
      /** @type {Batch} */
      const batch = { failures: Promise.resolve(this.busy).then(() => this.#run(batch)), awaited: [] };
      [this.#next, this.busy] = [batch, batch.failures];
    }
    if (isLeaving()) Promise.resolve().then(() => this.hurry());
    return this.#next;
  }

  /**
   * Replaces the pending changes with one that deletes all records.
   * @param {Clear} clear
   * @param {typeof REPLACEMENT | undefined} record
   */
  #restart(clear, record) {
    this.#database.lastClear = clear;
    this.#pending = new Map([[ALL_RECORDS, record], ...this.#pendingMetadata()]);
  }

  #pendingMetadata() {
    return [...this.#pending].filter(([key]) => key === METADATA);
  }

  #failedChanges() {
    return Array.from(this.#failed.values(), ({ change }) => change);
  }

  #takeChanges() {
    /** @type {Map<string, string | undefined>} */
    const changes = new Map();
    this.#cluster?.takeChanges(changes);
    changes.forEach((record, key) => this.#pending.set(key, record));
    return changes;
  }

  /** @param {Batch} batch */
  async #run(batch) {
    this.#next = undefined;
    try {
      this.#takeChanges();
    } catch (cause) {
      this.busy = undefined;
      throw storageError(this.#database.name, cause);
    }
    if (this.#pending.has(ALL_RECORDS)) {
      for (const key of this.#failed.keys()) if (key !== METADATA) this.#failed.delete(key);
    } else if (this.#failed.has(ALL_RECORDS)) {
      // A failed clear has to be saved first, because it would otherwise delete the writes that followed it.
      this.#pending = new Map([[ALL_RECORDS, undefined], ...this.#failedChanges(), ...this.#pending]);
    }
    const changes = [...this.#pending];
    this.#pending.clear();
    for (const [key] of changes) this.#failed.delete(key);
    const retries = batch.isRetry ? this.#failedChanges() : [];
    await this.#save(changes, batch.durability);
    await this.#save(retries, batch.durability);
    if (this.#failed.size === 0) this.unreported = undefined;
    else if (!batch.isRetry && performance.now() - this.#failedAt > RETRY_INTERVAL_MS) this.#nextBatch().isRetry = true;
    if (this.busy === batch.failures) this.busy = undefined;
    return this.#report(batch, changes);
  }

  /**
   * Saves as many of the changes as it can. A refused transaction is split: the deletes go first, and the largest records last.
   * @param {Change[]} changes
   * @param {Durability | undefined} durability
   */
  async #save(changes, durability) {
    const parts = changes.length > 0 ? [changes] : [];
    for (let refusals = 0, part; (part = parts.pop());) {
      try {
        await this.#database.write(part, durability);
        for (const [key] of part) this.#failed.delete(key);
      } catch (cause) {
        refusals += 1;
        if (part.length > 1 && part[0][1] !== REPLACEMENT && refusals < REFUSALS_MAX && !this.#database.loss) {
          part.sort((one, other) => sizeOf(one) - sizeOf(other));
          const firstPut = part.findIndex((change) => sizeOf(change) > 0);
          const middle = firstPut > 0 ? firstPut : part.length >> 1;
          parts.push(part.slice(middle), part.slice(0, middle));
        } else {
          const error = storageError(this.#database.name, cause);
          // Nothing may be saved after a clear that has failed.
          if (part[0][0] === ALL_RECORDS) part = [part, ...parts.splice(0)].flat();
          for (const change of part) this.#failed.set(change[0], { change, error });
          this.#failedAt = performance.now();
        }
      }
    }
  }

  /**
   * Gives the failures of a batch, and logs one if nobody will be told of it.
   * @param {Batch} batch
   * @param {Change[]} changes
   */
  #report({ awaited, isFlush, wasHurried }, changes) {
    /** @type {Map<string, Failure>} */
    const failures = new Map();
    if (this.#failed.size === 0) return failures;
    const reported = new Set(awaited.map(nameOf));
    let unreported;
    for (const [key] of changes) {
      const { error } = this.#failed.get(key) ?? {};
      if (!error) continue;
      failures.set(nameOf(key), toFailure(error, wasHurried || error !== this.#database.loss));
      if (!isFlush && !reported.has(nameOf(key))) unreported = error;
    }
    if (unreported) console.error((this.unreported = unreported));
    return failures;
  }
}

/** @param {Change} change */
const sizeOf = ([, record]) => (typeof record === 'string' ? record.length : Number(record !== undefined));

/**
 * Gives a string with one character for each byte of a key.
 * @param {Uint8Array | string} key Its bytes, or its percent-encoded form.
 */
function nameOf(key) {
  if (typeof key !== 'string') return String.fromCharCode(...key);
  return key.replace(/%(..)/g, (_, digits) => String.fromCharCode(parseInt(digits, 16)));
}
