// One owner's access to a store's IndexedDB database. It reconnects when the browser closes the connection.
//
// Format 1 is version 1 of the database `ringlab:NAME`. Its object store `records` maps each percent-encoded key to that
// key's line of a backup, which the key's versions may follow (see `cluster/saved_versions.rs` in the core). Its object store
// `metadata` has the nodes and the settings, under the key `store`. The other keys there are those of `fence.mjs`, and
// `clear`, which says when the store was last emptied. They are optional, and a release that does not know one ignores it.

import { abortable } from '../waiting.mjs';
import { storageError, storeError } from './errors.mjs';
import { resultOf, whileOpen } from './events.mjs';
import { Fence } from './fence.mjs';
import { issueInSteps } from './long-write.mjs';

/** @import { ClientError } from '../../client/errors.mjs' */
/** @import { Durability, StoreOptions } from '../../store.js' */
/** @import { Clear } from '../clears.mjs' */

/** @typedef {Pick<StoreOptions, 'nodes' | 'virtualNodes' | 'settings'>} Metadata */
/** @typedef {[key: string, record: string | Metadata | undefined]} Change `undefined` deletes the record. */
/** @typedef {'cleared' | 'taken'} Loss The database was deleted, or has another owner. */
/** @typedef {{ signal: AbortSignal, onProgress?: (fraction?: number) => void }} Pacing */

/** The key of a change to the metadata. No record has it. */
export const METADATA = '';
/** The key of a change that deletes all records. Not even a decoded key has it, because it is not a byte. */
export const ALL_RECORDS = '\u2200';
/** For how long a check of ownership is trusted. Whoever replaces a running owner waits as long. */
export const LEASE_MS = 250;
const FORMAT_VERSION = 1;
const TABLES = ['records', 'metadata'];

export class Database {
  #fence = new Fence();
  /** @type {IDBDatabase | undefined} */
  #connection;
  /** @type {Promise<IDBDatabase> | undefined} */
  #connecting;
  #hasExisted = false;
  #isClosed = false;
  /** When the latest transaction that proved ownership began. */
  #confirmedAt = -Infinity;
  /** How many calls of `write` have begun, and the number of the latest one that has committed. */
  writes = { begun: 0, committed: 0 };
  /** @type {ClientError | undefined} What every call throws after a loss. */
  loss;
  /** @type {Clear | undefined} Is saved with a change to `ALL_RECORDS`, for the next owner, unless there is no space. */
  lastClear;
  /** @type {(loss: Loss) => void} */
  onLoss = () => {};

  /**
   * Connects when it is first used.
   * @param {string} name
   * @param {Durability} [durability] That of the writes which name none.
   */
  constructor(name, durability = 'strict') {
    this.name = name;
    this.durability = durability;
  }

  /** @param {string} name */
  static delete(name) {
    return resultOf(indexedDB.deleteDatabase(idOf(name)));
  }

  get hasLease() {
    return !this.loss && performance.now() - this.#confirmedAt < LEASE_MS;
  }

  get seed() {
    return this.#fence.seed;
  }

