// Follows a listing from page to page, and ties the cursors that an application sees to their prefix.

import { ClientError, requestError } from './errors.mjs';
import { bytesOf } from './value.mjs';

/** @import { Key, ListOptions } from '../client.js' */
/** @import { Failed, ListQuery, Page } from './transport.js' */

/** @typedef {Pick<ListQuery, 'prefix' | 'start' | 'end'>} Range */

/** The default number of keys that `page` gives. */
export const PAGE_LIMIT = 100;
/** The default number of keys in one request of a listing. */
export const PAGE_SIZE = 1000;

/**
 * Gives the keys of each page, with their values if the query asks for them. They come in byte order, unless a gateway
 * cannot sort that many and nothing depends on it.
 * @param {string} method The one to name in an error.
 * @param {Omit<ListQuery, 'limit' | 'ordered'>} query
 * @param {ListOptions} options
 * @param {(query: ListQuery) => Promise<Page | Failed>} send
 * @returns {AsyncGenerator<Page, void, undefined>}
 */
export async function* pages(method, query, { limit: remaining = Infinity, pageSize = PAGE_SIZE }, send) {
  const needsOrder = Boolean(query.start || query.end || query.reverse) || remaining !== Infinity;
  let { cursor } = query;
  let ordered = true;
  /** @type {Key} */
  let lastOrdered = '';
  while (remaining > 0) {
    const page = await send({ ...query, ordered, limit: Math.min(pageSize, remaining), cursor });
    if (page.error) {
      if (needsOrder || !ordered || page.error.code !== 'unsupported')
        throw requestError(method, query.prefix, page.error);
      [ordered, cursor] = [false, undefined];
      continue;
    }
    if (ordered) lastOrdered = page.keys.at(-1) ?? lastOrdered;
    yield ordered ? page : partAbove(page, lastOrdered);
    if (page.cursor === undefined) return;
    [cursor, remaining] = [page.cursor, remaining - page.keys.length];
  }
}

/**
 * @param {Page} page
 * @param {Key} bound
 * @returns {Page}
 */
function partAbove({ keys, values, cursor }, bound) {
  const isKept = keys.map((key) => isAbove(key, bound));
  return { keys: keys.filter((_, at) => isKept[at]), values: values?.filter((_, at) => isKept[at]), cursor };
}

/**
 * Not every server can tell which prefix its cursor belongs to, so the client adds a checksum.
 * @param {string | undefined} cursor
 * @param {Uint8Array} prefix
 */
export function sealCursor(cursor, prefix) {
  return cursor && `${checksum(prefix)}.${cursor}`;
}

/**
 * @param {string | undefined} sealed
 * @param {Uint8Array} prefix
 */
export function openCursor(sealed, prefix) {
  const seal = `${checksum(prefix)}.`;
  if (sealed === undefined || sealed.startsWith(seal)) return sealed?.slice(seal.length);
  throw new ClientError(
    'invalid_argument',
    'the cursor belongs to another prefix; repeat that prefix, or omit the cursor',
  );
}

/**
 * FNV-1a, as eight hexadecimal digits.
 * @param {Uint8Array} bytes
 */
function checksum(bytes) {
  const hash = bytes.reduce((sum, byte) => Math.imul(sum ^ byte, 0x0100_0193), 0x811c_9dc5);
  return (hash >>> 0).toString(16).padStart(8, '0');
}

/**
 * @param {Key} one
 * @param {Key} another
 */
export function isAbove(one, another) {
  const [key, other] = [bytesOf(one), bytesOf(another)];
  const index = key.findIndex((byte, at) => byte !== other[at]);
  return index >= 0 && key[index] > (other[index] ?? -1);
}

/**
 * Finds where a key is in a listing, or where it belongs.
 * @param {readonly { key: Key }[]} items
 * @param {Key} key
 * @param {{ reverse: boolean }} order
 */
export function positionIn(items, key, { reverse }) {
  /** @type {(one: Key, other: Key) => boolean} */
  const precedes = (one, other) => (reverse ? isAbove(one, other) : isAbove(other, one));
  let [index, high] = [0, items.length];
  while (index < high) {
    const middle = (index + high) >> 1;
    if (precedes(items[middle].key, key)) index = middle + 1;
    else high = middle;
  }
  return { index, isFound: index < items.length && !precedes(key, items[index].key) };
}

/**
 * @param {Range} range
 * @param {Uint8Array} key
 */
export function contains({ prefix, start, end }, key) {
  // Prefixes such as "user/1/" and "user/2/" differ near their ends.
  for (let index = prefix.length - 1; index >= 0; index -= 1) if (prefix[index] !== key[index]) return false;
  return !(start && isAbove(start, key)) && (!end?.length || isAbove(end, key));
}
