// Keeps a cluster in memory true to its database. When the two part ways, the cluster is replaced:
//
// - If the user clears the database, by an empty one.
// - If another page may have written to it, by loading it again. Until then the store is *stale*, and answers nothing.

import { link } from '../../client/semaphore.mjs';
import { loader } from '../../instance.mjs';
import { abortable } from '../waiting.mjs';
import { Database } from './database.mjs';
import { storageError, storeError } from './errors.mjs';
import { emptyCluster, load, savedNodes } from './load.mjs';
import { announceBusy, checkSavable, holdsLocks, lock } from './lock.mjs';
import { followPage, isLeaving, isPage } from './page.mjs';
import { Writer } from './writer.mjs';

/** @import { ClientError } from '../../client/errors.mjs' */
/** @import { Durability, OpenOptions } from '../../store.js' */
/** @import { Clear } from '../clears.mjs' */
/** @import { Loss } from './database.mjs' */
/** @import { LockOptions, Unlock } from './lock.mjs' */

export class SavedStore {
  #onDamage;
  #onDeposed;
  /** @type {Unlock | undefined} */
  #unlock;
  #unfollow;
  #closed = new AbortController();
  /** @type {Promise<void> | undefined} */
  #reloading;
  /** @type {Promise<ClientError | undefined> | undefined} The error of writes that went with an earlier cluster. */
  #dropped;
  #contents;
  /** @type {ClientError | undefined} What calls fail with while the store is stale. */
  staleness;
  /** Is called when the cluster has been replaced, or could not be. */
  onChange = () => {};

