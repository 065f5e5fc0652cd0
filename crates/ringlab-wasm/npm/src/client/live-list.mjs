// Follows a listing for `watchEntries`. A `Store` reports its changes, whereas a server has to be polled.

import { toFound } from './entries.mjs';
import { ClientError, aborted } from './errors.mjs';
import { isAbove, pages, positionIn } from './listing.mjs';
import { keysOf } from './own-writes.mjs';
import { applyWrites } from './pending.mjs';
import { link } from './semaphore.mjs';
import { keyName } from './text.mjs';
import { bytesOf, decodeKey } from './value.mjs';

/** @import { ListOptions, ListedEntry } from '../client.js' */
/** @import { Guard, Write } from './own-writes.mjs' */
/** @import { Sender } from './sender.mjs' */
/** @import { Failed, ListChange, ListItem, ListMark, ListQuery, Success, Transport } from './transport.js' */

const POLL_INTERVAL_MS = 1000;
/** How long a list on a store waits for a write of its client, before it looks for other changes. */
const WRITE_WAIT_MS = 50;
/** Each state of a list takes time in proportion to its length. So a long one pauses, and merges more writes. */
const LONG_LIST = { keysMin: 250, pauseMsPerKey: 0.02 };
/** The number of different hashes and digests. The sum of two is still exact. */
const DIGESTS = 2 ** 52;

export class LiveList {
  #transport;
  #sender;
  #query;
  #options;
  /** @type {ListItem[]} */
  #items = [];
  /** @type {number | undefined} That of `#items`, once they have been read. */
  #digest;
  /** @type {ListMark | undefined} */
  #mark;
  #pauseMs = 0;
  /** @type {{ items: ListItem[], digest: number, pending: string[] } | undefined} The read behind the latest state, and the keys that were amended. */
  #given;

  /**
   * @param {Transport} transport
   * @param {Sender} sender
   * @param {Omit<ListQuery, 'limit' | 'values' | 'ordered'>} range
   * @param {ListOptions & { signal: AbortSignal }} options
   */
  constructor(transport, sender, range, options) {
    this.#transport = transport;
    this.#sender = sender;
    this.#query = { ...range, values: true, ordered: true, limit: options.limit ?? Infinity };
    this.#options = options;
  }

