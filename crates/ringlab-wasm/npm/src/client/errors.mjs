// The client's error class, and the wording of its messages.

import { decodeKey } from './value.mjs';

/** @import { Key, Siblings } from '../client.js' */
/** @import { Failure } from './transport.js' */

const BRAND = Symbol.for('ringlab.ClientError');
/** How much of a key or an argument a message quotes. */
const QUOTED_MAX = 60;

export class ClientError extends Error {
  /**
   * @param {string} code
   * @param {string} message
   * @param {Partial<Failure> & { siblings?: Siblings }} [details]
   */
  constructor(code, message, { mayBeStored = false, status, retryAfter, siblings, cause } = {}) {
    super(message, cause === undefined ? undefined : { cause });
    this.name = 'ClientError';
    this.code = code;
    this.mayBeStored = mayBeStored;
    this.status = status;
    this.retryAfter = retryAfter;
    this.siblings = siblings;
  }

  get [BRAND]() {
    return true;
  }

  /**
   * Each entry of the package bundles a copy of this class, and `instanceof` accepts all of them.
   * @param {any} value
   */
  static [Symbol.hasInstance](value) {
    return value?.[BRAND] === true;
  }
}

/**
 * Creates the error for a failed request.
 * @param {string} action Such as `put`.
 * @param {Uint8Array | undefined} key
 * @param {Failure} failure
 */
export function requestError(action, key, failure) {
  const isWrite = !['get', 'list', 'entries', 'page', 'watch', 'watchEntries', 'export'].includes(action);
  const mayBeStored = isWrite && failure.mayBeStored;
  const effect = mayBeStored ? 'It may have taken effect, or still may.' : 'It had no effect.';
  const message = `${key ? `${action} ${quoteKey(key)}` : action} failed: ${failure.message}${isWrite ? `. ${effect}` : ''}`;
  return new ClientError(failure.code, message, { ...failure, mayBeStored });
}

/**
 * @param {string} name
 * @param {string} expected
 * @param {unknown} value
 */
export function invalidArgument(name, expected, value) {
  return new ClientError('invalid_argument', `${name} must be ${expected}, but got ${describe(value)}`);
}

/**
 * Creates the failure for an aborted call.
 * @param {AbortSignal} signal
 * @param {boolean} mayBeStored
 * @returns {Failure}
 */
export function aborted(signal, mayBeStored) {
  return { code: 'aborted', message: 'the call was aborted', mayBeStored, cause: signal.reason };
}

/** @type {Failure} What a `Store` answers to a write that began before a clear. */
export const CLEARED = {
  code: 'aborted',
  message: 'the store was cleared, or replaced by an import, after the call began',
  mayBeStored: false,
  cause: { name: 'StoreCleared' },
};

/** @param {any} error */
export const wasCleared = (error) => error?.code === 'aborted' && error.cause?.name === 'StoreCleared';

/** @param {Key} key */
export function quoteKey(key) {
  const decoded = decodeKey(key);
  return typeof decoded === 'string' ? describe(decoded) : `<bytes ${shorten(decoded.join(' '))}>`;
}

/** @param {unknown} value */
function describe(value) {
  if (typeof value === 'string') return JSON.stringify(shorten(value));
  if (typeof value === 'function') return 'a function';
  if (typeof value === 'object' && value !== null) return Array.isArray(value) ? 'an array' : 'an object';
  return String(value);
}

/** @param {string} text */
function shorten(text) {
  return text.length > QUOTED_MAX ? `${text.slice(0, QUOTED_MAX)}...` : text;
}
