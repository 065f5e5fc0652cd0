// Values and keys as the application receives them.

import { INSPECT, inspected } from '../inspect.mjs';
import { encoder, lenientDecoder, shortAscii, strictDecoder } from './text.mjs';

/** @import { Bytes, Key } from '../client.js' */
/** @import { Sibling } from './transport.js' */

export class Value {
  // The entries with WebAssembly are minified. A static field would make V8 construct these several times as slowly.
  static get name() {
    return 'Value';
  }

  /** @param {Sibling} sibling */
  constructor({ value, contentType, expiresAt }) {
    this.bytes = /** @type {Bytes} */ (value);
    this.contentType = contentType;
    this.expiresAt = expiresAt;
  }

  text() {
    return lenientDecoder.decode(this.bytes);
  }

  json() {
    return JSON.parse(this.text());
  }

  toJSON() {
    const fields = Object.entries(readable(this));
    return Object.fromEntries(
      fields.map(([name, field]) => [name, ArrayBuffer.isView(field) ? Object.values(field) : field]),
    );
  }

  /** @param {import('../inspect.mjs').InspectArguments} args */
  [INSPECT](...args) {
    return inspected(this.constructor.name, readable(this), args);
  }
}

/**
 * Gives the fields of a value, with its text in place of its bytes unless it is binary.
 * @param {Value} value
 */
function readable({ bytes, ...rest }) {
  const text = rest.contentType === 'application/octet-stream' ? bytes : decodeKey(bytes);
  return typeof text === 'string' ? { text, ...rest } : { bytes, ...rest };
}

export class Entry extends Value {
  static get name() {
    return 'Entry';
  }

  /**
   * @param {Sibling} sibling
   * @param {{ context?: string, etag?: string }} version
   */
  constructor(sibling, { context, etag }) {
    super(sibling);
    this.context = context;
    this.etag = etag;
  }
}

/**
 * Gives a string if the key is valid UTF-8, and otherwise its bytes.
 * @param {Key} key
 * @returns {Key}
 */
export function decodeKey(key) {
  if (typeof key === 'string') return key;
  try {
    return strictDecoder.decode(key);
  } catch {
    return key;
  }
}

/**
 * Undoes `decodeKey`.
 * @param {Key} key
 */
export const bytesOf = (key) => (typeof key === 'string' ? (shortAscii(key) ?? encoder.encode(key)) : key);
