/// <reference lib="esnext.disposable" />

import type * as client from './client.js';
import type {
  CallOptions, Client, ClientOptions, Count, Data, DeleteOptions, Entry, IncrementOptions, Key, ListOptions, ListedEntry, Page,
  PutOptions, Siblings, TouchOptions, Value, Version,
} from './client.js';
import type { ServerSettings } from './cluster.js';
import type { HashRing, NodeSpec } from './index.js';

export * from './calls.js';
export * from './index.js';
export { ClientError } from './client.js';
export type { ServerSettings };

/** Combines two or more concurrent values. It may return one of them, but not a promise. */
export type Merge<K extends Key = Key> = (siblings: Value[], key: K) => Data | Value;

export interface GetOptions<K extends Key = Key> extends CallOptions {
  merge?: Merge<K> | undefined;
}

export interface EntriesOptions<K extends Key = Key> extends ListOptions, GetOptions<K> {}

export interface PageOptions<K extends Key = Key> extends Omit<client.PageOptions<K>, 'merge'>, GetOptions<K> {}

export interface StoreOptions<K extends Key = Key> {
  /** From 1 to 64 nodes, or their number, which names them `node-1` and so on. Default: 3. */
  nodes?: Iterable<string | NodeSpec> | number | undefined;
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
  merge?: Merge<K> | undefined;
  /**
   * What decides when values expire. The `system` clock follows `Date.now()`, and so also a test's fake timers. A `virtual` clock
   * moves only in `advance`. Default: `system`, unless `startTime` is given.
   */
  clock?: 'virtual' | 'system' | undefined;
  /** Selects the virtual clock, and says where it starts, in Unix milliseconds. Default: 1 January 2000. */
  startTime?: number | undefined;
}

export interface LockOptions {
  /** If the store is open elsewhere, waits until it is closed there, instead of failing with `locked`. */
  wait?: boolean | undefined;
  /** Ends any wait of the call with `aborted`. */
  signal?: AbortSignal | undefined;
}

/** A `strict` write is on disk when it is committed. A `relaxed` one is faster, but a power failure can undo it. */
export type Durability = 'strict' | 'relaxed';

/** `nodes` applies only to a new store. A setting that is given replaces the saved one. */
export interface OpenOptions<K extends Key = Key> extends Omit<StoreOptions<K>, 'clock' | 'startTime'>, LockOptions {
  clock?: 'system' | undefined;
  /** Applies to this caller's writes, whichever tab owns the store. It is not saved. Default: `strict`. */
  durability?: Durability | undefined;
  /** Is told of each record that cannot be loaded, and lets the store open without it. The record stays until its key is written. */
  onDamage?: ((error: client.ClientError) => void) | undefined;
}

/**
 * The client's options apply to this client. Those of the store, including `r` and `w`, apply when this page loads it as its owner.
 * `timeout` limits how long a call, or `connect` itself, waits without progress. `retries` and `concurrency` have no effect.
 */
export interface ConnectOptions<K extends Key = Key> extends Omit<OpenOptions<K>, 'merge'>, Omit<ClientOptions<K>, 'r' | 'w'> {
  /** If false, the page never loads the store, and relies on a worker or another page that has connected. Default: true. */
  canOwn?: boolean | undefined;
}

export interface ExportOptions {
  /** Exports only the keys that start with it. */
  prefix?: Key | undefined;
  /** Replicas of each key that must answer. Default: the store's R. */
  r?: number | undefined;
}

