// The short way into the WebAssembly, for a get, put or delete without options. The binding's `store/plain.rs` takes
// their arguments from its scratch buffer.

import { scratchAddress, scratchBytes } from '#wasm';

import { memory } from '../instance.mjs';
import { decodeVersions } from './reply.mjs';

/** @import { Store as RawStore } from '#wasm' */
/** @import { Operation } from '../client/transport.js' */

/** A view of the buffer. It becomes empty when the memory grows. */
let scratch = new Uint8Array();

/**
 * Runs an operation whose quorums are the store's own. Gives undefined, and does nothing, if it has another option or
 * does not fit in the buffer.
 * @param {RawStore} cluster
 * @param {Operation} operation
 */
export function executePlain(cluster, { op, key, value, contentType = '', ttl, expiresAt, context, ifMatch, ifAbsent }) {
  if (ifAbsent || (ttl ?? expiresAt ?? context ?? ifMatch) !== undefined) return undefined;
  if (scratch.length === 0) scratch = new Uint8Array(memory().buffer, scratchAddress(), scratchBytes());
  const valueStart = key.length + contentType.length;
  if (valueStart + (value?.length ?? 0) > scratch.length) return undefined;
  scratch.set(key);
  if (op === 'get') return decodeVersions(cluster.readPlain(key.length));
  if (op === 'delete') return decodeVersions(cluster.writePlain(key.length, 0, 0));
  if (op !== 'put' || !value || !contentType) return undefined;
  for (let index = 0; index < contentType.length; index += 1) {
    const unit = contentType.charCodeAt(index);
    if (unit > 0x7f) return undefined;
    scratch[key.length + index] = unit;
  }
  scratch.set(value, valueStart);
  return decodeVersions(cluster.writePlain(key.length, contentType.length, value.length));
}
