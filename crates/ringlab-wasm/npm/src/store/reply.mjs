// Receives the store's results and errors from the WebAssembly.

import { ClientError, requestError } from '../client/errors.mjs';
import { decodeKey } from '../client/value.mjs';

/** @import { Key } from '../client.js' */
/** @import { Failure, Sibling, Success } from '../client/transport.js' */
/** @import { KeyMove } from '../store.js' */

/** Collects a read, a write or a listing. The bytes that it is given are views of the module's memory. */
export class Reply {
  /** @type {Sibling[]} */
  siblings = [];
  /** @type {string | undefined} */
  context;
  /** @type {string | undefined} */
  etag;

  /** @type {(bytes: Uint8Array, contentType: string, expiresAt?: number) => void} */
  addValue(bytes, contentType, expiresAt) {
    this.siblings.push({ value: bytes.slice(), contentType, expiresAt });
  }

  /** @type {(context?: string, etag?: string) => void} */
  setVersion(context, etag) {
    this.context = context;
    this.etag = etag;
  }
}

export class ListReply extends Reply {
  /** @type {Key[]} */
  keys = [];
  /** @type {Success[]} What each key holds, if the listing has values. */
  found = [];

  /** @param {Uint8Array} key */
  addKey(key) {
    this.keys.push(copyKey(key));
    if (this.siblings.length > 0) this.found.push({ siblings: this.siblings.splice(0), context: this.context, etag: this.etag });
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
 * Converts what a call into the WebAssembly threw. The store's own failures are plain objects.
 * @param {any} thrown
 * @param {string} action
 * @param {Uint8Array} [key]
 */
export function toError(thrown, action, key) {
  if (typeof thrown?.mayBeStored !== 'boolean') return thrown;
  /** @type {Failure} */
  const failure = thrown;
  return key ? requestError(action, key, failure) : new ClientError(failure.code, `${action} failed: ${failure.message}`, failure);
}

/** @param {Uint8Array} view */
function copyKey(view) {
  const key = decodeKey(view);
  return typeof key === 'string' ? key : key.slice();
}
