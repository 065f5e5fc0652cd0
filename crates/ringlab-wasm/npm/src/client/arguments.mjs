// Validates the application's arguments, and turns them into operations.

import { encodeData, toBytes } from './data.mjs';
import { ClientError, invalidArgument } from './errors.mjs';

/** @import { ListOptions, Precondition, ValueOptions } from '../client.js' */
/** @import { ListQuery, Operation } from './transport.js' */

const KEY_BYTES_MAX = 16_384;
const VALUE_BYTES_MAX = 1 << 20;
export const TTL_MAX = 315_360_000;
/** The longest delay that `setTimeout` takes. */
export const TIMEOUT_MAX = 2 ** 31 - 1;

/** @typedef {{ expected: string, accepts: (value: any) => boolean }} Rule */

/** @type {(least: number, most?: number, what?: string) => Rule} */
export const integer = (least, most = Infinity, what = 'an integer') => ({
  expected: most === Infinity ? `${what} of at least ${least}` : `${what} from ${least} to ${most}`,
  accepts: (value) => Number.isInteger(value) && value >= least && value <= most,
});

/** @type {(pattern: RegExp, expected: string) => Rule} */
const text = (pattern, expected) => ({
  expected,
  accepts: (value) => typeof value === 'string' && pattern.test(value),
});

/** @type {Rule} */
export const callback = { expected: 'a function', accepts: (value) => typeof value === 'function' };
/** @type {Rule} */
export const checkedElsewhere = { expected: 'anything', accepts: () => true };
/** @type {Rule} */
export const flag = { expected: 'a boolean', accepts: (value) => typeof value === 'boolean' };
/** @type {Rule} */
export const abortSignal = {
  expected: 'an AbortSignal',
  accepts: (value) => typeof value?.addEventListener === 'function',
};
const ttl = integer(1, TTL_MAX, 'a whole number of seconds');

/** @type {Record<string, Rule>} */
const REQUEST = {
  timeout: {
    expected: `a positive number of milliseconds up to ${TIMEOUT_MAX}, or Infinity`,
    accepts: (value) => value === Infinity || (typeof value === 'number' && value > 0 && value <= TIMEOUT_MAX),
  },
  retries: integer(0),
  r: integer(1),
  w: integer(1),
};
/** @type {Record<string, Rule>} */
const CALL = {
  ...REQUEST,
  signal: abortSignal,
};
/** @type {Record<string, Rule>} */
const PRECONDITION = {
  context: text(/^[!-~]+$/, 'the context of an earlier read or write'),
  ifMatch: text(/^(\*|"[!#-~]*")$/, "the etag of an earlier read or write, with its quotes, or '*'"),
  ifAbsent: flag,
};
const VALUE = { ttl, contentType: text(/^[!-~]([ -~]*[!-~])?$/, 'printable ASCII, such as "application/json"') };
export const CLIENT = { ...REQUEST, merge: callback, concurrency: integer(1) };
const RANGE = { ...CALL, start: checkedElsewhere, end: checkedElsewhere, reverse: flag };
const LIST = { ...RANGE, limit: integer(0), pageSize: integer(1, 10_000) };
export const IMPORT = { missingOnly: flag, replace: flag };
const OPERATION = { op: checkedElsewhere, key: checkedElsewhere };

/** @satisfies {Record<string, Record<string, Rule>>} */
const OPTIONS = {
  client: CLIENT,
  connect: { ...CLIENT, token: checkedElsewhere, fetch: callback },
  get: { ...CALL, merge: callback },
  siblings: CALL,
  put: { ...CALL, ...PRECONDITION, ...VALUE },
  delete: { ...CALL, ...PRECONDITION },
  update: {
    ...CALL,
    ...VALUE,
    ttl: { expected: `${ttl.expected}, or null`, accepts: (value) => value === null || ttl.accepts(value) },
    merge: callback,
    attempts: integer(1),
  },
  increment: { ...CALL, by: integer(Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER), ttl, withExpiry: flag },
  touch: { ...CALL, ttl },
  list: LIST,
  entries: { ...LIST, merge: callback },
  page: {
    ...RANGE,
    limit: LIST.pageSize,
    cursor: text(/^[0-9a-f]{8}\.[\w.~-]+$/, 'the cursor of an earlier page'),
    values: flag,
    merge: callback,
  },
  watch: { signal: CALL.signal, merge: callback, onError: callback },
  watchEntries: { ...LIST, merge: callback, onError: callback },
  clear: CALL,
  export: { ...CALL, prefix: checkedElsewhere },
  import: { timeout: CALL.timeout, retries: CALL.retries, signal: CALL.signal, ...IMPORT, onProgress: callback },
  batch: { ...CALL, merge: callback },
  'a get in a batch': OPERATION,
  'a put in a batch': { ...OPERATION, value: checkedElsewhere, ...PRECONDITION, ...VALUE },
  'a delete in a batch': { ...OPERATION, ...PRECONDITION },
};

/**
 * Unknown options are errors, because a misspelled `ttl` or `ifMatch` would change what is stored.
 * @param {keyof typeof OPTIONS} method
 * @param {any} options
 */
export function checkOptions(method, options) {
  checkRules(method, OPTIONS[method], options);
}

/**
 * @param {string} method
 * @param {Record<string, Rule>} rules
 * @param {any} options
 */
export function checkRules(method, rules, options) {
  if (typeof options !== 'object' || options === null || Array.isArray(options)) {
    throw invalidArgument(`the options of ${method}`, 'an object', options);
  }
  for (const name of Object.keys(options)) {
    const value = options[name];
    if (value === undefined) continue;
    if (!Object.hasOwn(rules, name)) {
      throw new ClientError(
        'invalid_argument',
        `${method} has no option "${name}"; it takes ${Object.keys(rules).join(', ')}`,
      );
    }
    if (!rules[name].accepts(value)) throw invalidArgument(name, rules[name].expected, value);
  }
}

