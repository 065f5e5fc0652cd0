// Passes saved records to the WebAssembly many at a time, which is quicker than a call and a conversion for each.

import { encoder } from '../../client/text.mjs';

/** @import { RinglabStore as RawStore } from '#wasm' */

/** A batch is full with the record that reaches either of these limits. */
const LIMITS = { records: 128, characters: 1 << 18 };
/** Texts of up to this mean length are joined, which costs less than a call of the encoder for each. */
const JOINED_LENGTH_MAX = 1024;

export class RecordBatch {
  /** @type {string[]} Each key, followed by its record. */
  #texts = [];
  #characters = 0;
  #buffer = new Uint8Array();

  get isFull() {
    return this.#texts.length >= 2 * LIMITS.records || this.#characters >= LIMITS.characters;
  }

  /**
   * @param {string} key
   * @param {string} record
   */
  add(key, record) {
    this.#texts.push(key, record);
    this.#characters += record.length;
  }

  /**
   * Empties the batch into a cluster. Gives the key of each record that is damaged, with the reason.
   * @param {RawStore} cluster
   * @param {number} seed
   */
  load(cluster, seed) {
    const [texts, characters] = [this.#texts, this.#characters];
    [this.#texts, this.#characters] = [[], 0];
    const ascii = this.#encodeAscii(characters > JOINED_LENGTH_MAX * texts.length ? texts : [texts.join('\n')]);
    const lengths = new Uint32Array(texts.map((text) => (ascii ? text : encoder.encode(text)).length));
    /** @type {Map<string, string>} */
    const damage = new Map();
    cluster.load(ascii ?? encoder.encode(texts.join('\n')), lengths, seed, damage);
    return damage;
  }

  /**
   * Encodes texts with a byte after each, three times as fast as `encode`. Gives undefined unless all are ASCII.
   * @param {string[]} texts
   */
  #encodeAscii(texts) {
    const size = texts.reduce((sum, { length }) => sum + length + 1, 0);
    if (this.#buffer.length < size) this.#buffer = new Uint8Array(2 * size);
    let start = 0;
    for (const text of texts) {
      // Only ASCII fits in as many bytes as it has code units.
      if (encoder.encodeInto(text, this.#buffer.subarray(start, start + text.length)).read < text.length)
        return undefined;
      start += text.length + 1;
    }
    return this.#buffer.subarray(0, size);
  }
}
