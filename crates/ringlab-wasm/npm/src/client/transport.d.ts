// What the client needs from its environment. `ringlab/client` implements it with HTTP and real timers,
// `ringlab/testing` with a simulated cluster in virtual time, and `ringlab/store` with a cluster in memory.

import type { Durability, Imported } from '../store.js';
import type { OwnWrites } from './own-writes.mjs';

export interface Transport {
  /** Names the store when a client is logged. */
  readonly description: string;
  /** How many servers there are to choose from; at least 1. */
  readonly addresses: number;
  /** How many keys one long poll may watch. */
  readonly watchKeysMax: number;
  /** How long the server should hold one. */
  readonly watchWaitMs: number;
  /** Whether the runtime can cancel one call without notice, so that no other may wait for it. */
  readonly isolatesCalls?: boolean;
  /** Whether it queues the requests, runs them in the order of the calls, and repeats them itself. */
  readonly keepsOrder?: boolean;
  /** Orders the calls of all its clients. Only a `Store` has one. */
  readonly order?: Order;
  /** The writes of a `Store`'s synchronous methods, which each of its clients treats as its own. */
  readonly directWrites?: OwnWrites;
  /** Throws if the store has been closed. */
  checkOpen?(): void;
  /**
   * Runs 1 to 1,000 operations, those on one key in order, and gives a result for each. If the request
   * fails as a whole, as on a timeout or an abort, it gives one failure instead. An increment or a touch is always alone.
   */
  execute(operations: Operation[], request: Request): Promise<Result[] | Failed>;
  /** Runs one operation at once. Gives undefined, and does nothing, if that would have to wait. It ignores the `order`. */
  executeNow?(operation: Operation, quorum: Pick<Request, 'r' | 'w'>): Result | undefined;
  /** Gives one page of keys, which may be empty without being the last. */
  list(query: ListQuery, request: Request): Promise<Page | Failed>;
  /** Waits up to `waitMs` until some of the keys are not in the given states. */
  watch(keys: WatchedKey[], waitMs: number, request: Request): Promise<Changes | Failed>;
  /** Waits until a whole listing is not in the state `after`. Without this method, the client polls. */
  watchList?(query: ListQuery, after: ListState | undefined, request: Request): Promise<ListChange | Failed>;
  /** Deletes every key. Only a `Store` has this, `export` and `import`. */
  clear?(request: Request): Promise<{ error?: Failure }>;
  /** Gives the text of a backup in parts. */
  export?(prefix: Uint8Array, request: Request): Promise<{ error?: undefined; parts: string[] } | Failed>;
  import?(backup: Backup, mode: ImportMode, request: Request): Promise<ImportResult>;
  /** Resolves in a task of its own. A simulation needs none, because it gives each response one. */
  nextTask?(): Promise<void>;
  /** Like `sleep`, but starts again whenever a request is answered. */
  sleepUntilStalled?(ms: number, signal: AbortSignal | undefined): Promise<void>;
  /** Resolves after `ms` whole milliseconds, or as soon as `signal` aborts. */
  sleep(ms: number, signal: AbortSignal | undefined): Promise<void>;
  /** Gives a number in [0, 1). */
  random(): number;
  /** The time in milliseconds, on the clock of `expiresAt`. */
  now(): number;
}

export type Limits = Pick<Request, 'timeout' | 'signal'>;

/** What a call reads or writes. With `nothing`, it waits only for the earlier calls to start. */
export type Scope = Operation[] | 'store' | 'nothing';

/** Passes on what a function of the application has returned. If that is a promise, later calls may run until it settles. */
export type Suspend = <T>(result: T | PromiseLike<T>) => T | PromiseLike<T>;

/** Each `run` method calls `start` once the earlier calls allow it, or else gives the failure of that wait. */
export interface Order {
  /** Whether any call would start at once. */
  readonly isIdle: boolean;
  /** Gives the time at which a call begins, in Unix microseconds. It rises with each call. */
  now(): number;
  run<T>(scope: Scope, limits: Limits, start: () => Promise<T>): Promise<T | Failed>;
  /** Also keeps all later calls waiting until it has ended. */
  runAlone<T>(scope: Scope, limits: Limits, start: () => Promise<T>): Promise<T | Failed>;
  /** Also keeps later calls on its key waiting until it has ended, except for the updates of the same client. `name` is its `keyName`. */
  runUpdate<T>(read: Operation, name: string, client: object, limits: Limits, start: (suspend: Suspend) => Promise<T>): Promise<T | Failed>;
}

export type Backup = string | Uint8Array | Blob;

