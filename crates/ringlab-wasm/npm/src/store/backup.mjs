// Exports and imports, as steps that can run at once or in short tasks.

import { RinglabExport as Export, RinglabImport as Import } from '#wasm';

import { backupText } from '../client/backup.mjs';
import { toBytes } from '../client/data.mjs';
import { encoder } from '../client/text.mjs';
import { hasStopped } from '../instance.mjs';
import { runAtOnce } from './steps.mjs';

/** @import { RinglabStore as RawStore } from '#wasm' */
/** @import { Backup, Failed, ImportMode } from '../client/transport.js' */
/** @import { Imported } from '../store.js' */
/** @import { Steps } from './steps.mjs' */

/** How many bytes or code units of a backup one step applies. */
const CHUNK_LENGTH = 16 << 10;

/**
 * Gives the text of a backup in parts. It shows the cluster as it is at the first step.
 * @param {() => RawStore} cluster
 * @param {Uint8Array} prefix
 * @param {number | undefined} r
 * @returns {Steps<{ parts: string[] }>}
 */
export function* exportSteps(cluster, prefix, r) {
  const snapshot = cluster().copy(undefined);
  try {
    return { parts: yield* backupParts(snapshot, prefix, r) };
  } finally {
    snapshot.free();
  }
}

/**
 * @param {RawStore} cluster
 * @param {Uint8Array} prefix
 * @param {number | undefined} r
 */
export function exportAtOnce(cluster, prefix, r) {
  return backupText(runAtOnce(backupParts(cluster, prefix, r)));
}

/**
 * @param {RawStore} cluster
 * @param {Uint8Array} prefix
 * @param {number | undefined} r
 * @returns {Steps<string[]>}
 */
function* backupParts(cluster, prefix, r) {
  const writer = new Export(prefix, r);
  try {
    const parts = [];
    for (let records; (records = writer.nextRecords(cluster)) !== undefined; yield) if (records) parts.push(records);
    return [writer.header(), ...parts, writer.trailer()];
  } finally {
    writer.free();
  }
}

/** An import that has been applied to a copy of the cluster, and has no effect until it is finished. */
export class Draft {
  /** @type {Import | undefined} */
  #import;
  /** @type {RawStore | undefined} The data that the import has replaced. */
  #replaced;
  /** @type {Map<string, string | undefined>} What a saved store has to write, by percent-encoded key. */
  records = new Map();

  /**
   * @param {() => RawStore} cluster It must not be written to between the first step and `finish`.
   * @param {string | Uint8Array} backup
   * @param {ImportMode} mode
   * @param {boolean} [isSaved] Whether the caller saves `records`, in place of the cluster's tracked changes.
   * @returns {Steps<{}>}
   */
  *steps(cluster, backup, { missingOnly, replace }, isSaved) {
    // A saved store has a random seed, and so need not hash the whole backup in one task.
    const seed = isSaved ? new Uint8Array() : toBytes('the backup', backup, true);
    const running = (this.#import = new Import(cluster(), seed, backup.length, missingOnly, replace));
    for (const [chunk, end] of chunksOf(backup, CHUNK_LENGTH)) {
      running.push(chunk);
      if (isSaved) running.takeChanges(this.records);
      yield end / backup.length;
    }
    // This may apply the last records.
    running.checkComplete();
    if (isSaved) running.takeChanges(this.records);
    return {};
  }

  /**
   * @param {RawStore} cluster
   * @returns {Imported}
   */
  finish(cluster) {
    const running = /** @type {Import} */ (this.#import);
    // The copy shares the old records, so that the call below does not free them all at once.
    [this.#import, this.#replaced] = [undefined, cluster.copy(undefined)];
    const { keys, expired, kept } = running.finish(cluster);
    return { keys, ...(expired > 0 && { expired }), ...(kept > 0 && { kept }) };
  }

  /**
   * Frees the data that is no longer needed: the old after `finish`, and otherwise the new.
   * @returns {Steps<{}>}
   */
  *freeSteps() {
    if (hasStopped()) return {};
    const unused = this.#replaced ?? this.#import?.intoDraft();
    while (unused?.freeSome()) yield;
    unused?.free();
    return {};
  }
}

/**
 * @param {RawStore} cluster
 * @param {string | Uint8Array} backup
 * @param {ImportMode} mode
 */
export function importAtOnce(cluster, backup, mode) {
  const draft = new Draft();
  try {
    runAtOnce(draft.steps(() => cluster, backup, mode));
    return draft.finish(cluster);
  } finally {
    runAtOnce(draft.freeSteps());
  }
}

/**
 * Gives the bytes of a backup in chunks, each with the position at which it ends.
 * @param {string | Uint8Array} backup
 * @param {number} length In bytes or code units.
 * @returns {Generator<[chunk: Uint8Array, end: number], void, void>}
 */
export function* chunksOf(backup, length) {
  for (let start = 0, end; start < backup.length; start = end) {
    end = Math.min(start + length, backup.length);
    // A surrogate pair stays in one chunk.
    if (typeof backup === 'string' && Number(backup.codePointAt(end - 1)) > 0xffff) end += 1;
    yield [typeof backup === 'string' ? encoder.encode(backup.slice(start, end)) : backup.subarray(start, end), end];
  }
}

/**
 * @param {Blob} file
 * @returns {Promise<{ error?: undefined, data: Uint8Array } | Failed>}
 */
export async function readFile(file) {
  try {
    return { data: new Uint8Array(await (file.arrayBuffer?.() ?? jsdomBytes(file) ?? withFileReader(file))) };
  } catch (/** @type {any} */ cause) {
    const message = `the file cannot be read (${cause?.message}); it may have been changed or moved, so choose it again`;
    return { error: { code: 'bad_request', message, mayBeStored: false } };
  }
}

/**
 * @param {Backup} backup
 * @returns {backup is Blob}
 */
export const isFile = (backup) => typeof backup !== 'string' && !ArrayBuffer.isView(backup);

/**
 * A `Blob` of jsdom may have no `arrayBuffer`, and its `FileReader` waits for timers, which a test may have faked. So this takes
 * the bytes from the object that implements the `Blob`.
 * @param {any} file
 * @returns {Uint8Array | undefined}
 */
function jsdomBytes(file) {
  const implementation = Object.getOwnPropertySymbols(file).find(({ description }) => description === 'impl');
  return implementation && file[implementation]._buffer;
}

/**
 * @param {Blob} file
 * @returns {Promise<ArrayBuffer>}
 */
function withFileReader(file) {
  return new Promise((resolve, reject) => {
    const reader = new FileReader();
    reader.onload = () => resolve(/** @type {ArrayBuffer} */ (reader.result));
    reader.onerror = () => reject(reader.error);
    reader.readAsArrayBuffer(file);
  });
}
