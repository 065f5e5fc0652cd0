// Follows a listing for `watchEntries`. A `Store` reports its changes, whereas a server has to be polled.

import { ClientError, aborted } from './errors.mjs';
import { isAbove, pages } from './listing.mjs';
import { keyName } from './text.mjs';
import { bytesOf, decodeKey } from './value.mjs';

/** @import { ListOptions } from '../client.js' */
/** @import { Sender } from './sender.mjs' */
/** @import { Failed, ListChange, ListItem, ListMark, ListQuery, Success, Transport } from './transport.js' */

const POLL_INTERVAL_MS = 1000;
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
   * @param {number} misses How many reads in a row the page's own writes have made useless.
   */
  async pause(misses) {
    // A store then reads only what was written, but a server the whole list.
    const isUrgent = this.#transport.watchList ? misses > 0 : misses === 1;
    if (this.#pauseMs > 0 && !isUrgent) await this.#transport.sleep(this.#pauseMs, this.#options.signal);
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
 * Applies a patch to a listing. Gives undefined if a key from beyond its limit may have to move up.
 * @param {ListItem[]} before
 * @param {ListItem[]} patch
 * @param {ListQuery} query
 */
function patched(before, patch, { reverse, limit }) {
  /** @type {(one: ListItem, other: ListItem) => boolean} */
  const precedes = (one, other) => (reverse ? isAbove(one.key, other.key) : isAbove(other.key, one.key));
  const items = [...before];
  for (const item of patch) {
    let [low, high] = [0, items.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (precedes(items[middle], item)) low = middle + 1;
      else high = middle;
    }
    const isListed = low < items.length && !precedes(item, items[low]);
    if (item.found.siblings) items.splice(low, isListed ? 1 : 0, item);
    else if (isListed && before.length === limit) return undefined;
    else if (isListed) items.splice(low, 1);
  }
  return items.slice(0, limit);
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
 * Sorts the items by their keys, and keeps one for each.
 * @param {ListItem[]} items
 */
function inOrder(items) {
  const distinct = new Map(items.map((item) => [keyName(bytesOf(item.key)), item]));
  return [...distinct.values()].sort((one, other) => (isAbove(one.key, other.key) ? 1 : -1));
}