/** A client of a `Store`. It has three methods that the client of a server lacks. */
export interface StoreClient<K extends Key = Key> extends Client<K> {
  /**
   * Deletes every key, for all tabs, and keeps the nodes and settings. No write that began earlier, in any tab, takes effect
   * afterwards: it fails with `aborted` instead. Clients and watches carry on.
   */
  clear(options?: CallOptions): Promise<void>;
  /** Gives a backup, like the `export` of a `Store`. It is one snapshot, although the page keeps running meanwhile. */
  export(options?: ExportOptions & CallOptions): Promise<string>;
  /**
   * Restores a backup, for all tabs, like the `import` of a `Store`. It takes effect whole or not at all, and this page's later
   * calls wait for it. Other tabs read the present data meanwhile. With `replace`, it also cancels earlier writes as `clear` does.
   */
  import(
    backup: string | ArrayBufferView | ArrayBuffer | BackupFile,
    options?: ClientImportOptions,
  ): Promise<Imported>;
}

/** A `Blob` or a `File`. */
export interface BackupFile {
  readonly size: number;
  arrayBuffer(): Promise<ArrayBuffer>;
}

export interface StoreNode extends Required<NodeSpec> {
  /** False from `crash` until `restart`. */
  readonly isRunning: boolean;
}

/** One copy of a key that has changed nodes. */
export interface KeyMove<K extends Key = Key> {
  readonly key: K;
  /** The node that no longer replicates it. Undefined if there were fewer than N nodes, so that the copy is an additional one. */
  readonly from: string | undefined;
  /** The node that replicates it instead. Undefined if fewer than N nodes remain. */
  readonly to: string | undefined;
  /** Whether the key also has another primary. */
  readonly changesPrimary: boolean;
}

/** What adding or removing a node moved. */
export interface Moved<K extends Key = Key> {
  /** The number of keys that have another primary. */
  readonly keys: number;
  /** The number of copies that nodes received. */
  readonly copies: number;
  /** Each key whose replicas changed, in the order of the ring. */
  readonly moves: KeyMove<K>[];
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
 * A replicated store whose nodes are the server's, but run in memory.
 *
 * Reads and writes have the arguments and results of a `Client`, and throw its `ClientError`. They return at once, so
 * `timeout`, `retries` and `signal` have no effect.
 *
 * `K` is the type of the keys. A `new Store<string>(...)` takes only strings, and its listings and moves give strings.
 */
export class Store<K extends Key = Key> {
  constructor(options?: StoreOptions<K>);

  /**
   * Gives a client of a store that is saved in IndexedDB, in any number of tabs and workers. One of them owns the store, and another
   * takes over when that goes. A page's puts, deletes and gets take effect in the order of its calls, and a write resolves
   * once it is committed. It needs neither `init()` nor `close()`.
   */
  static connect<K extends Key = Key>(name: string, options?: ConnectOptions<K>): Promise<StoreClient<K>>;
  /**
   * Opens or creates a saved store for this caller alone, and calls `init()` if necessary. Its clients' writes resolve once they
   * are committed. Direct writes are committed soon after they return. After the Back button, direct calls throw `unavailable`
   * until the store has loaded again, which `flush()` waits for.
   */
  static open<K extends Key = Key>(name: string, options?: OpenOptions<K>): Promise<Store<K>>;
  /** Deletes a saved store, which must not be open or connected. It succeeds if there is none. */
  static delete(name: string, options?: LockOptions): Promise<void>;

  /** Creates a client like that of `ringlab/client`, whose requests go to this store. It has the store's `merge` by default. */
  connect(options?: ClientOptions<K>): StoreClient<K>;

  /** Reads a key, and gives `undefined` if it is missing. Siblings go to `merge`, or fail with `siblings`. */
  get(key: K, options?: GetOptions<K>): Entry | undefined;
  /** Reads all concurrent values of a key, with a context even if it is missing. */
  siblings(key: K, options?: CallOptions): Siblings;
  /** Stores a value. Its `ttl` runs on the store's clock. The result's fields are undefined if siblings remain. */
  put(key: K, value: Data, options?: PutOptions): Version;
  /** Deletes a key. It succeeds if the key is missing. */
  delete(key: K, options?: DeleteOptions): void;
  /** Adds to a decimal integer, and gives the sum. A missing key counts as 0. */
  increment(key: K, options: IncrementOptions & { withExpiry: true }): Count;
  increment(key: K, options?: IncrementOptions): number;
  /** Gives a value a new lifetime, and tells whether the key had one. */
  touch(key: K, options: TouchOptions): boolean;
  /** Gives the keys with a prefix in byte order. A key is a string if it is valid UTF-8, and bytes otherwise. */
  list(prefix?: Key, options?: ListOptions): K[];
  /** Like `list`, but gives each key with its value. */
  entries(prefix?: Key, options?: EntriesOptions<K>): ListedEntry<K>[];
  /** Gives one page of a listing, and the cursor of the next. */
  page(prefix?: Key, options?: PageOptions<K>): Page<K>;

