// The short way into the WebAssembly, for a get, put or delete without options. The binding's `store/plain.rs` takes
// their arguments from its scratch buffer. Each call gives undefined, and does nothing, if they do not fit there, or
// if a string among them is not ASCII.

import { scratchAddress, scratchBytes } from '#wasm';

import { encoder } from '../client/text.mjs';
import { memory } from '../instance.mjs';
import { decodeVersions } from './reply.mjs';

/** @import { Store as RawStore } from '#wasm' */

/** From this length on, the encoder or `set` is quicker than a loop. */
const LONG = 48;

/** A view of the buffer. It becomes empty when the memory grows. */
let scratch = new Uint8Array();

/**
 * Copies an argument into the buffer, and tells whether that worked.
 * @param {string | Uint8Array} data
 * @param {number} start
 */
function copy(data, start) {
  if (scratch.length === 0) scratch = new Uint8Array(memory().buffer, scratchAddress(), scratchBytes());
  const bytes = scratch;
  const { length } = data;
  if (start + length > bytes.length) return false;
  if (typeof data !== 'string') {
    if (length >= LONG) bytes.set(data, start);
    else for (let index = 0; index < length; index += 1) bytes[start + index] = data[index];
    return true;
  }
  // Only ASCII fits in as many bytes as it has code units.
  if (length >= LONG) return encoder.encodeInto(data, bytes.subarray(start, start + length)).read === length;
  let bits = 0;
  for (let index = 0; index < length; index += 1) bits |= bytes[start + index] = data.charCodeAt(index);
  return bits < 0x80;
}

/**
 * @param {RawStore} cluster
 * @param {string | Uint8Array} key
 */
export function getPlain(cluster, key) {
  return copy(key, 0) ? decodeVersions(cluster.readPlain(key.length)) : undefined;
}

/**
 * @param {RawStore} cluster
 * @param {string | Uint8Array} key
 * @param {string} contentType Empty for a delete.
 * @param {string | Uint8Array} value
 */
export function writePlain(cluster, key, contentType, value) {
  const fits = copy(key, 0) && copy(contentType, key.length) && copy(value, key.length + contentType.length);
  return fits ? decodeVersions(cluster.writePlain(key.length, contentType.length, value.length)) : undefined;
}
