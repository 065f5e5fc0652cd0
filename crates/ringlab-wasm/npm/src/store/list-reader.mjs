// Reads a listing for `watchEntries`: only the keys that have been written, or else all of them from one snapshot.

import { toBytes } from '../client/data.mjs';
import { listItem } from '../client/live-list.mjs';
import { ListReply, copyKey } from './reply.mjs';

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
  const [{ watches }, { prefix, start, end, reverse, limit }] = [backend, query];
  const cluster = backend.cluster();
  /** @type {ListMark['revision'] | undefined} The last one at which the snapshot was still current. */
  let revision;
  const stopWatching = watches.addList(query, { deadline: Infinity, wake: () => (revision ??= watches.revision) });
  let [snapshot, cursor, deadline] = /** @type {[typeof cluster?, string?, number?]} */ ([]);
  try {
    const parts = [];
    for (let remaining = limit; remaining > 0; yield) {
      const [reply, size] = [new ListReply(copyKey), Math.min(KEYS_PER_STEP, remaining)];
      cursor = (snapshot ?? cluster).page(prefix, start, end, reverse, size, cursor, r, true, reply);
      parts.push(reply.keys.map((key, index) => listItem(key, reply.found[index])));
      deadline = Math.min(deadline ?? Infinity, nextExpiry(reply.found));
      remaining -= reply.keys.length;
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
