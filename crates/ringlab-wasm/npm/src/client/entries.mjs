// Turns what a read found into the entry that an application gets, for the client and for `ringlab/store`.

import { JSON_TYPE, encodeData } from './data.mjs';
import { ClientError, quoteKey } from './errors.mjs';
import { Entry, Value } from './value.mjs';

/** @import { Key, Siblings } from '../client.js' */
/** @import { Success } from './transport.js' */

/**
 * @param {Success} found
 * @returns {Siblings}
 */
export function toSiblings({ siblings = [], context, etag }) {
  return { values: siblings.map((sibling) => new Value(sibling)), context, etag };
}

/**
 * Gives what a read finds when a key has this entry.
 * @param {import('../client.js').Entry} entry
 * @returns {Success}
 */
export function toFound({ bytes, contentType, expiresAt, context, etag }) {
  return { siblings: [{ value: bytes, contentType, expiresAt }], context, etag };
}

/**
 * @param {Key} key
 * @param {Success} found
 */
export function siblingsError(key, found) {
  const siblings = toSiblings(found);
  const message =
    `the key ${quoteKey(key)} has ${siblings.values.length} concurrent values (siblings); ` +
    'pass the option `merge`, a function that combines them, or read them with siblings()';
  return new ClientError('siblings', message, { siblings });
}

/**
 * @param {unknown} merged What the application's `merge` made of the siblings.
 * @param {Success} found
 */
export function mergedEntry(merged, found) {
  if (merged instanceof Value) return new Entry({ ...merged, value: merged.bytes }, found);
  const { siblings = [] } = found;
  // The result may contain data of every sibling, so it lasts as long as any of them.
  const deadline = Math.max(...siblings.map(({ expiresAt }) => expiresAt ?? Infinity));
  const expiresAt = deadline === Infinity ? undefined : deadline;
  const { value, contentType } = encodeData('the result of merge', merged);
  return new Entry({ value, contentType: keptType(siblings[0].contentType, contentType), expiresAt }, found);
}

/**
 * Gives the content type of a value that replaces another: the old one, unless only the new value is JSON.
 * @param {string | undefined} old
 * @param {string} natural The default for the new value.
 */
export function keptType(old, natural) {
  return old === undefined || (natural === JSON_TYPE && !/json/i.test(old)) ? natural : old;
}
