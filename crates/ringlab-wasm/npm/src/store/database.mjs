// A store's IndexedDB database, and the Web Lock of the tab that owns it.
//
// Format 1 is version 1 of the database `ringlab:NAME`. Its object store `records` maps each percent-encoded key to that
// key's line of a backup. Its object store `metadata` has the nodes and the settings, under the key `store`.

import { ClientError, invalidArgument } from '../client/errors.mjs';

/** @import { StoreOptions } from '../store.js' */

/** @typedef {Pick<StoreOptions, 'nodes' | 'virtualNodes' | 'settings'>} Metadata */
/** @typedef {Map<string, string | undefined>} Changes The new record of each key, or `undefined` to delete it. */
/** @typedef {{ wait?: boolean, signal?: AbortSignal }} LockOptions */

const FORMAT_VERSION = 1;
const RECORDS_PER_READ = 1000;
/** A page that is being reloaded can still hold the lock when its successor starts. */
const LOCK_GRACE_MS = 1000;

export class Database {
  #connection;
  #unlock;

  /**
   * @param {string} name
   * @param {IDBDatabase} connection
   * @param {() => Promise<unknown>} unlock
   */
  constructor(name, connection, unlock) {
    this.name = name;
    this.#connection = connection;
    this.#unlock = unlock;
    connection.onversionchange = () => connection.close();
  }

  /**
   * @param {string} name
   * @param {LockOptions} options
   */
  static async open(name, options) {
    const unlock = await lock(name, options);
    try {
      const request = indexedDB.open(idOf(name), FORMAT_VERSION);
      request.onupgradeneeded = () => ['records', 'metadata'].forEach((it) => request.result.createObjectStore(it));
      return new Database(name, await resultOf(request), unlock);
    } catch (cause) {
      await unlock();
      throw storageError(name, cause);
    }
  }

  /**
   * @param {string} name
   * @param {LockOptions} options
   */
  static async delete(name, options) {
    const unlock = await lock(name, options);
    try {
      await resultOf(indexedDB.deleteDatabase(idOf(name)));
    } catch (cause) {
      throw storageError(name, cause);
    } finally {
      await unlock();
    }
  }

  /** @returns {Promise<unknown>} */
  metadata() {
    return resultOf(this.#connection.transaction('metadata').objectStore('metadata').get('store'));
  }

  /**
   * Reads all records, a part at a time, so that the page stays responsive.
   * @param {(key: IDBValidKey, record: unknown) => void} visit
   */
  async forEach(visit) {
    /** @type {IDBKeyRange | undefined} */
    let range;
    for (;;) {
      const store = this.#connection.transaction('records').objectStore('records');
      const requests = [store.getAllKeys(range, RECORDS_PER_READ), store.getAll(range, RECORDS_PER_READ)];
      const [keys, records] = await Promise.all(requests.map(resultOf));
      keys.forEach((key, index) => visit(key, records[index]));
      if (keys.length < RECORDS_PER_READ) return;
      range = IDBKeyRange.lowerBound(keys.at(-1), true);
    }
  }

  /**
   * Commits all of the changes or none.
   * @param {Changes} changes
   * @param {Metadata} [metadata]
   * @returns {Promise<unknown>}
   */
  write(changes, metadata) {
    return new Promise((resolve, reject) => {
      const transaction = this.#connection.transaction(metadata ? ['records', 'metadata'] : 'records', 'readwrite');
      transaction.oncomplete = resolve;
      transaction.onabort = () => reject(transaction.error);
      try {
        const records = transaction.objectStore('records');
        changes.forEach((record, key) => (record === undefined ? records.delete(key) : records.put(record, key)));
        if (metadata) transaction.objectStore('metadata').put(metadata, 'store');
      } catch (error) {
        reject(error);
        transaction.abort();
      }
    });
  }

  async close() {
    this.#connection.close();
    await this.#unlock();
  }
}

/**
 * Explains an exception of the browser.
 * @param {string} name
 * @param {any} cause
 */
export function storageError(name, cause) {
  /** @type {Record<string, [string, string]>} */
  const known = {
    QuotaExceededError: [
      'disk_full',
      "has reached this site's quota; delete keys or free disk space, and call flush()",
    ],
    VersionError: ['newer_format', 'was saved by a newer release of ringlab; reload the page, or upgrade the package'],
    SecurityError: ['storage_denied', 'may not use storage here; allow this site to save data, or use new Store()'],
  };
  const [code, problem] = known[cause?.name] ?? [
    'storage_failed',
    `cannot use IndexedDB (${cause?.message ?? 'a transaction was aborted'}); if the store is open, keep its data with ` +
      'export(). Check that this site may save data, and reload the page',
  ];
  return new ClientError(code, `the store ${JSON.stringify(name)} ${problem}`, { cause });
}

/** @param {string} name */
const idOf = (name) => `ringlab:${name}`;

/**
 * @template T
 * @param {IDBRequest<T>} request
 * @returns {Promise<T>}
 */
function resultOf(request) {
  return new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });
}

/**
 * Takes the store's lock, and gives a function that releases it.
 * @param {string} name
 * @param {LockOptions} options
 */
async function lock(name, { wait = false, signal }) {
  if (typeof name !== 'string' || name === '') throw invalidArgument("a store's name", 'a string such as "shop"', name);
  if (!('indexedDB' in globalThis) || !globalThis.navigator?.locks) {
    throw new ClientError(
      'unsupported',
      'a saved store needs IndexedDB and Web Locks, which browsers have on https and on localhost. Elsewhere, use ' +
        "new Store() and save its export(), or run the server, `ringlab serve`, and use 'ringlab/client'",
    );
  }
  /** @type {(options: globalThis.LockOptions) => Promise<(() => Promise<unknown>) | undefined>} */
  const request = (options) =>
    new Promise((resolve, reject) => {
      /** @type {Promise<unknown>} */
      const released = navigator.locks.request(idOf(name), options, (granted) =>
        granted ? new Promise((release) => resolve(() => (release(undefined), released))) : resolve(undefined),
      );
      released.catch(reject);
    });
  let unlock;
  try {
    signal?.throwIfAborted();
    unlock = wait
      ? await request({ signal })
      : await request({ signal: AbortSignal.timeout(LOCK_GRACE_MS) }).catch(() => request({ ifAvailable: true }));
  } catch (cause) {
    if (!signal?.aborted) throw storageError(name, cause);
    throw new ClientError('aborted', `the wait for the store ${JSON.stringify(name)} was aborted`, { cause });
  }
  if (unlock) return unlock;
  throw new ClientError(
    'locked',
    `the store ${JSON.stringify(name)} is already open, in another tab or in this one; close it there, or pass { wait: true }`,
  );
}
