// Reads all records of a database in parts, ahead of the code that loads them.

/** @import { Database } from './database.mjs' */

/** @typedef {{ key: IDBValidKey, value: unknown }} Row An exception is the value of a record that the browser has lost. */
/** @typedef {{ rows: Row[], characters: number, isLast: boolean }} Part `characters` is an estimate. */

/**
 * Sizes are unknown beforehand, so reads start small and follow the last one. The browser decodes a result of `getAll` in one
 * task, but a row of `getAllRecords` only when its value is asked for.
 */
const ROWS_PER_READ = {
  getAll: { first: 8, growth: 4, max: 256 },
  getAllRecords: { first: 64, growth: 16, max: 1024 },
};
const CHARACTERS_PER_READ = 1 << 20;
/** How much is read before the WebAssembly is ready for it. */
const CHARACTERS_AHEAD_MAX = 1 << 24;
/** How many rows of a part are measured to estimate its size. */
const SAMPLES = 8;
/** The highest count that IndexedDB accepts. */
const ALL_ROWS = 2 ** 32 - 1;

// A test may define no global of IndexedDB but `indexedDB`.
const hasGetAllRecords = () => 'getAllRecords' in (globalThis.IDBObjectStore?.prototype ?? {});

export class RecordReader {
  #database;
  #limits = hasGetAllRecords() ? ROWS_PER_READ.getAllRecords : ROWS_PER_READ.getAll;
  /** @type {Promise<Part>[]} The parts that have not been taken. Only the last can still be pending. */
  #parts = [];
  #charactersAhead = 0;
  /** @type {(() => void) | undefined} Starts the next read. It is set while that waits for room. */
  #resume;

  /**
   * Starts to read, until the end or until the database is closed.
   * @param {Database} database
   */
  constructor(database) {
    this.#database = database;
    this.#read(undefined, 'IDBKeyRange' in globalThis ? this.#limits.first : ALL_ROWS);
  }

  /** Gives the next part. The caller must await it before it asks for another. */
  async next() {
    const part = await /** @type {Promise<Part>} */ (this.#parts.shift());
    this.#charactersAhead -= part.characters;
    this.#continue();
    return part;
  }

  /**
   * @param {IDBKeyRange | undefined} range
   * @param {number} count
   */
  #read(range, count) {
    const reading = readRows(this.#database, range, count).then((rows) => {
      const [characters, isLast] = [estimateCharacters(rows), rows.length < count];
      const { growth, max } = this.#limits;
      const nextCount = Math.min(Math.ceil((count * CHARACTERS_PER_READ) / (characters + 1)), growth * count, max);
      if (!isLast) this.#resume = () => this.#read(IDBKeyRange.lowerBound(rows[count - 1].key, true), nextCount);
      this.#charactersAhead += characters;
      this.#continue();
      return { rows, characters, isLast };
    });
    // The caller may stop before it takes this part.
    reading.catch(() => {});
    this.#parts.push(reading);
  }

  #continue() {
    if (this.#charactersAhead >= CHARACTERS_AHEAD_MAX) return;
    const resume = this.#resume;
    this.#resume = undefined;
    resume?.();
  }
}

/** @param {Row[]} rows */
function estimateCharacters(rows) {
  const stride = Math.ceil(rows.length / SAMPLES);
  let characters = 0;
  for (let index = rows.length - 1; index >= 0; index -= stride) {
    const { key, value } = rows[index];
    // Chromium would decode the value again for each access.
    rows[index] = { key, value };
    if (typeof value === 'string') characters += stride * value.length;
  }
  return characters;
}

/**
 * @param {Database} database
 * @param {IDBKeyRange | undefined} range
 * @param {number} count
 * @returns {Promise<Row[]>}
 */
async function readRows(database, range, count) {
  try {
    if (hasGetAllRecords())
      return (await database.read((/** @type {any} */ records) => [records.getAllRecords({ query: range, count })]))[0];
    const [keys, values] = await database.read((records) => [
      records.getAllKeys(range, count),
      records.getAll(range, count),
    ]);
    return keys.map((/** @type {IDBValidKey} */ key, /** @type {number} */ index) => ({ key, value: values[index] }));
  } catch {
    const [keys] = await database.read((records) => [records.getAllKeys(range, count)]);
    const rows = [];
    for (const key of keys) {
      const [value] = await database
        .read((records) => [records.get(key)])
        // The record is to blame only if the database still works.
        .catch((error) => database.read((records) => [records.getKey(key)]).then(() => [error]));
      rows.push({ key, value });
    }
    return rows;
  }
}