  /** Gives a backup in the format of `ringlab export`, with keys, siblings, content types and deadlines. */
  export(options?: ExportOptions): string;
  /**
   * Writes the keys that are in a backup, and gives the number of records. Other keys stay, unless you pass `replace`. If it
   * fails, the error names the line and nothing has changed.
   */
  import(backup: string | Uint8Array, options?: ImportOptions): Imported;
  /** Gives an independent copy, with the same data, nodes, options and time. It is not saved, and clients stay with the original. */
  clone(): Store<K>;

  /** Adds a node, and returns once it has its keys. Fails with `change_blocked` while a node is down. */
  add(node: string | NodeSpec, options?: MoveOptions): Moved<K>;
  /**
   * Removes a running or crashed node, and returns once others have its keys. Fails with `change_blocked` while another
   * node is down, or if this one is down and may have the only copy of a write.
   */
  remove(name: string, options?: MoveOptions): Moved<K>;
  /** Stops nodes without warning. Each keeps its data and its place on the ring, so no keys move. */
  crash(...names: string[]): void;
  /** Starts nodes again, and returns once they have fetched the writes that they missed. With `anti-entropy` off, they fetch none. */
  restart(...names: string[]): void;

  /** The members, including those that have crashed. */
  readonly nodes: StoreNode[];
  /** Gives a copy of the current ring. Changing it does not change the store. */
  ring(): HashRing;
  /** Gives the nodes that replicate a key, primary first, whether or not they are running. */
  replicas(key: K): string[];
  /** Gives the keys that have a value in one node's storage, in byte order. */
  keysOn(name: string): K[];
  /** The nodes that served the latest read or write of a key, even if it failed. Undefined if it reached none. */
  readonly lastRoute: Route | undefined;

  /** The time by which values expire, in Unix milliseconds. */
  readonly now: number;
  /**
   * Lets milliseconds pass, without sleeping. Values expire, and the nodes do their periodic work. A store on the system's clock
   * then stays that far ahead of it. A saved store refuses this.
   */
  advance(ms: number): void;

  /** In a saved store, resolves once all writes so far are committed, including any whose commit failed before. */
  flush(): Promise<void>;
  /** Flushes the store, frees it, and lets another tab open it. If the flush fails, the store stays open. */
  close(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
  /** Frees the store's memory before the garbage collector does. Later calls, also those of its clients, throw `FREED`. */
  free(): void;
  [Symbol.dispose](): void;
}

export interface ImportOptions {
  /** Leaves the keys that have a value as they are. Keys that were deleted since the backup come back. */
  missingOnly?: boolean | undefined;
  /** Deletes all other keys, so that the store holds exactly the backup. The nodes and settings stay. */
  replace?: boolean | undefined;
}

export interface ClientImportOptions extends ImportOptions, Omit<CallOptions, 'r' | 'w'> {
  /** Is called now and then with the fraction that is done. That only rises, and is 1 once the import has taken effect. */
  onProgress?: ((fraction: number) => void) | undefined;
}

export interface Imported {
  /** The number of records applied. */
  keys: number;
  /** How many of those had expired, if any had. They changed nothing. */
  expired?: number;
  /** The number of records that `missingOnly` left out, if it left any out. */
  kept?: number;
}
