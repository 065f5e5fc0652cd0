// Converts between strings and UTF-8.

import { TextDecoder, TextEncoder } from '../codecs.mjs';

export const encoder = new TextEncoder();
// By default a decoder drops a leading U+FEFF, which would turn a key into a different one.
export const lenientDecoder = new TextDecoder('utf-8', { ignoreBOM: true });
export const strictDecoder = new TextDecoder('utf-8', { ignoreBOM: true, fatal: true });

/** V8 keeps an array of up to this many bytes on its own heap, where it is much quicker to create. */
const SHORT_BYTES = 64;

/**
 * Encodes a short ASCII string several times as fast as the encoder does. Gives undefined for any other.
 * @param {string} text
 */
export function shortAscii(text) {
  if (text.length > SHORT_BYTES) return undefined;
  const bytes = new Uint8Array(text.length);
  for (let index = 0; index < text.length; index += 1) {
    const unit = text.charCodeAt(index);
    if (unit > 0x7f) return undefined;
    bytes[index] = unit;
  }
  return bytes;
}

const scratch = new Uint8Array(1 << 14);

/**
 * Encodes a string without allocating a buffer, if it is short enough. The bytes last until the next call.
 * @param {string} text
 */
export function encodeBorrowed(text) {
  if (3 * text.length > scratch.length) return encoder.encode(text);
  return scratch.subarray(0, encoder.encodeInto(text, scratch).written);
}

/**
 * Gives a string that stands for a key in a `Map`.
 * @param {Uint8Array} key
 * @returns {string}
 */
export const keyName = (key) => Reflect.apply(String.fromCharCode, undefined, key);
