// Translates operations into HTTP requests, and responses into results.
//
// Proxies normalize paths, and resend a PUT or DELETE whose response was lost. So a write is a POST with
// its key in the query, and a read has its key in the path only if no proxy changes it.

import { batchFields } from './fields.mjs';
import { lenientDecoder } from './text.mjs';

/** @import { Changes, Failed, ListQuery, Operation, Page, Request, Result, Sibling, WatchedKey } from './transport.js' */

/**
 * A request, and how to read its response.
 * @template T
 * @typedef {object} Exchange
 * @property {string} method
 * @property {string} path With its query.
 * @property {Record<string, string>} [headers]
 * @property {string | Uint8Array} [body]
 * @property {(response: Response, body: Uint8Array) => T | undefined} parse
 *   Gives undefined, or throws, unless the response is Ringlab's answer to a successful request.
 */

/** Longer keys go in a request body, because proxies limit the length of a URL. */
const URL_KEY_MAX = 2000;
/** An escaped key whose only escapes are slashes, between segments that are not empty, `.` or `..`. */
const PLAIN_PATH = /^(?!(.*%2F)?\.{0,2}(%2F|$))([\w.~:-]|%2F)+$/;
const JSON_BODY = { 'content-type': 'application/json' };
/** How each byte appears in a URL. */
const ESCAPES = Array.from({ length: 256 }, (_, byte) => {
  const character = String.fromCharCode(byte);
  return /[\w.~:-]/.test(character) ? character : `%${byte.toString(16).toUpperCase().padStart(2, '0')}`;
});

/**
 * Puts the key in the URL, or gives undefined if only a batch can express the operation.
 * @param {Operation} operation
 * @param {Request} request
 * @returns {Exchange<Result[]> | undefined}
 */
export function keyExchange(operation, { r, w }) {
  const key = escape(operation.key);
  if (key.length > URL_KEY_MAX) return undefined;
  const { op, ttl, expiresAt } = operation;
  if (op !== 'get')
    return writeExchange(operation, `/v1/keys${query({ op, key, r, w, ttl, expires_at_ms: expiresAt })}`);
  return PLAIN_PATH.test(key)
    ? { method: 'GET', path: `/v1/keys/${key.replaceAll('%2F', '/')}${query({ r, w })}`, parse: parseRead }
    : undefined;
}

/**
 * @param {Operation} operation
 * @param {Request} request
 * @returns {Exchange<Result[]>}
 */
export function incrementExchange({ key, by, ttl }, { r, w }) {
  return {
    method: 'POST',
    path: `/v1/increment${query({ r, w })}`,
    headers: JSON_BODY,
    body: JSON.stringify({ key: escape(key), by, ttl }),
    parse(response, body) {
      const { value: count, expires_at_ms: expiresAt } =
        response.status === 200 ? parseJson(body) : /** @type {any} */ ({});
      return Number.isInteger(count) ? [{ count, expiresAt }] : undefined;
    },
  };
}

/**
 * @param {Operation} operation
 * @param {Request} request
 * @returns {Exchange<Result[]>}
 */
export function touchExchange({ key, ttl }, { r, w }) {
  return {
    method: 'POST',
    path: `/v1/touch${query({ r, w })}`,
    headers: JSON_BODY,
    body: JSON.stringify({ key: escape(key), ttl }),
    parse(response, body) {
      const { found, expires_at_ms: expiresAt } = response.status === 200 ? parseJson(body) : /** @type {any} */ ({});
      return typeof found === 'boolean' ? [{ expiresAt }] : undefined;
    },
  };
}

/**
 * Asks for a key's state once a quorum has it.
 * @param {Operation} get
 * @returns {Exchange<Result[]>}
 */
export function confirmExchange({ key }) {
  const exchange = watchExchange([{ key }], 0, true);
  return {
    ...exchange,
    parse(response, body) {
      const changes = exchange.parse(response, body)?.changes;
      return changes?.length === 1 ? [changes[0].result] : undefined;
    },
  };
}

/**
 * @param {WatchedKey[]} keys
 * @param {number} waitMs
 * @param {true} [confirm]
 * @returns {Exchange<Changes>}
 */
export function watchExchange(keys, waitMs, confirm) {
  return {
    method: 'POST',
    path: '/v1/watch',
    headers: JSON_BODY,
    body: JSON.stringify({
      keys: keys.map(({ key, after }) => ({ key: escape(key), after })),
      wait_ms: waitMs,
      confirm,
    }),
    parse(response, body) {
      if (response.status !== 200) return undefined;
      /** @type {{ index: number }[]} */
      const changes = parseJson(body).changes;
      return changes.every(({ index }) => index in keys)
        ? { changes: changes.map((change) => ({ index: change.index, result: toResult(change) })) }
        : undefined;
    },
  };
}

/**
 * @param {ListQuery} list
 * @param {Request} request
 * @returns {Exchange<Page>}
 */
export function listExchange({ prefix, start, end, reverse, ordered, values, limit, cursor }, { r }) {
  const options = {
    start: start && escape(start),
    end: end && escape(end),
    reverse: reverse || undefined,
    ordered: ordered || undefined,
    values: values || undefined,
  };
  return {
    method: 'GET',
    // The server takes a cursor exactly as it gave it.
    path: `/v1/keys${query({ prefix: escape(prefix), ...options, limit, cursor, r })}`,
    parse(response, body) {
      if (response.status !== 200) return undefined;
      const page = parseJson(body);
      if (values && page.values.length !== page.keys.length) return undefined;
      return { keys: page.keys.map(unescape), values: page.values?.map(toResult), cursor: page.cursor ?? undefined };
    },
  };
}

