/// <reference lib="esnext.disposable" />

import type { Bytes, Key } from './index.js';

export type { Bytes, Key };

/**
 * What can be stored: up to 1 MiB, including the content type. A string is encoded as UTF-8, and must not
 * contain a lone surrogate. An object or an array is stored as JSON.
 */
export type Data = string | Uint8Array | object;

/** A stored value. */
export interface Value {
  readonly bytes: Bytes;
  readonly contentType: string;
  /** When the value expires, in Unix milliseconds by the server's clock. */
  readonly expiresAt: number | undefined;
  /** Decodes the bytes as UTF-8. */
  text(): string;
  /** Parses the bytes as JSON. */
  json<T = any>(): T;
}

/** Identifies a state of a key, for a later write. */
export interface Version {
  /** Pass it as `context` to replace exactly the values of this state. */
  readonly context: string | undefined;
  /** Pass it as `ifMatch` to write only if the key is still in this state. */
  readonly etag: string | undefined;
}

/** A key's value, or the result of merging its siblings. */
export interface Entry extends Value, Version {}

/** An entry of a listing. */
export interface ListedEntry<K extends Key = Key> extends Entry {
  /** A string if it is valid UTF-8, and bytes otherwise. */
  readonly key: K;
}

/** All concurrent values of a key: none if it is missing, and usually one. */
export interface Siblings extends Version {
  readonly values: Value[];
}

/** Combines two or more concurrent values. It may return one of them. Their order has no meaning. */
export type Merge<K extends Key = Key> = (siblings: Value[], key: K) => Data | Value | PromiseLike<Data | Value>;

/** Computes a key's next value. `null` deletes the key, and `undefined` leaves it as it is. */
export type Change = (old: Entry | undefined) => Data | null | undefined | PromiseLike<Data | null | undefined>;

/** Options that can be set for a client and overridden for one call. */
export interface RequestOptions {
  /** Milliseconds to wait for each request, or `Infinity`. A wait in the client's queue counts. Default: 10,000. */
  timeout?: number | undefined;
  /** How many more times to try every address, where that is safe. Default: 3. */
  retries?: number | undefined;
  /** Replicas that must answer a read. Default: the server's setting. */
  r?: number | undefined;
  /** Replicas that must store a write. Default: the server's setting. */
  w?: number | undefined;
}

export interface ClientOptions<K extends Key = Key> extends RequestOptions {
  /** The default for every call that reads. */
  merge?: Merge<K> | undefined;
  /**
   * How many requests may be in progress at once, apart from watches. Further calls wait.
   * Writes, and the requests for one key, may use at most three quarters of this limit. Default: 96.
   */
  concurrency?: number | undefined;
}

export interface ConnectOptions<K extends Key = Key> extends ClientOptions<K> {
  /** The server's bearer token. */
  token?: string | undefined;
  /** Replaces the global `fetch`, for example to trust a private certificate authority. */
  fetch?: ((url: string, init: RequestInit) => Promise<Response>) | undefined;
}

export interface CallOptions extends RequestOptions {
  /** Ends the call, including its retries, with the error `aborted`. */
  signal?: AbortSignal | undefined;
}

export interface GetOptions<K extends Key = Key> extends CallOptions {
  merge?: Merge<K> | undefined;
}

/**
 * What a write replaces. Give at most one. If all are absent or undefined, it replaces whatever the key
 * holds: for a key that may be missing, use `{ ifMatch: entry?.etag, ifAbsent: !entry }`.
 */
export interface Precondition {
  /** Replaces the values that a read saw. Values written since then remain as siblings. */
  context?: string | undefined;
  /** Writes only if the key has this ETag, or any value for `'*'`. Otherwise: `precondition_failed`. */
  ifMatch?: string | undefined;
  /** Writes only if the key is missing. Otherwise: `precondition_failed`. */
  ifAbsent?: boolean | undefined;
}

export interface ValueOptions {
  /** Whole seconds until the value expires, up to ten years. Default: it never expires. */
  ttl?: number | undefined;
  /** Default: `text/plain; charset=utf-8` for a string, `application/octet-stream` for bytes, `application/json` for an object. */
  contentType?: string | undefined;
}

export interface PutOptions extends CallOptions, Precondition, ValueOptions {}

export interface DeleteOptions extends CallOptions, Precondition {}

