// Follows a listing for `watchEntries`. A `Store` reports its changes, whereas a server has to be polled.

import { toBytes } from './data.mjs';
import { ClientError, aborted } from './errors.mjs';
import { isAbove, pages } from './listing.mjs';
import { decodeKey } from './value.mjs';

/** @import { ListOptions } from '../client.js' */
/** @import { Sender } from './sender.mjs' */
/** @import { Failed, ListChange, ListItem, ListMark, ListQuery, Transport } from './transport.js' */

const POLL_INTERVAL_MS = 1000;
/** Each state of a list takes time in proportion to its length. So a long one pauses, and merges more writes. */
const LONG_LIST = { keysMin: 250, pauseMsPerKey: 0.02 };

export class LiveList {
  #transport;
  #sender;
  #query;
  #options;
  /** @type {ListItem[]} */
  #items = [];
  /** @type {string | undefined} That of `#items`, once they have been read. */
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
   * Gives the listing, once it differs from the one that the previous call gave.
   * @returns {Promise<{ error?: undefined, items: ListItem[] } | Failed>}
   */
  async next() {
    const [transport, { signal }] = [this.#transport, this.#options];
    for (;;) {
      if (this.#pauseMs > 0) await transport.sleep(this.#pauseMs, signal);
      if (signal.aborted) return { error: aborted(signal, false) };
      const request = this.#sender.requestOf(this.#options);
      const after = this.#digest === undefined ? undefined : { digest: this.#digest, mark: this.#mark };
      const change = await (transport.watchList?.(this.#query, after, request) ?? this.#poll());
      if (change.error) return change;
      if (!change.items) continue;
      const items = change.isPatch ? patched(this.#items, change.items, this.#query) : change.items;
      // Without a mark, the store reads the whole listing.
      this.#mark = items && change.mark;
      if (!items) continue;
      [this.#items, this.#digest] = [items, digestOf(items)];
      if (!transport.watchList) this.#pauseMs = POLL_INTERVAL_MS;
      else this.#pauseMs = items.length < LONG_LIST.keysMin ? 0 : Math.ceil(items.length * LONG_LIST.pauseMsPerKey);
      if (this.#digest !== after?.digest) return { items };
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
    const listed = [];
    try {
      for await (const page of pages('watchEntries', this.#query, this.#options, send)) listed.push(...page.items);
    } catch (error) {
      if (error instanceof ClientError && failed) return failed;
      throw error;
    }
    // A listing goes on after a failure only if the server cannot order it. It may then also repeat a key.
    const items = (failed ? inOrder(listed) : listed).map(({ key, found }) => ({ key: decodeKey(key), found }));
    return { items };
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
  const precedes = (one, other) => {
    const [first, second] = [toBytes('the key', one.key), toBytes('the key', other.key)];
    return reverse ? isAbove(first, second) : isAbove(second, first);
  };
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
 * Gives a text that changes whenever the listing does.
 * @param {ListItem[]} items
 */
export function digestOf(items) {
  return items.map(({ key, found }) => `${key}${found.etag}${found.siblings?.[0]?.expiresAt ?? ''}`).join();
}

/**
 * Sorts the items by their keys, and keeps one for each.
 * @template {{ key: Uint8Array }} T
 * @param {T[]} items
 */
function inOrder(items) {
  const distinct = new Map(items.map((item) => [item.key.join(), item]));
  return [...distinct.values()].sort((one, other) => (isAbove(one.key, other.key) ? 1 : -1));
}
