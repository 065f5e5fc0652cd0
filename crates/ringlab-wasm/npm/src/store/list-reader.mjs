// Reads a listing for `watchEntries`: only the keys that have been written, or else all of them from one snapshot.

import { toBytes } from '../client/data.mjs';
import { listItem } from '../client/live-list.mjs';
import { copyKey } from './reply.mjs';
import { readPage } from './request.mjs';

/** @import { ListItem, ListMark, ListQuery, Success } from '../client/transport.js' */
/** @import { Backend } from './backend.mjs' */
/** @import { Steps } from './steps.mjs' */

const KEYS_PER_STEP = 256;

/**
 * Reads the keys of a listing that were written since `mark`. Gives undefined if that is not enough.
 * @param {Backend} backend
 * @param {ListQuery} query
 * @param {ListMark} mark
 * @param {number | undefined} r
 */
export function readPatch(backend, query, mark, r) {
  const written = backend.cluster().now() < mark.deadline && backend.watches.writtenSince(mark.revision, query);
  if (!written) return undefined;
  // Unlike a get, a listing leaves the replicas and `lastRoute` as they are.
  const items = written.map((key) => {
    const { keys, found } = backend.list({ ...query, prefix: key, reverse: false, limit: 1 }, { r });
    const exists = keys.length > 0 && toBytes('the key', keys[0]).length === key.length;
    return listItem(copyKey(key), exists ? found[0] : {});
  });
  const deadline = Math.min(nextExpiry(items.map(({ found }) => found)), mark.deadline);
  return { parts: [items], isPatch: true, mark: { revision: backend.watches.revision, deadline } };
}

/**
 * Reads a whole listing, as it is at the first step.
 * @param {Backend} backend
 * @param {ListQuery} query
 * @param {number | undefined} r
 * @returns {Steps<{ parts: ListItem[][], mark: ListMark }>}
 */
export function* listSteps(backend, query, r) {
  const { watches } = backend;
  const cluster = backend.cluster();
  /** @type {ListMark['revision'] | undefined} The last one at which the snapshot was still current. */
  let revision;
  const stopWatching = watches.addList(query, { deadline: Infinity, wake: () => (revision ??= watches.revision) });
  let [snapshot, cursor, deadline] = /** @type {[typeof cluster?, string?, number?]} */ ([]);
  try {
    const parts = [];
    for (let remaining = query.limit; remaining > 0; yield) {
      const limit = Math.min(KEYS_PER_STEP, remaining);
      const page = readPage(snapshot ?? cluster, { ...query, values: true, limit, cursor }, r);
      parts.push(page.keys.map((key, index) => listItem(key, page.values[index])));
      deadline = Math.min(deadline ?? Infinity, nextExpiry(page.values));
      remaining -= page.keys.length;
      cursor = page.cursor;
      if (cursor === undefined || remaining === 0) break;
      snapshot ??= cluster.copy(undefined);
    }
    return { parts, mark: { revision: revision ?? watches.revision, deadline: deadline ?? Infinity } };
  } finally {
    stopWatching();
    snapshot?.free();
  }
}

/** @param {Success[]} results */
export function nextExpiry(results) {
  let earliest = Infinity;
  for (const { siblings = [] } of results)
    for (const { expiresAt = Infinity } of siblings) earliest = Math.min(earliest, expiresAt);
  return earliest;
}