export interface ImportMode {
  missingOnly: boolean;
  replace: boolean;
}

export type ImportResult = { error?: undefined; imported: Imported } | Failed;

export interface Request {
  /** The server to ask, from 0 to `addresses - 1`. */
  address: number;
  /** Milliseconds after which the transport fails with `timeout`. May be `Infinity`. */
  timeout: number;
  /** Makes the transport fail with `aborted`. It is not aborted yet when the request starts. */
  signal?: AbortSignal;
  r?: number;
  w?: number;
  /** For a clear or an import, as in an `Operation`. */
  startedAt?: number;
  /** For a write to a saved store. By default it is the store's. */
  durability?: Durability;
  /** The page that has sent it, if the store has several. */
  peer?: string;
  /** Is called now and then during an export or an import. An import passes how much of it is done, from 0 to 1. */
  onProgress?: (fraction?: number) => void;
}

/** A validated operation. It has at most one of `context`, `ifMatch` and `ifAbsent`. */
export interface Operation {
  op: 'get' | 'put' | 'delete' | 'increment' | 'touch';
  key: Uint8Array;
  /** Set for every put, like `contentType`. */
  value?: Uint8Array;
  contentType?: string;
  /** In seconds. */
  ttl?: number;
  /** A deadline from an earlier read, in Unix milliseconds. Never set together with `ttl`. */
  expiresAt?: number;
  context?: string;
  /** An `etag` from an earlier result, or `*`. */
  ifMatch?: string;
  ifAbsent?: boolean;
  /** What an increment adds. */
  by?: number;
  /** Makes a get answer only with a state that is as safe as an acknowledged write. Such a get is never part of a batch. */
  isConfirmed?: boolean;
  /** When its call began, by `Order.now`. If set, a `Store` refuses the operation after a later clear. */
  startedAt?: number;
}

export type Result = Success | Failed;

export interface Success {
  error?: undefined;
  /** Set for every get, and empty if the key is missing. */
  siblings?: Sibling[];
  context?: string;
  etag?: string;
  /** Set for every increment. */
  count?: number;
  /** The deadline after an increment or a touch. A touch has none only if the key is missing. */
  expiresAt?: number;
}

export interface Sibling {
  value: Uint8Array;
  contentType: string;
  expiresAt?: number;
}

export interface Failed {
  error: Failure;
}

export interface Failure {
  /** A `ClientErrorCode`. */
  code: string;
  /** The cause. The client adds the operation, the key and whether the write may be stored. */
  message: string;
  /** False only if no write can have taken effect. The client ignores it for reads. */
  mayBeStored: boolean;
  status?: number;
  /** In milliseconds. */
  retryAfter?: number;
  cause?: unknown;
}

export interface ListQuery {
  prefix: Uint8Array;
  start?: Uint8Array;
  end?: Uint8Array;
  reverse: boolean;
  /** Whether the keys must come in byte order, even if the query has no bounds. */
  ordered: boolean;
  values: boolean;
  /** Of this page, or for `watchList` of the whole listing. */
  limit: number;
  cursor?: string;
}

export interface Page {
  error?: undefined;
  /** One that is valid UTF-8 may be a string. */
  keys: (string | Uint8Array)[];
  /** If the query asked for them, what a get of each key would give. */
  values?: Success[];
  /** Undefined on the last page. */
  cursor?: string;
}

export interface WatchedKey {
  key: Uint8Array;
  /** The last `etag`, or `none` for a missing key. Without it, any state is a change. */
  after?: string;
}

export interface Changes {
  error?: undefined;
  /** Each has the position of its key, and what a get would give. */
  changes: { index: number; result: Result }[];
}

/** When a store has read a listing. Until `deadline`, only a write after `revision` can change it. */
export interface ListMark {
  revision: { epoch: string; writes: number };
  deadline: number;
}

/** What a client has of a listing. */
export interface ListState {
  digest: number;
  mark: ListMark | undefined;
  /** If false, the store answers at once, with an empty patch if nothing has changed. */
  mayWait: boolean;
}

export interface ListChange {
  error?: undefined;
  /** The items, in parts that are quick to pass to another page. Undefined if the wait has ended without a change. */
  parts?: ListItem[][];
  /** Whether `parts` has only the keys that were written since the mark, in any order. A missing key has no siblings. */
  isPatch?: boolean;
  mark?: ListMark;
}

export interface ListItem {
  /** A string if it is valid UTF-8. */
  key: string | Uint8Array;
  found: Success;
  /** Of the key, the ETag and the deadline. */
  hash: number;
}
