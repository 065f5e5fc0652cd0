// Commits a store's changes to its database. One batch is written at a time, and the writes made meanwhile share the next.

import { ALL_RECORDS, METADATA } from './database.mjs';
import { storageError, toFailure } from './errors.mjs';
import { isLeaving } from './page.mjs';

/** @import { Store as RawStore } from '#wasm' */
/** @import { ClientError } from '../../client/errors.mjs' */
/** @import { Failure } from '../../client/transport.js' */
/** @import { Change, Database, Metadata } from './database.mjs' */

/**
 * @typedef {object} Batch
 * @property {Promise<Map<string, Failure>>} failures By the `nameOf` each key that was not saved.
 * @property {(Uint8Array | string)[]} awaited The keys whose failure a client will report.
 * @property {boolean} [isFlush] Whether a caller will report any failure.
 * @property {boolean} [isRetry] Whether it also tries the writes that have failed before.
 * @property {boolean} [wasHurried] Whether `hurry` may have saved some of it.
 */

/** The shortest time between two unrequested retries. */
const RETRY_INTERVAL_MS = 1000;
/** After this many refused transactions, the rest of a batch fails without being tried apart. */
const REFUSALS_MAX = 32;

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

  /** Has the changes so far committed soon, with those that follow before the next microtask. */
  schedule() {
    if (!this.#next) {
      /** @type {Batch} */
      const batch = { failures: Promise.resolve(this.busy).then(() => this.#run(batch)), awaited: [] };
      [this.#next, this.busy] = [batch, batch.failures];
    }
    if (isLeaving()) Promise.resolve().then(() => this.hurry());
    return this.#next;
  }

  /**
   * Waits until the changes so far have been tried, and gives the failure of each of `keys`, if any.
   * @param {(Uint8Array | string)[]} keys
   */
  async commit(keys) {
    const batch = this.schedule();
    batch.awaited.push(...keys);
    const failures = await batch.failures;
    return failures.size === 0 ? [] : keys.map((key) => failures.get(nameOf(key)) ?? failures.get(ALL_RECORDS));
  }

  /**
   * Replaces the changes so far with one that deletes all records, and gives its failure, if any.
   * @param {RawStore} cluster The empty one, whose changes follow.
   */
  async clear(cluster) {
    this.#cluster = cluster;
    const metadata = [...this.#pending].filter(([key]) => key === METADATA);
    this.#pending = new Map([[ALL_RECORDS, undefined], ...metadata]);
    return (await this.commit([ALL_RECORDS]))[0];
  }

  /** Tries every unsaved write, and tells whether any remain. */
  async retry() {
    await Object.assign(this.schedule(), { isRetry: true }).failures;
    return this.#failed.size > 0;
  }

  async flush() {
    await Object.assign(this.schedule(), { isFlush: true, isRetry: true }).failures;
    this.unreported = undefined;
    for (const { error } of this.#failed.values()) throw error;
  }

  /** Writes the next batch ahead of its turn, for a page that is leaving. If the page lives on, that turn gives the outcome. */
  hurry() {
    if (!this.#next) return;
    const metadata = [...this.#pending].filter(([key]) => key === METADATA);
    const isWritten = this.#next.wasHurried && !this.#pending.has(ALL_RECORDS);
    const changes = [...(isWritten ? metadata : this.#pending), ...this.#takeChanges()];
    this.#next.wasHurried = true;
    if (changes.length > 0) this.#database.writeAtOnce(changes).catch(() => {});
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
      const failed = Array.from(this.#failed.values(), ({ change }) => change);
      this.#pending = new Map([[ALL_RECORDS, undefined], ...failed, ...this.#pending]);
    }
    const changes = [...this.#pending];
    this.#pending.clear();
    for (const [key] of changes) this.#failed.delete(key);
    const retries = batch.isRetry ? Array.from(this.#failed.values(), ({ change }) => change) : [];
    await this.#save(changes);
    await this.#save(retries);
    if (this.#failed.size === 0) this.unreported = undefined;
    else if (!batch.isRetry && performance.now() - this.#failedAt > RETRY_INTERVAL_MS) this.schedule().isRetry = true;
    if (this.busy === batch.failures) this.busy = undefined;
    return this.#report(batch, changes);
  }

  /**
   * Saves as many of the changes as it can. A refused transaction is split: the deletes go first, and the largest records last.
   * @param {Change[]} changes
   */
  async #save(changes) {
    const parts = changes.length > 0 ? [changes] : [];
    for (let refusals = 0, part; (part = parts.pop());) {
      try {
        await this.#database.write(part);
        for (const [key] of part) this.#failed.delete(key);
      } catch (cause) {
        refusals += 1;
        if (part.length > 1 && refusals < REFUSALS_MAX && !this.#database.loss) {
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