/**
 * @param {string} taker What needs a client or an address.
 * @param {string} remedy
 * @param {any[]} values
 */
export function refuseStore(taker, remedy, ...values) {
  if (values.some((value) => value?.[Symbol.toStringTag] === 'Store'))
    throw new ClientError('invalid_argument', `${taker} cannot take a Store; ${remedy}`);
}

/**
 * @param {'key' | 'prefix' | 'start' | 'end'} name
 * @param {unknown} key
 */
export function keyBytes(name, key) {
  const bytes = toBytes(`the ${name}`, key);
  if (name === 'key' && bytes.length === 0) throw new ClientError('invalid_argument', 'the key must not be empty');
  if (bytes.length > KEY_BYTES_MAX) {
    const remedy = name === 'key' ? 'use a shorter key, such as a hash of this one' : 'shorten it';
    const message = `the ${name} has ${bytes.length} bytes; the limit is ${KEY_BYTES_MAX}, so ${remedy}`;
    throw new ClientError('key_too_long', message);
  }
  return bytes;
}

/**
 * @param {unknown} prefix
 * @param {ListOptions} options
 * @returns {Omit<ListQuery, 'limit' | 'values' | 'ordered'>}
 */
export function listQuery(prefix, { start, end, reverse = false }) {
  return {
    prefix: keyBytes('prefix', prefix),
    start: start === undefined ? undefined : keyBytes('start', start),
    end: end === undefined ? undefined : keyBytes('end', end),
    reverse,
  };
}

/**
 * Creates an operation with every field. The code that runs operations is quickest if all have the same shape.
 * @param {Operation['op']} op
 * @param {Uint8Array} key
 * @returns {Operation}
 */
export function newOperation(op, key) {
  return {
    op,
    key,
    value: undefined,
    contentType: undefined,
    ttl: undefined,
    expiresAt: undefined,
    context: undefined,
    ifMatch: undefined,
    ifAbsent: undefined,
    by: undefined,
    isConfirmed: undefined,
    startedAt: undefined,
  };
}

/** @param {unknown} key */
export function getOperation(key) {
  return newOperation('get', keyBytes('key', key));
}

/**
 * @param {unknown} key
 * @param {Precondition} precondition
 */
export function deleteOperation(key, precondition) {
  return writeOperation('delete', key, precondition);
}

/**
 * @param {unknown} key
 * @param {unknown} data
 * @param {Precondition & ValueOptions} options
 * @param {boolean} [mayBorrow] See `toBytes`.
 */
export function putOperation(key, data, options, mayBorrow) {
  const { value, contentType } = encodeValue(data, mayBorrow);
  const put = writeOperation('put', key, options);
  put.value = value;
  put.contentType = options.contentType ?? contentType;
  put.ttl = options.ttl;
  return put;
}

/**
 * Like `encodeData`, but also checks the size.
 * @param {unknown} data
 * @param {boolean} [mayBorrow]
 */
export function encodeValue(data, mayBorrow) {
  const encoded = encodeData('the value', data, mayBorrow);
  // The server would close the connection during the upload, which leaves the outcome unknown.
  if (encoded.value.length > VALUE_BYTES_MAX) {
    const limit = `the limit is ${VALUE_BYTES_MAX} (1 MiB) with its content type`;
    throw new ClientError(
      'too_large',
      `the value has ${encoded.value.length} bytes; ${limit}, so split it across several keys`,
    );
  }
  return encoded;
}

/**
 * @param {'put' | 'delete'} op
 * @param {unknown} key
 * @param {Precondition} precondition
 */
function writeOperation(op, key, { context, ifMatch, ifAbsent }) {
  if (context ? ifMatch || ifAbsent : ifMatch && ifAbsent) {
    throw new ClientError('invalid_argument', 'a write takes only one of context, ifMatch and ifAbsent');
  }
  const write = newOperation(op, keyBytes('key', key));
  write.context = context;
  write.ifMatch = ifMatch;
  write.ifAbsent = ifAbsent;
  return write;
}

/**
 * @param {unknown} key
 * @param {{ by?: number, ttl?: number }} options
 */
export function incrementOperation(key, { by, ttl }) {
  const increment = newOperation('increment', keyBytes('key', key));
  increment.by = by;
  increment.ttl = ttl;
  return increment;
}

/**
 * @param {unknown} key
 * @param {{ ttl?: number }} options
 */
export function touchOperation(key, { ttl }) {
  if (ttl === undefined) throw new ClientError('invalid_argument', 'touch needs the option `ttl`, in seconds');
  const touch = newOperation('touch', keyBytes('key', key));
  touch.ttl = ttl;
  return touch;
}

/**
 * @param {any} operation
 * @param {number} index Its position in the batch.
 * @returns {Operation}
 */
export function batchOperation(operation, index) {
  try {
    /** @type {'get' | 'put' | 'delete'} */
    const op = operation?.op;
    if (!['get', 'put', 'delete'].includes(op)) throw invalidArgument('op', '"get", "put" or "delete"', op);
    checkOptions(`a ${op} in a batch`, operation);
    if (op === 'get') return getOperation(operation.key);
    return op === 'put'
      ? putOperation(operation.key, operation.value, operation)
      : deleteOperation(operation.key, operation);
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    throw new ClientError(error.code, `operation ${index} of the batch: ${error.message}`);
  }
}
