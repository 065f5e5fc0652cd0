// Passes reads and writes to the WebAssembly. Their strings and bytes go through the buffer of the binding's
// `arguments.rs`, and each method takes their lengths.

import { ringlabReserveArguments as reserveArguments } from '#wasm';

import { memory } from '../instance.mjs';
import { decodeCount, decodePage, decodeRecord } from './reply.mjs';

/** @import { RinglabStore as RawStore } from '#wasm' */
/** @import { ListQuery, Operation, Success } from '../client/transport.js' */

const NO_BYTES = new Uint8Array();
const BUFFER_BYTES_MIN = 4096;
/** From this length on, `set` is quicker than a loop. */
const LONG = 48;

/** A view of the buffer. It becomes empty when the memory grows. */
let buffer = NO_BYTES;

/**
 * Runs an operation, or throws the binding's failure.
 * @param {RawStore} cluster
 * @param {Operation} operation
 * @param {number | undefined} r
 * @param {number | undefined} w
 * @returns {Success}
 */
export function execute(cluster, operation, r, w) {
  const { op, key, ttl } = operation;
  if (operation.isConfirmed) return decodeRecord(cluster.readConfirmed(passKey(key)));
  if (op === 'get') return decodeRecord(cluster.read(passKey(key), r));
  if (op === 'increment') return decodeCount(cluster.increment(passKey(key), operation.by ?? 1, ttl, r, w));
  if (op === 'touch') return { expiresAt: cluster.touch(passKey(key), /** @type {number} */ (ttl), r, w) };
  const { value = NO_BYTES, contentType = '', context = '', ifMatch = '', ifAbsent = false, expiresAt } = operation;
  reserve(key.length + value.length + contentType.length + context.length + ifMatch.length);
  copyAscii(ifMatch, copyAscii(context, copyAscii(contentType, copyBytes(value, copyBytes(key, 0)))));
  // prettier-ignore
  return decodeRecord(cluster.write(
    key.length, value.length, contentType.length, context.length, ifMatch.length, ifAbsent, ttl, expiresAt, r, w,
  ));
}

/**
 * Reads a key for a watch, or throws the binding's failure.
 * @param {RawStore} cluster
 * @param {Uint8Array} key
 */
export function readWatched(cluster, key) {
  return decodeRecord(cluster.readWatched(passKey(key)));
}

/**
 * Reads one page of a listing, or throws the binding's failure. The page may be short without being the last.
 * @param {RawStore} cluster
 * @param {Omit<ListQuery, 'ordered'>} query
 * @param {number | undefined} r
 */
export function readPage(cluster, { prefix, start, end, reverse, limit, cursor, values }, r) {
  return decodePage(cluster.page(prefix, start, end, reverse, limit, cursor, r, values), values);
}

/** @param {Uint8Array} key */
function passKey(key) {
  reserve(key.length);
  return copyBytes(key, 0);
}

/** @param {number} bytes */
function reserve(bytes) {
  if (bytes <= buffer.length) return;
  const length = Math.max(bytes, BUFFER_BYTES_MIN);
  // The call may grow the memory, which replaces its `buffer`.
  const address = reserveArguments(length);
  buffer = new Uint8Array(memory().buffer, address, length);
}

/**
 * Copies bytes into the buffer, and gives their end.
 * @param {Uint8Array} bytes
 * @param {number} start
 */
function copyBytes(bytes, start) {
  const { length } = bytes;
  if (length >= LONG) buffer.set(bytes, start);
  else for (let index = 0; index < length; index += 1) buffer[start + index] = bytes[index];
  return start + length;
}

/**
 * @param {string} text
 * @param {number} start
 */
function copyAscii(text, start) {
  for (let index = 0; index < text.length; index += 1) buffer[start + index] = text.charCodeAt(index);
  return start + text.length;
}