export interface UpdateOptions<K extends Key = Key> extends GetOptions<K> {
  /** Whole seconds until the new value expires, or `null` for never. Default: the old value's deadline. */
  ttl?: number | null | undefined;
  /** Default: the old value's content type. */
  contentType?: string | undefined;
  /** How many times to lose against other writers before failing with `contention`. Default: 100. */
  attempts?: number | undefined;
}

export interface IncrementOptions extends CallOptions {
  /** A safe integer, which may be negative. Default: 1. */
  by?: number | undefined;
  /** Whole seconds until a new counter expires. An existing one keeps its deadline. Default: never. */
  ttl?: number | undefined;
}

/** A counter after an increment. */
export interface Count {
  readonly value: number;
  /** When it expires, in Unix milliseconds by the server's clock. */
  readonly expiresAt: number | undefined;
}

export interface TouchOptions extends CallOptions {
  /** Whole seconds from now until the value expires, up to ten years. */
  ttl: number;
}

export interface RangeOptions extends CallOptions {
  /** The lowest key, inclusive. */
  start?: Key | undefined;
  /** The upper bound, exclusive. */
  end?: Key | undefined;
  /** Begins with the highest key. `start` and `end` keep their meaning. */
  reverse?: boolean | undefined;
}

export interface ListOptions extends RangeOptions {
  /** The most keys to give. */
  limit?: number | undefined;
  /** Keys to ask for in one request, 1 to 10,000. Default: 1,000. */
  pageSize?: number | undefined;
}

export interface EntriesOptions<K extends Key = Key> extends ListOptions, GetOptions<K> {}

export interface PageOptions<K extends Key = Key> extends RangeOptions, GetOptions<K> {
  /** The keys in the page, 1 to 10,000. Only the last page has fewer. Default: 100. */
  limit?: number | undefined;
  /** That of the previous page, which must have had the same prefix. */
  cursor?: string | undefined;
  /** Also gives each key's entry. */
  values?: boolean | undefined;
}

export interface Page<K extends Key = Key> {
  readonly keys: K[];
  /** Empty without the option `values`. */
  readonly entries: ListedEntry<K>[];
  /** Continues the listing through any client of the store, and is safe in a URL. Undefined after the last page. */
  readonly cursor: string | undefined;
}

export interface WatchOptions<K extends Key = Key> {
  /** Ends the watch with the error `aborted`. */
  signal?: AbortSignal | undefined;
  merge?: Merge<K> | undefined;
  /** Is told of each temporary failure, after which the watch tries again. If it throws, the watch ends. */
  onError?: ((error: ClientError) => unknown) | undefined;
}

export interface WatchEntriesOptions<K extends Key = Key> extends EntriesOptions<K>, WatchOptions<K> {}

export type BatchOperation<K extends Key = Key> =
  | { op: 'get'; key: K }
  | ({ op: 'put'; key: K; value: Data } & Precondition & ValueOptions)
  | ({ op: 'delete'; key: K } & Precondition);

/** The outcome of one operation. `entry` is set for a get that found its key. */
export type BatchResult =
  | ({ ok: true; entry: Entry | undefined; error?: undefined } & Version)
  | { ok: false; error: ClientError; entry?: undefined };

/**
 * A client of a Ringlab store. Its methods reject with a `ClientError`, or with what your callback threw.
 *
 * `K` is the type of the store's keys. If all of them are text, use `connect<string>(...)`, and listings give strings.
 */