  /** Becomes the owner. */
  async claim() {
    await this.#retrying(() => this.#transact({}, (_, metadata) => this.#fence.claim(metadata))).catch((error) => {
      if (!isOverQuota(error)) throw error;
      // A full store must still open. Its first put that fits completes the claim.
      return this.#transact({}, (_, metadata) => this.#fence.evict(metadata));
    });
  }

  /** Finds out whether there has been a loss. If IndexedDB does not work, that stays unknown. */
  async confirm() {
    const start = performance.now();
    await this.#retrying(() =>
      this.#transact({ mode: 'readonly' }, (_, metadata) => {
        this.#fence.check(metadata, (isOwner) => (isOwner ? (this.#confirmedAt = start) : this.#lose('taken')));
        metadata.transaction.commit?.();
      }),
    ).catch(() => {});
  }

  /**
   * Gives the results of the requests that `issue` makes.
   * @param {(records: IDBObjectStore, metadata: IDBObjectStore) => IDBRequest[]} issue
   * @returns {Promise<any[]>}
   */
  read(issue) {
    return this.#retrying(async () => {
      const transaction = (this.#connection ?? (await this.#connect())).transaction(TABLES);
      return whileOpen(transaction.db, Promise.all(issue(...tablesOf(transaction)).map(resultOf)));
    });
  }

  /**
   * Commits all of the changes or none. If it throws `loss` itself, the changes were certainly not committed.
   * @param {Change[]} changes
   * @param {Durability | undefined} durability
   */
  async write(changes, durability) {
    const [start, number] = [performance.now(), (this.writes.begun += 1)];
    const needsSpace = changes.some(([, record]) => record !== undefined);
    let isUncertain = false;
    if (this.loss) throw this.loss;
    if (this.#fence.isClaimed) {
      try {
        await this.writeAtOnce(changes, durability);
        [this.#confirmedAt, this.writes.committed] = [start, number];
        return;
      } catch (/** @type {any} */ error) {
        if (isOverQuota(error) && needsSpace) throw error;
        isUncertain = error?.name !== 'ConstraintError';
      }
    }
    // Unlike the constraint, this needs no space, and tells a loss from other failures.
    await this.#retrying(() => this.#checkAndWrite(changes, needsSpace, durability)).catch((error) => {
      if (!this.loss) throw error;
      throw isUncertain || !this.#fence.isClaimed ? lossError(this.name, true) : this.loss;
    });
    this.writes.committed = number;
  }

  /**
   * Like `write`, for more changes than one task should issue. Until the last is issued, the signal aborts the transaction.
   * @param {Change[]} changes
   * @param {Clear | undefined} clear The new `lastClear`, if any.
   * @param {Pacing & { durability?: Durability }} options
   */
  async writeInSteps(changes, clear, { signal, onProgress, durability }) {
    const number = (this.writes.begun += 1);
    let [mayHaveCommitted, unlisten] = [false, () => {}];
    const attempt = () => {
      let isIssued = false;
      return this.#transact({ durability, signal }, (records, metadata, abort) => {
        signal.throwIfAborted();
        const stop = () => abort(signal.reason);
        signal.addEventListener('abort', stop);
        unlisten = () => signal.removeEventListener('abort', stop);
        /** @type {Parameters<typeof issueInSteps>[2]} */
        const issue = (part, position) => {
          apply(part, records, metadata, clear ?? this.lastClear);
          onProgress?.(position / (changes.length + 1));
          if (position < changes.length) return;
          unlisten();
          isIssued = true;
          this.#commit(metadata, true);
        };
        this.#fence.check(metadata, (isOwner) =>
          isOwner ? issueInSteps(changes, records, issue, abort) : abort(this.#lose('taken')),
        );
      }).catch((error) => {
        unlisten();
        // A quota error proves that this attempt stored nothing, but says nothing of an earlier one.
        mayHaveCommitted ||= isIssued && !isOverQuota(error);
        throw error;
      });
    };
    await this.#retrying(attempt, signal).catch((error) => {
      if (!mayHaveCommitted) throw this.loss ?? error;
      throw this.loss
        ? lossError(this.name, true)
        : Object.assign(storageError(this.name, error), { mayBeStored: true });
    });
    [this.lastClear, this.writes.committed] = [clear ?? this.lastClear, number];
  }

  /**
   * Hands a transaction to the browser, which completes it even if the page runs no other task.
   * @param {Change[]} changes
   * @param {Durability | undefined} durability
   */
  writeAtOnce(changes, durability) {
    if (!this.#fence.isClaimed) return this.#checkAndWrite(changes, false, durability);
    return this.#transact({ durability }, (records, metadata) => {
      this.#fence.guard(metadata);
      apply(changes, records, metadata, this.lastClear);
      records.transaction.commit?.();
    });
  }

  /** Transactions that have begun still complete. */
  close() {
    this.#isClosed = true;
    this.#disconnect();
  }

  /**
   * @param {Change[]} changes
   * @param {boolean} mayUseSpace
   * @param {Durability | undefined} durability
   */
  #checkAndWrite(changes, mayUseSpace, durability) {
    return this.#transact({ durability }, (records, metadata, abort) =>
      this.#fence.check(metadata, (isOwner) => {
        try {
          if (!isOwner) throw this.#lose('taken');
          apply(changes, records, metadata, mayUseSpace ? this.lastClear : undefined);
          this.#commit(metadata, mayUseSpace);
        } catch (error) {
          abort(error);
        }
      }),
    );
  }

  /**
   * @param {IDBObjectStore} metadata
   * @param {boolean} mayClaim Whether to complete a claim that a full quota has prevented.
   */
  #commit(metadata, mayClaim) {
    if (mayClaim && !this.#fence.isClaimed) this.#fence.claim(metadata);
    else metadata.transaction.commit?.();
  }

  /**
   * @param {{ mode?: IDBTransactionMode, durability?: Durability, signal?: AbortSignal }} options
   *   The signal ends the wait for a connection.
   * @param {(records: IDBObjectStore, metadata: IDBObjectStore, abort: (error: unknown) => void) => void} issue
   */
  async #transact({ mode = 'readwrite', durability = this.durability, signal }, issue) {
    const connection = this.#connection ?? (await abortable(this.#connect(), signal));
    const transaction = connection.transaction(TABLES, mode, { durability });
    const ended = new Promise((resolve, reject) => {
      /** @type {DOMException | null | undefined} After `commit`, WebKit has the cause only on the request. */
      let cause;
      /** @param {unknown} error */
      const abort = (error) => {
        reject(error);
        transaction.abort();
      };
      transaction.onerror = ({ target }) => void (cause ??= /** @type {IDBRequest} */ (target).error);
      transaction.onabort = () =>
        reject(transaction.error ?? cause ?? new DOMException('a transaction was aborted', 'AbortError'));
      try {
        issue(...tablesOf(transaction), abort);
      } catch (error) {
        abort(error);
      }
      transaction.oncomplete = () => (cause ? reject(cause) : resolve(undefined));
    });
    await whileOpen(connection, ended);
  }

  /**
   * Tries once more on a new connection, because a browser can break one without closing it.
   * @template T
   * @param {() => Promise<T>} attempt
   * @param {AbortSignal} [signal] Aborts the attempt, which is then no reason to retry.
   */
  #retrying(attempt, signal) {
    return attempt().catch((error) => {
      if (isOverQuota(error) || signal?.aborted) throw error;
      this.#disconnect();
      return attempt();
    });
  }

  #connect() {
    return (this.#connecting ??= this.#open().finally(() => (this.#connecting = undefined)));
  }

  async #open() {
    if (this.#isClosed) throw this.loss ?? lossError(this.name, true);
    const request = indexedDB.open(idOf(this.name), FORMAT_VERSION);
    request.onupgradeneeded = () => {
      if (this.#hasExisted) this.#lose('cleared');
      if (this.#isClosed) request.transaction?.abort();
      else for (const table of TABLES) request.result.createObjectStore(table);
    };
    const connection = await resultOf(request);
    connection.onversionchange = ({ newVersion }) => (newVersion === null ? this.#lose('cleared') : this.#disconnect());
    connection.onclose = () => {
      this.#disconnect();
      this.confirm();
    };
    [this.#connection, this.#hasExisted] = [connection, true];
    if (this.#isClosed) this.#disconnect();
    return connection;
  }

  #disconnect() {
    this.#connection?.close();
    [this.#connection, this.#confirmedAt] = [undefined, -Infinity];
  }

  /** @param {Loss} loss */
  #lose(loss) {
    this.loss ??= lossError(this.name, false);
    if (!this.#isClosed) {
      this.close();
      this.onLoss(loss);
    }
    return this.loss;
  }
}

/** @param {string} name */
const idOf = (name) => `ringlab:${name}`;

/** @param {any} error */
export const isOverQuota = (error) => error?.name === 'QuotaExceededError';

/** @type {(transaction: IDBTransaction) => [records: IDBObjectStore, metadata: IDBObjectStore]} */
const tablesOf = (transaction) => [transaction.objectStore('records'), transaction.objectStore('metadata')];

/**
 * @param {string} name
 * @param {boolean} mayBeStored
 */
function lossError(name, mayBeStored) {
  const problem = 'was cleared, or taken over by another page, while this page was using it; read it again';
  return storeError(name, 'unavailable', problem, { mayBeStored });
}

/**
 * @param {Change[]} changes
 * @param {IDBObjectStore} records
 * @param {IDBObjectStore} metadata
 * @param {Clear | undefined} clear
 */
function apply(changes, records, metadata, clear) {
  for (const [key, record] of changes) {
    if (key === METADATA) metadata.put(record, 'store');
    else if (key === ALL_RECORDS) {
      records.clear();
      if (clear) metadata.put(clear, 'clear');
    } else if (record === undefined) records.delete(key);
    else records.put(record, key);
  }
}
