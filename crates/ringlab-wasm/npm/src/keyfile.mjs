// Reads key files with the same pipeline as the command line and the dashboard.

import { KeyFile } from '#wasm';

import { attempt, named } from './errors.mjs';
import { ready } from './instance.mjs';
import { bytesOf, isBytes } from './keys.mjs';
import { Keyspace, chunksOf } from './keyspace.mjs';
import { checkOptions } from './options.mjs';

/** @import { FileContents, KeyFileOptions } from './keyfile.js' */

export const FILE_OPTIONS = [
  'format',
  'encoding',
  'skipLines',
  'header',
  'keyColumn',
  'requestsColumn',
  'bytesColumn',
  'decimal',
  'trimKeys',
  'keepTotals',
  'keepFloats',
];

/**
 * @param {FileContents} file
 * @param {KeyFileOptions} [options]
 */
export async function readKeyFile(file, options) {
  ready();
  // `files.map(readKeyFile)` passes an index.
  const given = typeof options === 'number' ? {} : named(options);
  checkOptions('readKeyFile', given, FILE_OPTIONS);
  const reader = attempt(() => new KeyFile(readerOptions(given)));
  try {
    for await (const chunk of bytesIn(file)) attempt(() => reader.push(chunk));
  } catch (error) {
    reader.free();
    throw error;
  }
  const [raw, report] = attempt(() => reader.finish());
  return { keyspace: new Keyspace(raw), ...report };
}

/** @param {KeyFileOptions} options */
export function readerOptions({ keyColumn, requestsColumn, bytesColumn, ...others }) {
  return {
    ...others,
    keyColumn: keyColumn?.toString(),
    requestsColumn: requestsColumn?.toString(),
    bytesColumn: bytesColumn?.toString(),
  };
}

/** @param {FileContents} file */
export async function* bytesIn(file) {
  const stream = file instanceof Blob ? file.stream() : file;
  for await (const chunk of chunksOf(isBytes(stream) ? [stream] : stream)) yield bytesOf(chunk);
}