export interface Client<K extends Key = Key> {
  /** Reads a key, and gives `undefined` if it is missing. Siblings go to `merge`, or fail with `siblings`. */
  get(key: K, options?: GetOptions<K>): Promise<Entry | undefined>;
  /** Reads all concurrent values of a key, with a context even if it is missing. */
  siblings(key: K, options?: CallOptions): Promise<Siblings>;
  /** Stores a value. The result's fields are undefined if siblings remain. */
  put(key: K, value: Data, options?: PutOptions): Promise<Version>;
  /** Deletes a key. It succeeds if the key is missing. */
  delete(key: K, options?: DeleteOptions): Promise<void>;
  /**
   * Reads a key, calls `change`, and writes the result if the key is unchanged. Otherwise it starts
   * again, so `change` may run several times. Resolves to the new value, whose `expiresAt` is
   * undefined if `ttl` is given, because the server computes that deadline. If `change` leaves the
   * key as it is, a second read makes that state as safe as an acknowledged write.
   *
   * One client's updates of a key run in turn. Where the server has no conditional writes, it needs
   * `merge`: concurrent updates then become siblings, which suits a set but not a counter.
   */
  update(key: K, change: Change, options?: UpdateOptions<K>): Promise<Entry | undefined>;
  /**
   * Atomically adds to a decimal integer, and gives the sum. A missing key counts as 0. It is never
   * repeated after a failure with `mayBeStored`. It needs a server with conditional writes.
   */
  increment(key: K, options: IncrementOptions & { withExpiry: true }): Promise<Count>;
  increment(key: K, options?: IncrementOptions): Promise<number>;
  /**
   * Gives a value a new lifetime without sending it, and tells whether the key had one. It never brings back
   * a deleted key, or one that had expired before the call. It needs a server with conditional writes.
   */
  touch(key: K, options: TouchOptions): Promise<boolean>;
  /** Lists the keys with a prefix in byte order. A key is a string if it is valid UTF-8, and bytes otherwise. */
  list(prefix?: Key, options?: ListOptions): AsyncGenerator<K, void, undefined>;
  /** Like `list`, but gives each key with its value. */
  entries(prefix?: Key, options?: EntriesOptions<K>): AsyncGenerator<ListedEntry<K>, void, undefined>;
  /** Gives one page of a listing, and the cursor of the next. */
  page(prefix?: Key, options?: PageOptions<K>): Promise<Page<K>>;
  /**
   * Gives a key's entry, or `undefined` if it is missing, and then its latest state after each change,
   * deletion or expiry. It may skip intermediate states, but never goes backwards or misses the last
   * one. No state is older than a write that this client has begun. It keeps trying while the store is unreachable.
   */
  watch(key: K, options?: WatchOptions<K>): AsyncGenerator<Entry | undefined, void, undefined>;
  /**
   * Gives what `entries` would as an array, at once and after each change, deletion or expiry. It may skip intermediate
   * states, but never misses the last one. A key that this client is still writing has the value of its
   * latest put, delete or update, and an ETag that matches nothing, until a later state has the stored entry.
   * A server and a simulation are polled once a second.
   */
  watchEntries(prefix?: Key, options?: WatchEntriesOptions<K>): AsyncGenerator<ListedEntry<K>[], void, undefined>;
  /**
   * Runs any number of operations, and gives an outcome for each: check every `ok`. It is not atomic.
   * Operations on one key run in order. An invalid operation rejects the call before anything is sent.
   */
  batch(operations: Iterable<BatchOperation<K>>, options?: GetOptions<K>): Promise<BatchResult[]>;
  /** Ends the watches, and resolves once the calls in progress have ended. Later calls fail with `closed`. */
  close(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}

/** The client's own codes, followed by the server's. A newer server may send others. */
export type ClientErrorCode =
  | 'invalid_argument' | 'siblings' | 'contention' | 'aborted' | 'closed' | 'network' | 'bad_response'
  | 'locked' | 'damaged' | 'newer_format' | 'storage_denied' | 'storage_failed'
  | 'bad_request' | 'unauthorized' | 'forbidden' | 'not_found' | 'request_timeout' | 'precondition_failed'
  | 'too_many_siblings' | 'too_large' | 'key_too_long' | 'internal' | 'unsupported' | 'overloaded'
  | 'unavailable' | 'quorum_unreachable' | 'timeout' | 'disk_full' | 'conflict' | 'not_an_integer' | 'overflow'
  | (string & {});

export class ClientError extends Error {
  private constructor();
  readonly code: ClientErrorCode;
  /**
   * Whether the write may have taken effect, or still may. If false, it is safe to repeat. If true, a get does not settle
   * it: repeat it as an `update` whose function does nothing when it finds its own change.
   */
  readonly mayBeStored: boolean;
  /** The HTTP status, if there was a response. */
  readonly status: number | undefined;
  /** Milliseconds that the server asked the client to wait. */
  readonly retryAfter: number | undefined;
  /** For the code `siblings`, the values to merge. */
  readonly siblings: Siblings | undefined;
}

/**
 * Creates a client of the server at `address`, such as `http://127.0.0.1:3000`. It opens no connection
 * until the first call. Several addresses must belong to one cluster: the client
 * uses the first until it fails, and then the next.
 */
export function connect<K extends Key = Key>(address: string | URL | readonly (string | URL)[], options?: ConnectOptions<K>): Client<K>;

/** How the adapters for Keyv and unstorage reach a store: through a client, or by the arguments of `connect`. */
export type AdapterOptions = (
  | { client: Client; merge?: Merge }
  | ({ url: string | URL | readonly (string | URL)[] } & ConnectOptions)
) & {
  /** Precedes every key, so that `clear` leaves other data alone. */
  prefix?: string | undefined;
};
