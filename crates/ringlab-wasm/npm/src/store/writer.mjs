// Commits a store's changes to its database. One transaction runs at a time, and the writes made meanwhile share the next.

import { storageError } from './database.mjs';

/** @import { Store as RawStore } from '#wasm' */
/** @import { ClientError } from '../client/errors.mjs' */
/** @import { Changes, Database, Metadata } from './database.mjs' */

/** @typedef {{ outcome: Promise<ClientError | undefined>, isAwaited: boolean }} Transaction */

export class Writer {
  #database;
  /** @type {RawStore | undefined} */
  #cluster;
  #metadata;
  /** @type {Metadata | undefined} */
  #savedMetadata;
  /** @type {Changes} What the next transaction writes, beside what the cluster has tracked. */
  #pending = new Map();
  /**
   * @type {Changes} The writes whose failure a caller has been told of. Only `flush` tries them again, because on a full
   * disk they would make every transaction fail, even one that frees space.
   */
  #failed = new Map();
  /** @type {Transaction | undefined} The transaction that has yet to start. */
  #next;
  /** @type {Promise<unknown>} */
  #last = Promise.resolve();
  #hasWarned = false;

  /**
   * @param {Database} database
   * @param {RawStore} cluster
   * @param {Metadata} metadata As it is in the database.
   */
  constructor(database, cluster, metadata) {
    this.#database = database;
    this.#cluster = cluster;
    this.#metadata = this.#savedMetadata = metadata;
    cluster.trackChanges();
  }

  /** @param {Metadata['nodes']} nodes */
  setNodes(nodes) {
    this.#metadata = { ...this.#metadata, nodes };
  }

  /** Has the changes so far committed soon. */
  schedule() {
    if (!this.#next) {
      /** @type {Transaction} */
      const next = { outcome: this.#last.then(() => this.#run(next)), isAwaited: false };
      [this.#next, this.#last] = [next, next.outcome];
    }
    return this.#next;
  }

  /** Waits until the changes so far are committed, and gives the error if they are not. */
  commit() {
    const transaction = this.schedule();
    transaction.isAwaited = true;
    return transaction.outcome;
  }

  async flush() {
    let error = await this.commit();
    while (!error && this.#failed.size > 0) {
      this.#pending = new Map([...this.#failed, ...this.#pending]);
      this.#failed.clear();
      error = await this.commit();
    }
    if (error) throw error;
  }

  /** Takes the cluster's last changes, so that it can be freed at once. Commits them, and closes the database. */
  close() {
    try {
      this.#takeChanges();
    } catch {
      // The WebAssembly has trapped, which the call that caused it has reported.
    }
    this.#cluster = undefined;
    return this.flush().finally(() => this.#database.close());
  }

  #takeChanges() {
    this.#cluster?.takeChanges(this.#pending);
    if (this.#failed.size > 0) for (const key of this.#pending.keys()) this.#failed.delete(key);
  }

  /** @param {Transaction} transaction */
  async #run(transaction) {
    this.#next = undefined;
    const metadata = this.#metadata === this.#savedMetadata ? undefined : this.#metadata;
    /** @type {Changes} */
    let changes = new Map();
    try {
      this.#takeChanges();
      [changes, this.#pending] = [this.#pending, changes];
      if (changes.size > 0 || metadata) await this.#database.write(changes, metadata);
      this.#savedMetadata = metadata ?? this.#savedMetadata;
      this.#hasWarned = false;
      return undefined;
    } catch (cause) {
      const error = storageError(this.#database.name, cause);
      const unsaved = transaction.isAwaited ? this.#failed : this.#pending;
      for (const [key, record] of changes) if (!this.#pending.has(key)) unsaved.set(key, record);
      if (!transaction.isAwaited && !this.#hasWarned) console.error(error);
      this.#hasWarned = true;
      return error;
    }
  }
}
