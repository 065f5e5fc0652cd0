// Loads a store from its database, in tasks that are short enough to keep a page responsive.

import { ClientError } from '../../client/errors.mjs';
import { nextTask } from '../../host.mjs';
import { mergedSettings, storeArguments } from '../arguments.mjs';
import { createCluster } from '../backend.mjs';
import { abortable } from '../waiting.mjs';
import { storeError } from './errors.mjs';
import { RecordBatch } from './record-batch.mjs';
import { RecordReader } from './records.mjs';

/** @import { RinglabStore as RawStore } from '#wasm' */
/** @import { OpenOptions } from '../../store.js' */
/** @import { Database, Metadata } from './database.mjs' */

/** @typedef {OpenOptions & { onProgress?: () => void }} LoadOptions */
/** @typedef {(place: string, cause: string) => void} ReportDamage Throws, unless the caller accepts damage. */

/** Longer than other tasks, because the application is waiting for its data, and each pause costs time. */
const LOAD_TASK_MS = 20;

/**
 * Claims the database, and gives its contents.
 * @param {Database} database
 * @param {LoadOptions} options
 * @param {Promise<unknown>} [download] That of the WebAssembly. The database is read meanwhile.
 */
export async function load(database, options, download) {
  const { onDamage, signal } = options;
  /** @type {ReportDamage} */
  const report = (place, cause) => {
    const remedy = onDamage
      ? ''
      : '. To open the rest, pass a function as the option `onDamage` of Store.connect() or Store.open()';
    const error = storeError(database.name, 'damaged', `cannot load ${place}: ${cause}. Nothing was deleted${remedy}`);
    if (!onDamage) throw error;
    onDamage(error);
  };
  const reading = database
    .claim()
    .then(() =>
      Promise.all([
        database.read((_, metadata) => [metadata.get('store'), metadata.get('clear')]),
        new RecordReader(database),
      ]),
    );
  const [[[stored, clear], reader]] = await abortable(Promise.all([reading, download]), signal);
  if (Number.isFinite(clear?.time)) database.lastClear = clear;
  const { cluster, saved } = startCluster(stored, options, report);
  try {
    await loadRecords(reader, database.seed, cluster, report, options);
  } catch (error) {
    cluster.free();
    throw error;
  }
  const { settings } = withOptions(saved, options);
  const metadata = { nodes: savedNodes(cluster), virtualNodes: cluster.virtualNodes(), settings };
  return { cluster, metadata, isMetadataSaved: JSON.stringify(metadata) === JSON.stringify(saved) };
}

/**
 * Gives the nodes and settings of a store that is loaded with `options`.
 * @param {Metadata | undefined} saved
 * @param {OpenOptions} options
 * @returns {Metadata}
 */
export function withOptions(saved, options) {
  return {
    nodes: saved?.nodes ?? options.nodes,
    virtualNodes: options.virtualNodes ?? saved?.virtualNodes,
    settings: { ...saved?.settings, ...mergedSettings(options) },
  };
}

/** @param {Metadata} metadata */
export function emptyCluster(metadata) {
  const cluster = createCluster(metadata, 'opening the store');
  cluster.reseed(crypto.getRandomValues(new Uint32Array(1))[0]);
  cluster.trackChanges();
  return cluster;
}

/** @param {RawStore} cluster */
export function savedNodes(cluster) {
  return cluster.nodes().map(({ name, weight, zone }) => ({ name, weight, zone }));
}

/**
 * Starts an empty cluster with the saved nodes and settings, or without them if they are damaged.
 * @param {any} stored
 * @param {OpenOptions} options
 * @param {ReportDamage} report
 * @returns {{ cluster: RawStore, saved: Metadata | undefined }}
 */
function startCluster(stored, options, report) {
  const alone = { ...stored, nodes: stored?.nodes ?? null };
  try {
    if (stored !== undefined) storeArguments(alone);
    return { cluster: emptyCluster(withOptions(stored, options)), saved: stored };
  } catch (error) {
    const damage = stored !== undefined && refusalOf(alone);
    if (!damage) throw error;
    report('its nodes and settings', damage.message);
    return startCluster(undefined, options, report);
  }
}

/**
 * Gives the reason why no cluster can start with these nodes and settings, if there is one.
 * @param {Metadata} metadata
 * @param {string} [action] What to name in the error.
 */
export function refusalOf(metadata, action) {
  try {
    createCluster(metadata, action).free();
    return undefined;
  } catch (error) {
    if (error instanceof ClientError) return error;
    throw error;
  }
}

/**
 * @param {RecordReader} reader
 * @param {number} seed
 * @param {RawStore} cluster
 * @param {ReportDamage} report
 * @param {LoadOptions} options
 */
async function loadRecords(reader, seed, cluster, report, { signal, onProgress }) {
  const batch = new RecordBatch();
  /** @type {(key: IDBValidKey, cause: string) => void} */
  const reportRecord = (key, cause) => report(`the record ${JSON.stringify(key)}`, cause);
  const flush = () => batch.load(cluster, seed).forEach((cause, key) => reportRecord(key, cause));
  let taskEnd = 0;
  for (;;) {
    const { rows, isLast } = await abortable(reader.next(), signal);
    for (const { key, value } of rows) {
      if (typeof key === 'string' && typeof value === 'string') batch.add(key, value);
      else {
        flush();
        reportRecord(
          key,
          value instanceof DOMException ? `the browser cannot read it (${value.message})` : 'it is not text',
        );
      }
      if (!batch.isFull) continue;
      if (performance.now() > taskEnd) {
        await nextTask();
        signal?.throwIfAborted();
        onProgress?.();
        taskEnd = performance.now() + LOAD_TASK_MS;
      }
      flush();
    }
    if (isLast) return flush();
  }
}