/**
 * Reads an error response of the server, or gives undefined if something else sent it.
 * @param {Response} response
 * @param {Uint8Array} body
 */
export function parseError({ status }, body) {
  try {
    const { error } = parseJson(body);
    return typeof error.code === 'string' && typeof error.may_be_stored === 'boolean'
      ? toFailed(status, error)
      : undefined;
  } catch {
    return undefined;
  }
}

/**
 * @param {Operation} operation
 * @param {string} path
 * @returns {Exchange<Result[]>}
 */
function writeExchange({ value, contentType, context, ifMatch, ifAbsent }, path) {
  /** @type {Record<string, string>} */
  const headers = {};
  if (contentType) headers['content-type'] = contentType;
  if (context) headers['ringlab-context'] = context;
  if (ifMatch) headers['if-match'] = ifMatch;
  if (ifAbsent) headers['if-none-match'] = '*';
  return { method: 'POST', path, headers, body: value, parse: parseWrite };
}

/** @type {Exchange<Result[]>['parse']} */
function parseWrite({ status, headers }) {
  return status === 204 ? [versionOf(headers)] : undefined;
}

/** @type {Exchange<Result[]>['parse']} */
function parseRead({ status, headers }, body) {
  const { context, etag } = versionOf(headers);
  // Every read has a context. Without one, a 404 is a wrong URL and a 200 is some other site's page.
  if (context === undefined) return undefined;
  if (status === 404) return [{ siblings: [], context }];
  if (status === 300) return [{ siblings: parseJson(body).siblings.map(toSibling), context, etag }];
  if (status !== 200) return undefined;
  const deadline = headers.get('ringlab-expires-at');
  const contentType = headers.get('content-type') ?? 'application/octet-stream';
  return [
    {
      siblings: [{ value: body, contentType, expiresAt: deadline === null ? undefined : Number(deadline) }],
      context,
      etag,
    },
  ];
}

/** @param {Headers} headers */
function versionOf(headers) {
  // A proxy that compresses a response changes the standard header `ETag`, but not this copy.
  return { context: headers.get('ringlab-context') ?? undefined, etag: headers.get('ringlab-etag') ?? undefined };
}

/**
 * @param {Operation[]} operations
 * @param {Request} request
 * @returns {Exchange<Result[]>}
 */
export function batchExchange(operations, { r, w }) {
  const encoded = operations.map((operation) => ({
    ...batchFields(operation),
    key: escape(operation.key),
    value: operation.value && toBase64(operation.value),
  }));
  return {
    method: 'POST',
    path: `/v1/batch${query({ r, w })}`,
    headers: JSON_BODY,
    body: JSON.stringify({ operations: encoded }),
    parse(response, body) {
      if (response.status !== 200) return undefined;
      const { results } = parseJson(body);
      return results.length === operations.length ? results.map(toResult) : undefined;
    },
  };
}

/**
 * @param {any} result One result of a batch.
 * @returns {Result}
 */
function toResult({ status, error, siblings, context, etag }) {
  if (error) return toFailed(status, error);
  return { siblings: status === 204 ? undefined : (siblings ?? []).map(toSibling), context, etag };
}

/**
 * @param {number} status
 * @param {{ code: string, message: string, may_be_stored: boolean }} error
 * @returns {Failed}
 */
function toFailed(status, { code, message, may_be_stored }) {
  return { error: { code, message, mayBeStored: may_be_stored !== false, status } };
}

/**
 * @param {{ value: string, content_type: string, expires_at_ms?: number }} sibling
 * @returns {Sibling}
 */
function toSibling({ value, content_type, expires_at_ms }) {
  return { value: fromBase64(value), contentType: content_type, expiresAt: expires_at_ms };
}

/** @param {Uint8Array} body */
function parseJson(body) {
  return JSON.parse(lenientDecoder.decode(body));
}

/** @param {Record<string, string | number | boolean | undefined>} parameters Already escaped. */
function query(parameters) {
  let text = '';
  for (const name in parameters) {
    if (parameters[name] !== undefined) text += `${text ? '&' : '?'}${name}=${parameters[name]}`;
  }
  return text;
}

/** @param {Uint8Array} bytes */
function escape(bytes) {
  let text = '';
  for (const byte of bytes) text += ESCAPES[byte];
  return text;
}

/** @param {string} text */
function unescape(text) {
  return fromLatin1(text.replace(/%([0-9a-f]{2})/gi, (_, hex) => String.fromCharCode(parseInt(hex, 16))));
}

/** @param {Uint8Array} bytes */
function toBase64(bytes) {
  // Where there is a Buffer, it is many times faster.
  if (globalThis.Buffer) return globalThis.Buffer.from(bytes).toString('base64');
  let text = '';
  for (const byte of bytes) text += String.fromCharCode(byte);
  return btoa(text);
}

/** @param {string} text */
function fromBase64(text) {
  return globalThis.Buffer ? new Uint8Array(globalThis.Buffer.from(text, 'base64')) : fromLatin1(atob(text));
}

/** @param {string} text */
function fromLatin1(text) {
  const bytes = new Uint8Array(text.length);
  for (let index = 0; index < text.length; index += 1) bytes[index] = text.charCodeAt(index);
  return bytes;
}
