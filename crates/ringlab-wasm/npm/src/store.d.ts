/// <reference lib="esnext.disposable" />

import type * as client from './client.js';
import type {
  CallOptions, Count, Data, DeleteOptions, Entry, IncrementOptions, Key, ListOptions, ListedEntry, Page, PutOptions, Siblings, Value, Version,
} from './client.js';
import type { ServerSettings } from './cluster.js';
import type { HashRing, NodeSpec } from './index.js';

export * from './index.js';
export { ClientError } from './client.js';
export type { ClientErrorCode } from './client.js';
export type {
  CallOptions, Count, Data, DeleteOptions, Entry, IncrementOptions, ListOptions, ListedEntry, Page, PutOptions, ServerSettings, Siblings, Value, Version,
};

/** Combines two or more concurrent values. It may return one of them, but not a promise. */
export type Merge = (siblings: Value[], key: Key) => Data | Value;

export interface GetOptions extends CallOptions {
  merge?: Merge | undefined;
}

export interface EntriesOptions extends ListOptions, GetOptions {}

export interface PageOptions extends Omit<client.PageOptions, 'merge'>, GetOptions {}

export interface StoreOptions {
  /** From 1 to 64 nodes. */
  nodes: Iterable<string | NodeSpec>;
  /** Virtual nodes per unit of weight. Default: 160, as in a `HashRing`. */
  virtualNodes?: number | undefined;
  /** Replicas of each key, 1 to 8. Default: 3. While there are fewer nodes, their number caps N, R and W. */
  n?: number | undefined;
  /** Replicas that must answer a read. Default: a majority of N. */
  r?: number | undefined;
  /** Replicas that must store a write. Default: a majority of N. */
  w?: number | undefined;
  /** Any other settings of a server. */
  settings?: ServerSettings | undefined;
  /** The default for every call that reads. */
  merge?: Merge | undefined;
  /** Where the virtual clock starts, in Unix milliseconds. Default: 1 January 2000. */
  startTime?: number | undefined;
}

export interface StoreNode extends Required<NodeSpec> {
  /** False from `crash` until `restart`. */
  readonly isRunning: boolean;
}

/** One copy of a key that has changed nodes. */
export interface KeyMove {
  readonly key: Key;
  /** The node that no longer replicates it. Undefined if there were fewer than N nodes, so that the copy is an additional one. */
  readonly from: string | undefined;
  /** The node that replicates it instead. Undefined if fewer than N nodes remain. */
  readonly to: string | undefined;
  /** Whether the key also has another primary. */
  readonly changesPrimary: boolean;
}

/** What adding or removing a node moved. */
export interface Moved {
  /** The number of keys that have another primary. */
  readonly keys: number;
  /** The number of copies that nodes received. */
  readonly copies: number;
  /** Each key whose replicas changed, in the order of the ring. */
  readonly moves: KeyMove[];
}

export interface MoveOptions {
  /** The most `moves` to give. The counts include all. Default: no limit. */
  limit?: number | undefined;
}

/** The nodes that served a request. */
export interface Route {
  /** The node that took the request: the key's first running replica, if there is one. */
  readonly coordinator: string;
  /** The replicas whose answers counted towards the quorum. */
  readonly replicas: string[];
  /** The nodes that answered in place of a replica, if the setting `strictness` is `sloppy`. */
  readonly fallbacks: string[];
}

/**
 * A replicated store whose nodes are the server's, but run in memory and in virtual time.
 *
 * Reads and writes have the arguments and results of a `Client`, and throw its `ClientError`. They return at once, so
 * `timeout`, `retries` and `signal` have no effect.
 */
export class Store {
  constructor(options: StoreOptions);

  /** Reads a key, and gives `undefined` if it is missing. Siblings go to `merge`, or fail with `siblings`. */
  get(key: Key, options?: GetOptions): Entry | undefined;
  /** Reads all concurrent values of a key, with a context even if it is missing. */
  siblings(key: Key, options?: CallOptions): Siblings;
  /** Stores a value. Its `ttl` runs on the virtual clock. The result's fields are undefined if siblings remain. */
  put(key: Key, value: Data, options?: PutOptions): Version;
  /** Deletes a key. It succeeds if the key is missing. */
  delete(key: Key, options?: DeleteOptions): void;
  /** Adds to a decimal integer, and gives the sum. A missing key counts as 0. */
  increment(key: Key, options: IncrementOptions & { withExpiry: true }): Count;
  increment(key: Key, options?: IncrementOptions): number;
  /** Gives the keys with a prefix in byte order. A key is a string if it is valid UTF-8, and bytes otherwise. */
  list(prefix?: Key, options?: ListOptions): Key[];
  /** Like `list`, but gives each key with its value. */
  entries(prefix?: Key, options?: EntriesOptions): ListedEntry[];
  /** Gives one page of a listing, and the cursor of the next. */
  page(prefix?: Key, options?: PageOptions): Page;

  /** Adds a node, and returns once it has its keys. Fails with `change_blocked` while a node is down. */
  add(node: string | NodeSpec, options?: MoveOptions): Moved;
  /**
   * Removes a running or crashed node, and returns once others have its keys. Fails with `change_blocked` while another
   * node is down, or if this one is down and may have the only copy of a write.
   */
  remove(name: string, options?: MoveOptions): Moved;
  /** Stops nodes without warning. Each keeps its data and its place on the ring, so no keys move. */
  crash(...names: string[]): void;
  /** Starts nodes again, and returns once they have fetched the writes that they missed. */
  restart(...names: string[]): void;

  /** The members, including those that have crashed. */
  readonly nodes: StoreNode[];
  /** Gives a copy of the current ring. Changing it does not change the store. */
  ring(): HashRing;
  /** Gives the nodes that replicate a key, primary first, whether or not they are running. */
  replicas(key: Key): string[];
  /** Gives the keys that have a value in one node's storage, in byte order. */
  keysOn(name: string): Key[];
  /** The nodes that served the latest read or write of a key, even if it failed. Undefined if it reached none. */
  readonly lastRoute: Route | undefined;

  /** The virtual time in Unix milliseconds. It passes only in `advance`, and while a call waits for the nodes' timers. */
  readonly now: number;
  /** Lets virtual milliseconds pass, without sleeping. Values expire, and the nodes do their periodic work. */
  advance(ms: number): void;

  /** Frees the store's memory before the garbage collector does. Later calls throw `FREED`. */
  free(): void;
  [Symbol.dispose](): void;
}