  /**
   * Waits until the next read is due.
   * @param {Guard} guard
   * @param {number} misses How many reads in a row the client's own writes have made stale.
   */
  async pause(guard, misses) {
    const [transport, { signal }] = [this.#transport, this.#options];
    const hasGiven = this.#given?.items === this.#items;
    // A store then reads only what was written, but a server the whole list.
    const isUrgent = transport.watchList ? misses > 0 && !hasGiven : misses === 1;
    if (this.#pauseMs > 0 && !isUrgent) return transport.sleep(this.#pauseMs, signal);
    if (misses === 0 || guard.isIdle || signal.aborted) return;
    const stop = new AbortController();
    const unlink = link(signal, stop);
    const ms = transport.watchList ? WRITE_WAIT_MS : POLL_INTERVAL_MS;
    transport.sleep(ms, stop.signal).then(() => stop.abort());
    // Where calls are isolated, a wait ends after a moment, whether or not a write has.
    do await guard.wait(stop.signal);
    while (transport.isolatesCalls && !guard.isIdle && !stop.signal.aborted);
    stop.abort();
    unlink();
  }

  /**
   * Whether the latest read has anything new for the application, apart from the keys of these writes.
   * @param {Set<Write>} writes
   */
  hasNews(writes) {
    const written = writtenKeys(writes);
    if (!written || !this.#given) return written !== undefined;
    if (this.#given.pending.some((name) => !written.has(name))) return true;
    /** @type {(items: ListItem[], digest: number) => number} */
    const digestOfOthers = (items, digest) => {
      const own = [...written.values()].flatMap((key) => {
        const { index, isFound } = positionIn(items, key, this.#query);
        return isFound ? [items[index]] : [];
      });
      return (digest + DIGESTS - digestOf([own])) % DIGESTS;
    };
    return digestOfOthers(this.#items, this.#digest ?? 0) !== digestOfOthers(this.#given.items, this.#given.digest);
  }

  /**
   * Applies these writes to the entries of the latest read. Gives false if that is not possible.
   * @param {ListedEntry[]} entries
   * @param {Set<Write>} writes
   */
  amend(entries, writes) {
    return applyWrites(entries, writes, this.#query, this.#transport);
  }

  /**
   * Notes that the application gets the latest read, amended by these writes.
   * @param {Set<Write>} writes
   */
  noteGiven(writes) {
    this.#given = { items: this.#items, digest: this.#digest ?? 0, pending: [...(writtenKeys(writes)?.keys() ?? [])] };
  }

  /**
   * Gives the listing.
   * @param {boolean} mayWait Whether a store may wait until it differs from the previous one.
   * @returns {Promise<{ error?: undefined, items: ListItem[], version: number } | Failed>}
   */
  async read(mayWait) {
    const [transport, { signal }] = [this.#transport, this.#options];
    for (;;) {
      if (signal.aborted) return { error: aborted(signal, false) };
      const request = this.#sender.requestOf(this.#options);
      const after = this.#digest === undefined ? undefined : { digest: this.#digest, mark: this.#mark, mayWait };
      const change = await (transport.watchList?.(this.#query, after, request) ?? this.#poll());
      if (change.error) return change;
      if (!change.parts) continue;
      const read = /** @type {ListItem[]} */ ([]).concat(...change.parts);
      const items = change.isPatch ? patched(this.#items, read, this.#query) : read;
      // Without a mark, the store reads the whole listing.
      this.#mark = items && change.mark;
      if (!items) continue;
      [this.#items, this.#digest] = [items, digestOf([items])];
      if (!transport.watchList) this.#pauseMs = POLL_INTERVAL_MS;
      else this.#pauseMs = items.length < LONG_LIST.keysMin ? 0 : Math.ceil(items.length * LONG_LIST.pauseMsPerKey);
      return { items, version: this.#digest };
    }
  }

  /** @returns {Promise<ListChange | Failed>} */
  async #poll() {
    /** @type {Failed | undefined} */
    let failed;
    /** @param {ListQuery} query */
    const send = async (query) => {
      const page = await this.#sender.list(query, this.#options);
      if (page.error) failed = page;
      return page;
    };
    /** @type {ListItem[]} */
    const listed = [];
    try {
      for await (const { keys, values } of pages('watchEntries', this.#query, this.#options, send))
        listed.push(...keys.map((key, index) => listItem(decodeKey(key), values?.[index] ?? {})));
    } catch (error) {
      if (error instanceof ClientError && failed) return failed;
      throw error;
    }
    // A listing goes on after a failure only if the server cannot order it. It may then also repeat a key.
    return { parts: [failed ? inOrder(listed) : listed] };
  }
}

/**
 * Gives the keys of some writes by their names, or undefined if one may change any key.
 * @param {Set<Write>} writes
 */
function writtenKeys(writes) {
  /** @type {Map<string, Uint8Array>} */
  const written = new Map();
  for (const write of writes) {
    const keys = keysOf(write);
    if (!keys) return undefined;
    for (const key of keys) written.set(keyName(key), key);
  }
  return written;
}

/**
 * Applies a patch to a listing. Gives undefined if a key from beyond its limit may have to move up.
 * @param {ListItem[]} before
 * @param {ListItem[]} patch
 * @param {ListQuery} query
 */
function patched(before, patch, query) {
  const items = [...before];
  for (const item of patch) {
    const { index, isFound } = positionIn(items, item.key, query);
    if (item.found.siblings) items.splice(index, isFound ? 1 : 0, item);
    else if (isFound && before.length === query.limit) return undefined;
    else if (isFound) items.splice(index, 1);
  }
  return items.slice(0, query.limit);
}

/**
 * @param {ListItem['key']} key
 * @param {Success} found
 * @returns {ListItem}
 */
export function listItem(key, found) {
  const text = `${key}${found.etag}${found.siblings?.[0]?.expiresAt ?? ''}`;
  // Two multiplicative hashes, whose constants are those of FNV-1a and of the golden ratio.
  let [low, high] = [0x811c_9dc5, 0];
  for (let index = 0; index < text.length; index += 1) {
    const unit = text.charCodeAt(index);
    low = Math.imul(low ^ unit, 0x0100_0193);
    high = Math.imul(high ^ unit, 0x9e37_79b1);
    high ^= high >>> 15;
  }
  return { key, found, hash: (high >>> 0) * 2 ** 20 + (low >>> 12) };
}

/**
 * Gives a number that changes whenever the listing does, except with a chance of one in `DIGESTS`.
 * @param {ListItem[][]} parts
 */
export function digestOf(parts) {
  let sum = 0;
  for (const items of parts) {
    for (const { hash } of items) {
      sum += hash;
      if (sum >= DIGESTS) sum -= DIGESTS;
    }
  }
  return sum;
}

/**
 * Gives the digest that a listing with these entries has.
 * @param {ListedEntry[]} entries
 */
export const digestOfEntries = (entries) => digestOf([entries.map((entry) => listItem(entry.key, toFound(entry)))]);

/**
 * Sorts the items by their keys, and keeps one for each.
 * @param {ListItem[]} items
 */
function inOrder(items) {
  const distinct = new Map(items.map((item) => [keyName(bytesOf(item.key)), item]));
  return [...distinct.values()].sort((one, other) => (isAbove(one.key, other.key) ? 1 : -1));
}
