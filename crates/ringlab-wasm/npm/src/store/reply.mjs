// Receives the store's results and errors from the WebAssembly.

import { ClientError, requestError } from '../client/errors.mjs';
import { lenientDecoder } from '../client/text.mjs';
import { decodeKey } from '../client/value.mjs';
import { memory } from '../instance.mjs';

/** @import { Key } from '../client.js' */
/** @import { Failure, Page, Sibling, Success } from '../client/transport.js' */
/** @import { KeyMove } from '../store.js' */

// Views of the module's memory. They become empty when it grows.
let bytes = new Uint8Array();
let view = new DataView(bytes.buffer);
/** The text of the latest result. The next usually has the same place and length, and a new view takes long to make. */
let textBytes = bytes;

/** Copies a result out of the module's memory, part by part. The binding's `results.rs` has the layout. */
class Reader {
  #offset;
  #end;
  #text;
  #textOffset = 0;

  /** @param {number} address */
  constructor(address) {
    if (bytes.length === 0) {
      bytes = new Uint8Array(memory().buffer);
      view = new DataView(bytes.buffer);
    }
    this.#offset = address;
    const textStart = this.#word();
    const textLength = this.#word();
    this.#end = this.#word();
    if (textBytes.length !== textLength || textBytes.byteOffset !== textStart) {
      textBytes = new Uint8Array(view.buffer, textStart, textLength);
    }
    this.#text = textLength === 0 ? '' : lenientDecoder.decode(textBytes);
  }

  get hasMore() {
    return this.#offset < this.#end;
  }

  /** @returns {Key} */
  key() {
    const length = this.#word();
    return this.#word() ? this.#string(length) : decodeKey(this.#bytes(length));
  }

  /** @returns {Success} */
  record() {
    const context = this.#string(this.#word()) || undefined;
    const etag = this.#string(this.#word()) || undefined;
    /** @type {Sibling[]} */
    const siblings = [];
    for (let count = this.#word(); count > 0; count -= 1) {
      const expiresAt = this.number() || undefined;
      const contentType = this.#string(this.#word());
      siblings.push({ value: this.#bytes(this.#word()), contentType, expiresAt });
    }
    return { siblings, context, etag };
  }

  number() {
    this.#offset += 8;
    return view.getFloat64(this.#offset - 8, true);
  }

  #word() {
    this.#offset += 4;
    return view.getUint32(this.#offset - 4, true);
  }

  /** @param {number} length */
  #bytes(length) {
    return bytes.slice(this.#offset, (this.#offset += length));
  }

  /** @param {number} length */
  #string(length) {
    return this.#text.slice(this.#textOffset, (this.#textOffset += length));
  }
}

/** @param {number} address */
export const decodeRecord = (address) => new Reader(address).record();

/**
 * @param {number} address
 * @returns {Success}
 */
export function decodeCount(address) {
  const reader = new Reader(address);
  return { count: reader.number(), expiresAt: reader.number() || undefined };
}

/** @param {number} address */
export function decodeKeys(address) {
  const reader = new Reader(address);
  const keys = [];
  while (reader.hasMore) keys.push(reader.key());
  return keys;
}

/**
 * @param {number} address
 * @param {boolean} hasValues
 * @returns {Page & { values: Success[] }}
 */
export function decodePage(address, hasValues) {
  const reader = new Reader(address);
  const [keys, values] = /** @type {[Key[], Success[]]} */ ([[], []]);
  for (;;) {
    const key = reader.key();
    if (!reader.hasMore) return { keys, values, cursor: /** @type {string} */ (key) || undefined };
    keys.push(key);
    if (hasValues) values.push(reader.record());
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
function toError(thrown, action, key) {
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