  /**
   * @param {Contents} contents
   * @param {Unlock} unlock
   * @param {OpenOptions['onDamage']} onDamage
   * @param {(() => void) | undefined} onDeposed
   */
  constructor(contents, unlock, onDamage, onDeposed) {
    this.name = contents.database.name;
    this.#contents = contents;
    this.#unlock = unlock;
    this.#onDamage = onDamage;
    this.#onDeposed = onDeposed;
    contents.database.onLoss = (loss) => this.#handleLoss(loss);
    this.#unfollow = followPage({
      onLeave: () => this.writer.hurry(),
      // WebKit releases the locks of a cached page, and release 0.6.0 writes without a claim.
      onReturn: (wasCached) => wasCached && this.#handleLoss('taken'),
    });
  }

  /**
   * @param {string} name
   * @param {import('./load.mjs').LoadOptions} options
   * @param {() => void} [onDeposed] Given by an elected owner, which closes a stale store instead of loading it again.
   * @returns {Promise<SavedStore>}
   */
  static async open(name, options, onDeposed) {
    checkSavable(name);
    const { signal, wait, onDamage } = options;
    let wasCached = false;
    const unfollow = followPage({ onReturn: (isFromCache) => (wasCached ||= isFromCache) });
    // A failed download also ends the wait for the lock.
    const stop = new AbortController();
    const unlink = link(signal, stop);
    let unlock;
    try {
      const download = Promise.resolve(loader.init?.());
      download.catch((error) => stop.abort(error));
      unlock = await lock(name, onDeposed ? 'connect' : 'open', { signal: stop.signal, wait }).catch((error) => {
        throw stop.signal.aborted ? stop.signal.reason : error;
      });
      const loading = loadContents(name, options, download);
      announceBusy(name, loading);
      const saved = new SavedStore(await loading, unlock, onDamage, onDeposed);
      if (!wasCached) return saved;
      const closed = saved.close();
      saved.cluster.free();
      await closed.catch(() => {});
    } catch (error) {
      await unlock?.();
      if (!wasCached)
        throw error instanceof DOMException || signal?.aborted ? storageError(name, error, signal) : error;
    } finally {
      unlink();
      unfollow();
    }
    return SavedStore.open(name, options, onDeposed);
  }

  /**
   * @param {string} name
   * @param {LockOptions} options
   */
  static async delete(name, options) {
    checkSavable(name);
    const unlock = await lock(name, 'delete', options);
    try {
      await abortable(Database.delete(name), options.signal);
    } catch (cause) {
      // IndexedDB cannot withdraw the request.
      throw Object.assign(storageError(name, cause, options.signal), { mayBeStored: Boolean(options.signal?.aborted) });
    } finally {
      await unlock();
    }
  }

  get cluster() {
    return this.#contents.cluster;
  }

  get metadata() {
    return this.#contents.metadata;
  }

  get writer() {
    return this.#contents.writer;
  }

  get lastClear() {
    return this.#contents.database.lastClear;
  }

  /** Whether what a client reads now has to wait for `confirm`. An exclusive owner in a page is told of any loss in time. */
  get needsConfirmation() {
    const { database, writer } = this.#contents;
    if (isLeaving()) return false;
    return this.#onDeposed ? Boolean(writer.busy) || !database.hasLease : !isPage() && !database.hasLease;
  }

  /** Waits until what has been read so far would outlast this owner. Gives an error if it was out of date. */
  async confirm() {
    const { database, writer } = this.#contents;
    const { begun } = database.writes;
    // A later commit proves that the read was current, even if the store has been lost since.
    const isProven = () => database.writes.committed > begun;
    if (!writer.isWritingImport) await writer.busy;
    if (!isProven() && !database.hasLease) {
      // A check in IndexedDB would wait for the import's transaction.
      const isOwner = writer.isWritingImport && this.#onDeposed && (await holdsLocks(this.name));
      if (!isOwner) await database.confirm();
    }
    return isProven() ? undefined : database.loss;
  }

  /**
   * Empties the store at once, and resolves when that has been committed or has failed.
   * @param {Clear} clear
   * @param {Durability | undefined} durability
   */
  async clear(clear, durability) {
    const { cluster, metadata, writer } = this.#contents;
    const empty = (this.#contents.cluster = emptyCluster(metadata));
    const crashed = cluster.nodes().flatMap(({ name, isRunning }) => (isRunning ? [] : [name]));
    if (crashed.length > 0) empty.crash(crashed);
    const cleared = writer.clear(empty, clear, durability);
    cluster.free();
    this.onChange();
    return { error: await cleared };
  }

  saveNodes() {
    const contents = this.#contents;
    contents.metadata = { ...contents.metadata, nodes: savedNodes(this.cluster) };
    this.writer.setMetadata(contents.metadata);
  }

  /** Tries to end the staleness. */
  async reload() {
    if (!this.staleness || this.#onDeposed) return;
    await (this.#reloading ??= this.#reload().finally(() => (this.#reloading = undefined)));
  }

  async flush() {
    if (this.writer.importing) await this.writer.importing;
    if (this.staleness) await this.reload();
    if (!this.staleness) await this.writer.flush();
    const dropped = this.#dropped;
    this.#dropped = undefined;
    const error = (await dropped) ?? this.writer.unreported;
    this.writer.unreported = undefined;
    if (error) throw error;
  }

  /** Commits the last changes, and releases the store. The caller may free the cluster at once. */
  close() {
    const { database, writer } = this.#contents;
    this.#closed.abort();
    const flushed = this.staleness ? Promise.resolve(writer.busy) : writer.flush();
    writer.detach();
    this.staleness = undefined;
    const closed = flushed.finally(async () => {
      this.#unfollow();
      database.close();
      await this.#reloading;
      await this.#unlock?.();
    });
    announceBusy(this.name, closed);
    return closed;
  }

  /** @param {Loss} loss */
  #handleLoss(loss) {
    if (this.#closed.signal.aborted) return;
    // An elected owner must not go on, or it would run later calls before those that the loss has refused are sent again.
    if (loss === 'cleared' && !this.staleness && !this.#onDeposed) {
      const { database, metadata } = this.#contents;
      const next = new Database(this.name, database.durability);
      return this.#replace(contentsOf(next, emptyCluster(metadata), metadata, false));
    }
    const problem =
      'is being loaded again, because another page may have changed it; wait for flush(), or use a client';
    this.staleness = storeError(this.name, 'unavailable', problem);
    this.#onDeposed?.();
    this.reload();
  }

  async #reload() {
    const { signal } = this.#closed;
    const { database, writer, metadata } = this.#contents;
    try {
      // A lock that the browser has dropped may never report its release.
      this.#unlock?.();
      this.#unlock = undefined;
      this.#unlock = await lock(this.name, 'reload', { signal });
      const hasUnsaved = await writer.retry();
      if (hasUnsaved) await database.confirm();
      const options = { nodes: metadata.nodes, durability: database.durability, onDamage: this.#onDamage, signal };
      // If nobody else has claimed the store, memory has the only copy of those writes.
      if (hasUnsaved && !database.loss) this.staleness = undefined;
      else this.#replace(await loadContents(this.name, options));
    } catch (cause) {
      if (signal.aborted) return;
      this.staleness = storageError(this.name, cause);
      this.onChange();
    }
  }

  /** @param {Contents} contents */
  #replace(contents) {
    const [{ database, writer, cluster }, dropped] = [this.#contents, this.#dropped];
    database.close();
    writer.detach();
    cluster.free();
    this.#dropped = Promise.resolve(writer.busy).then(() => writer.unreported ?? dropped);
    [this.#contents, this.staleness] = [contents, undefined];
    contents.database.onLoss = (loss) => this.#handleLoss(loss);
    this.onChange();
  }
}

/** @typedef {ReturnType<typeof contentsOf>} Contents */

/**
 * @param {Database} database
 * @param {import('#wasm').RinglabStore} cluster
 * @param {import('./database.mjs').Metadata} metadata
 * @param {boolean} isMetadataSaved
 */
function contentsOf(database, cluster, metadata, isMetadataSaved) {
  const writer = new Writer(database, cluster);
  if (!isMetadataSaved) writer.setMetadata(metadata);
  return { database, cluster, metadata, writer };
}

/**
 * @param {string} name
 * @param {OpenOptions} options
 * @param {Promise<unknown>} [download]
 */
async function loadContents(name, options, download) {
  const database = new Database(name, options.durability);
  let contents;
  try {
    const { cluster, metadata, isMetadataSaved } = await load(database, options, download);
    contents = contentsOf(database, cluster, metadata, isMetadataSaved);
    // This saves the settings, and deletes what has expired.
    await abortable(contents.writer.commit([]), options.signal);
    if (database.loss) throw database.loss;
    return contents;
  } catch (error) {
    database.close();
    contents?.writer.detach();
    contents?.cluster.free();
    throw error;
  }
}
