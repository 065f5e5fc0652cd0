// Puts a client's writes in progress into a live list, in place of the older values that its read may have found.

import { encodeValue } from './arguments.mjs';
import { keptType } from './entries.mjs';
import { contains, positionIn } from './listing.mjs';
import { keyName } from './text.mjs';
import { isPromise } from './turns.mjs';
import { Entry, decodeKey } from './value.mjs';

/** @import * as api from '../client.js' */
/** @import { Write } from './own-writes.mjs' */
/** @import { ListQuery, Operation, Sibling, Success, Transport } from './transport.js' */

/** No key has this ETag. Without one, a write with `ifMatch: entry.etag` would have no condition. */
const PENDING_ETAG = '"pending"';
const SLOW = Symbol('slow');

/**
 * Applies the writes to a list, also those that begin meanwhile. Gives false if one of them may change any key.
 * @param {api.ListedEntry[]} entries
 * @param {Set<Write>} writes
 * @param {ListQuery} query
 * @param {Transport} transport
 */
export async function applyWrites(entries, writes, query, transport) {
  // What lies beyond the last key of a full list is unknown.
  const last = entries.length === query.limit ? entries.slice(-1) : undefined;
  /** @param {Uint8Array} key */
  const isListed = (key) => contains(query, key) && (!last || positionIn(last, key, query).index < last.length);
  /** @type {Set<string>} The keys for which an update is waiting on the application. Later updates would need its result. */
  const undecided = new Set();
  for (const { operations, updater, results } of writes) {
    if (!operations) return false;
    for (const [at, operation] of operations.entries()) {
      const result = results?.[at];
      if (result?.error || !isListed(operation.key)) continue;
      const { index, isFound } = positionIn(entries, operation.key, query);
      const old = isFound ? entries[index] : undefined;
      let entry;
      if (!updater) entry = afterOperation(operation, old, result);
      else if (result) entry = result.siblings && pendingEntry(result.siblings[0], old, result);
      else if (undecided.has(keyName(operation.key))) continue;
      else {
        let data;
        try {
          data = updater.preview(old);
          if (isPromise(data)) data = await Promise.race([data, laterTask(transport)]);
          if (data === SLOW) undecided.add(keyName(operation.key));
          if (data === SLOW || data === undefined) continue;
          entry = afterUpdate(data, old);
        } catch {
          // The update reports this itself.
          continue;
        }
      }
      const listed = entry ? [Object.assign(entry, { key: decodeKey(operation.key) })] : [];
      entries.splice(index, isFound ? 1 : 0, ...listed);
    }
  }
  entries.length = Math.min(entries.length, query.limit);
  return true;
}

/** @param {Transport} transport */
const laterTask = (transport) => (transport.nextTask?.() ?? transport.sleep(0, undefined)).then(() => SLOW);

/**
 * A counter stays as it was read, because the read may or may not have included an increment.
 * @param {Operation} operation
 * @param {api.Entry | undefined} old
 * @param {Success | undefined} result
 */
function afterOperation(operation, old, result) {
  if (operation.op === 'delete') return undefined;
  // If the read has found a value, that is this put's own, or the put will fail.
  if (operation.op !== 'put' || (operation.ifAbsent && old && !result)) return old;
  return pendingEntry(/** @type {Sibling} */ (operation), old, result);
}

/**
 * @param {unknown} data
 * @param {api.Entry | undefined} old
 */
function afterUpdate(data, old) {
  if (data === null) return undefined;
  const { value, contentType } = encodeValue(data);
  const sibling = { value, contentType: keptType(old?.contentType, contentType), expiresAt: old?.expiresAt };
  return pendingEntry(sibling, old, undefined);
}

/**
 * @param {Sibling} sibling Its bytes may not have been sent yet, so the application gets a copy.
 * @param {api.Entry | undefined} old
 * @param {Success | undefined} result
 */
function pendingEntry(sibling, old, result) {
  const version = { context: result?.context ?? old?.context, etag: result?.etag ?? PENDING_ETAG };
  return new Entry({ ...sibling, value: sibling.value.slice() }, version);
}
