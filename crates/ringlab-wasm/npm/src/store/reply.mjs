// Receives the store's results and errors from the WebAssembly.

import { ClientError, requestError } from '../client/errors.mjs';
import { lenientDecoder } from '../client/text.mjs';
import { decodeKey } from '../client/value.mjs';
import { memory } from '../instance.mjs';

/** @import { Failure, Sibling, Success } from '../client/transport.js' */
/** @import { KeyMove } from '../store.js' */

const HEADER_BYTES = 16;
const VALUE_HEADER_BYTES = 16;

// Views of the module's memory. They become empty when it grows.
let bytes = new Uint8Array();
let view = new DataView(bytes.buffer);
/** The text of the latest result. The next usually has the same place and length, and a new view takes long to make. */
let textBytes = bytes;

/**
 * Copies the result of a read or a write out of the module's memory. The binding's `store/versions.rs` has the layout.
 * @param {number} address
 */
export function decodeVersions(address) {
  if (bytes.length === 0) {
    bytes = new Uint8Array(memory().buffer);
    view = new DataView(bytes.buffer);
  }
  const textStart = address + HEADER_BYTES;
  const textLength = view.getUint32(address + 4, true);
  if (textBytes.length !== textLength || textBytes.byteOffset !== textStart) {
    textBytes = new Uint8Array(view.buffer, textStart, textLength);
  }
  const text = lenientDecoder.decode(textBytes);
  let offset = textStart + textLength;
  const contextEnd = view.getUint32(address + 8, true);
  const etagEnd = contextEnd + view.getUint32(address + 12, true);
  /** @type {Sibling[]} */
  const siblings = [];
  let typeStart = etagEnd;
  for (let count = view.getUint32(address, true); count > 0; count -= 1) {
    const expiresAt = view.getFloat64(offset, true) || undefined;
    const typeEnd = typeStart + view.getUint32(offset + 8, true);
    const end = offset + VALUE_HEADER_BYTES + view.getUint32(offset + 12, true);
    siblings.push({
      value: bytes.slice(offset + VALUE_HEADER_BYTES, end),
      contentType: text.slice(typeStart, typeEnd),
      expiresAt,
    });
    typeStart = typeEnd;
    offset = end;
  }
  return {
    siblings,
    context: text.slice(0, contextEnd) || undefined,
    etag: text.slice(contextEnd, etagEnd) || undefined,
  };
}

/**
 * Collects a listing.
 * @template K
 */
export class ListReply {
  #copy;
  /** @type {K[]} */
  keys = [];
  /** @type {Success[]} What each key holds, if the listing has values. */
  found = [];

  /** @param {(key: Uint8Array) => K} copy Takes a view of the module's memory. */
  constructor(copy) {
    this.#copy = copy;
  }

  /** @param {Uint8Array} key */
  addKey(key) {
    this.keys.push(this.#copy(key));
  }

  /** @param {number} address */
  addVersions(address) {
    this.found.push(decodeVersions(address));
  }
}

export class MovesReply {
  /** @type {KeyMove[]} */
  moves = [];

  /** @type {(key: Uint8Array, from: string | undefined, to: string | undefined, changesPrimary: number) => void} */
  addMove(key, from, to, changesPrimary) {
    this.moves.push({ key: copyKey(key), from, to, changesPrimary: Boolean(changesPrimary) });
  }
}

/**
 * Tells the store's own failures, which are plain objects, from whatever else a call may throw.
 * @param {any} thrown
 * @returns {thrown is Failure}
 */
export function isFailure(thrown) {
  return typeof thrown?.mayBeStored === 'boolean' && !(thrown instanceof ClientError);
}

/**
 * Converts what a method of a `Store` caught. Only a client's errors have an HTTP status.
 * @param {any} thrown
 * @param {string} action
 * @param {Uint8Array} [key]
 */
export function toError(thrown, action, key) {
  if (!isFailure(thrown)) return thrown;
  const failure = { ...thrown, status: undefined };
  return key
    ? requestError(action, key, failure)
    : new ClientError(failure.code, `${action} failed: ${failure.message}`, failure);
}

/** @param {Uint8Array} borrowed */
export function copyKey(borrowed) {
  const key = decodeKey(borrowed);
  return typeof key === 'string' ? key : key.slice();
}

/**
 * Calls the binding, and throws its failure as a `ClientError`.
 * @template T
 * @param {string} action The method to name in the error.
 * @param {Uint8Array | undefined} key
 * @param {() => T} binding
 */
export function call(action, key, binding) {
  try {
    return binding();
  } catch (thrown) {
    throw toError(thrown, action, key);
  }
}
