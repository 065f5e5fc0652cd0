// Streams keys into a job, from a keyspace, a file or a list.

import { attempt, listed, whole } from '../errors.mjs';
import { Handle, rawOf } from '../handle.mjs';
import { FILE_OPTIONS, bytesIn, readerOptions } from '../keyfile.mjs';
import { bytesOf, isBytes } from '../keys.mjs';
import { Keyspace } from '../keyspace.mjs';
import { checkFields, checkOptions } from '../options.mjs';

/** @import { Job } from '#wasm' */
/** @import { Key, KeyRow } from '../index.js' */
/** @import { KeyFile, Keys } from '../plan.js' */

const ROWS_PER_BATCH = 4096;
const ROW_FIELDS = ['key', 'requests', 'bytes'];

/**
 * Yields after each batch, and last the report if the keys are a file. Frees the job unless all
 * keys were read.
 * @param {Job} job
 * @param {Keys} keys
 */
export async function* feed(job, keys) {
  let isComplete = false;
  try {
    if (keys instanceof Handle) job.useKeyspace(rawOf(keys, Keyspace));
    else if ('file' in Object(keys)) yield* feedFile(job, /** @type {KeyFile} */ (keys));
    else yield* feedRows(job, /** @type {Iterable<Key | KeyRow>} */ (keys));
    isComplete = true;
  } finally {
    if (!isComplete) job.free();
  }
}

/**
 * @param {Job} job
 * @param {KeyFile} source
 */
async function* feedFile(job, { file, ...options }) {
  checkOptions('a key file', options, FILE_OPTIONS);
  attempt(() => job.startFile(readerOptions(options)));
  for await (const chunk of bytesIn(file)) {
    attempt(() => job.read(chunk));
    yield;
  }
  yield attempt(() => job.endFile());
}

/**
 * @param {Job} job
 * @param {Iterable<Key | KeyRow>} rows
 */
function* feedRows(job, rows) {
  let count = 0;
  for (const row of listed(rows, 'BAD_KEY', 'a list of keys, `{ file }` or a Keyspace from the same entry point')) {
    /** @type {Partial<KeyRow>} */
    const fields = typeof row === 'string' || isBytes(row) ? { key: row } : (row ?? {});
    if (count === 0) checkFields('a row of keys', fields, ROW_FIELDS);
    const { key, requests = 1, bytes } = fields;
    for (const load of [requests, bytes ?? 0])
      whole(load, 'BAD_LOAD', 'requests and bytes to be integers from 0 to 2^53', 2 ** 53);
    attempt(() => job.push(bytesOf(key), requests, bytes));
    count += 1;
    if (count % ROWS_PER_BATCH === 0) yield;
  }
}
