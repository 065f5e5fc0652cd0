// Values and keys as the application receives them.

import { lenientDecoder, strictDecoder } from './text.mjs';

/** @import { Bytes, Key } from '../client.js' */
/** @import { Sibling } from './transport.js' */

export class Value {
  // The entries with WebAssembly are minified.
  static name = 'Value';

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
}

export class Entry extends Value {
  static name = 'Entry';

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
