// Values and keys as the application receives them.

import { lenientDecoder, strictDecoder } from './text.mjs';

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

  /**
   * Makes `console.log` show the text in Node, Deno and Bun, unless the value is binary.
   * @type {(depth: number, options: object, inspect?: (value: unknown, options: object) => string) => unknown}
   */
  [Symbol.for('nodejs.util.inspect.custom')](_depth, options, inspect) {
    const { bytes, ...rest } = this;
    const text = this.contentType === 'application/octet-stream' ? bytes : decodeKey(bytes);
    const fields = typeof text === 'string' ? { text, ...rest } : { bytes, ...rest };
    return inspect ? `${this.constructor.name} ${inspect(fields, options)}` : fields;
  }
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
 * @param {Uint8Array} bytes
 * @returns {Key}
 */
export function decodeKey(bytes) {
  try {
    return strictDecoder.decode(bytes);
  } catch {
    return bytes;
  }
}
