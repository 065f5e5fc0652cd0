// What the client needs from its environment. `ringlab/client` implements it with HTTP and real timers,
// `ringlab/testing` with a simulated cluster in virtual time, and `ringlab/store` with a cluster in memory.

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
  /** How often `clear` has been called. */
  readonly clears?: number;
  /**
   * Runs 1 to 1,000 operations, those on one key in order, and gives a result for each. If the request
   * fails as a whole, as on a timeout or an abort, it gives one failure instead. An increment or a touch is always alone.
   */
  execute(operations: Operation[], request: Request): Promise<Result[] | Failed>;
  /** Runs one operation at once. Gives undefined, and does nothing, if that would have to wait. */
  executeNow?(operation: Operation, quorum: Pick<Request, 'r' | 'w'>): Result | undefined;
  /** Gives one page of keys, which may be empty without being the last. */
  list(query: ListQuery, request: Request): Promise<Page | Failed>;
  /** Waits up to `waitMs` until some of the keys are not in the given states. */
  watch(keys: WatchedKey[], waitMs: number, request: Request): Promise<Changes | Failed>;
  /** Waits until a whole listing is not in the state `after`. Without this method, the client polls. */
  watchList?(query: ListQuery, after: ListState | undefined, request: Request): Promise<ListChange | Failed>;
  /** Deletes every key. Only a `Store` has this and `export`. */
  clear?(request: Request): Promise<{ error?: Failure }>;
  export?(prefix: Uint8Array, request: Request): Promise<{ error?: undefined; backup: string } | Failed>;
  /** Like `sleep`, but starts again whenever a request is answered. */
  sleepUntilStalled?(ms: number, signal: AbortSignal | undefined): Promise<void>;
  /** Resolves after `ms` whole milliseconds, or as soon as `signal` aborts. */
  sleep(ms: number, signal: AbortSignal | undefined): Promise<void>;
  /** Gives a number in [0, 1). */
  random(): number;
  /** The time in milliseconds, on the clock of `expiresAt`. */
  now(): number;
}

export interface Request {
  /** The server to ask, from 0 to `addresses - 1`. */
  address: number;
  /** Milliseconds after which the transport fails with `timeout`. May be `Infinity`. */
  timeout: number;
  /** Makes the transport fail with `aborted`. It is not aborted yet when the request starts. */
  signal?: AbortSignal;
  r?: number;
  w?: number;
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
  keys: Uint8Array[];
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
  digest: string;
  mark: ListMark | undefined;
}

export interface ListChange {
  error?: undefined;
  /** Undefined if the wait has ended without a change. */
  items?: ListItem[];
  /** Whether `items` has only the keys that were written since the mark, in any order. A missing key has no siblings. */
  isPatch?: boolean;
  mark?: ListMark;
}

export interface ListItem {
  /** A string if it is valid UTF-8. */
  key: string | Uint8Array;
  found: Success;
}
