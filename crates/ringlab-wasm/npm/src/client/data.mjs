// Turns the application's strings, bytes and objects into bytes. Numbers and objects that JSON would lose are refused.

import { DETACHED, isDetached } from '../detached.mjs';
import { ClientError, invalidArgument } from './errors.mjs';
import { encodeBorrowed, encoder, shortAscii } from './text.mjs';

export const TEXT_TYPE = 'text/plain; charset=utf-8';
export const JSON_TYPE = 'application/json';

/**
 * Unlike `instanceof`, this recognizes objects from another realm, such as a test runner's sandbox.
 * @param {unknown} value
 */
const typeOf = (value) => Object.prototype.toString.call(value).slice('[object '.length, -1);

/** @param {unknown} value */
const isContainer = (value) => Array.isArray(value) || typeOf(value) === 'Object';

/**
 * Gives bytes that the application cannot change any more.
 * @param {string} name
 * @param {unknown} data
 * @param {boolean} [mayBorrow] Whether the caller is done with the bytes before any other code runs.
 * @returns {Uint8Array}
 */
export function toBytes(name, data, mayBorrow) {
  if (typeof data !== 'string') {
    if (typeOf(data) !== 'Uint8Array') throw invalidArgument(name, 'a string or a Uint8Array', data);
    const bytes = /** @type {Uint8Array} */ (data);
    checkAttached(name, bytes);
    return mayBorrow ? bytes : new Uint8Array(bytes);
  }
  const ascii = shortAscii(data);
  if (ascii) return ascii;
  checkText(name, data);
  return mayBorrow ? encodeBorrowed(data) : encoder.encode(data);
}

/**
 * Refuses a lone surrogate, which the encoder would replace with U+FFFD.
 * @param {string} name
 * @param {string} text
 */
export function checkText(name, text) {
  if (!text.isWellFormed())
    throw invalidArgument(name, 'bytes or a string without lone surrogates, which UTF-8 cannot encode', text);
  return text;
}

/**
 * Gives the bytes of a buffer or of any view, without copying them.
 * @param {string} name
 * @param {ArrayBuffer | ArrayBufferView} data
 */
export function viewBytes(name, data) {
  checkAttached(name, data);
  return ArrayBuffer.isView(data)
    ? new Uint8Array(data.buffer, data.byteOffset, data.byteLength)
    : new Uint8Array(data);
}

/**
 * @param {string} name
 * @param {ArrayBuffer | ArrayBufferView} data
 */
function checkAttached(name, data) {
  if (isDetached(data)) throw new ClientError('invalid_argument', `${name} ${DETACHED}`);
}

/**
 * Gives a value's bytes, and its default content type.
 * @param {string} name
 * @param {unknown} data
 * @param {boolean} [mayBorrow] See `toBytes`.
 */
export function encodeData(name, data, mayBorrow) {
  if (typeof data === 'string') return { value: toBytes(name, data, mayBorrow), contentType: TEXT_TYPE };
  if (isContainer(data)) return { value: toBytes(name, toJson(name, data), mayBorrow), contentType: JSON_TYPE };
  if (typeOf(data) === 'Uint8Array')
    return { value: toBytes(name, data, mayBorrow), contentType: 'application/octet-stream' };
  throw new ClientError(
    'invalid_argument',
    `${name} must be a string, a Uint8Array, an object or an array, but its type is ${typeOf(data)}`,
  );
}

/**
 * @param {string} name
 * @param {unknown} data
 */
function toJson(name, data) {
  try {
    return JSON.stringify(data, function (property, value) {
      // By now, `toJSON` has turned an invalid date into null.
      if (value === null && this[property] instanceof Date) throw new TypeError(`"${property}" is an invalid date`);
      // JSON would turn the first kind into null, and a Map, a Set or a promise into {}.
      const isLost =
        typeof value === 'number'
          ? !Number.isFinite(value)
          : typeof value === 'object' && value !== null && !isContainer(value);
      if (isLost)
        throw new TypeError(`"${property}" is ${typeof value === 'number' ? value : `of type ${typeOf(value)}`}`);
      return value;
    });
  } catch (cause) {
    const message = `${name} cannot be stored as JSON (${/** @type {Error} */ (cause)?.message}); convert it to plain data first`;
    throw new ClientError('invalid_argument', message, { cause });
  }
}
