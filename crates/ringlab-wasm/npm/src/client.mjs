// The entry `ringlab/client`.

import { checkOptions, refuseStore } from './client/arguments.mjs';
import { Client } from './client/client.mjs';
import { ClientError, invalidArgument } from './client/errors.mjs';
import { HttpTransport } from './client/http.mjs';

export { ClientError };

/** @type {typeof import('./client.js').connect<import('./client.js').Key>} */
export function connect(address, options = {}) {
  refuseStore('connect', 'call store.connect() instead', address);
  checkOptions('connect', options);
  const { token, fetch, ...defaults } = options;
  // This message and the one about passwords do not quote the value, which is a secret.
  if (token !== undefined && (typeof token !== 'string' || !/^[!-~]([ -~]*[!-~])?$/.test(token))) {
    throw new ClientError(
      'invalid_argument',
      'token must be a non-empty string of printable ASCII, without surrounding whitespace',
    );
  }
  const urls = (Array.isArray(address) ? address : [address]).map(baseUrl);
  if (urls.length === 0) throw new ClientError('invalid_argument', 'the list of addresses is empty');
  return new Client(new HttpTransport(urls, { token, fetch }), defaults);
}

/**
 * Validates an address. It may have a path, for a server behind a proxy.
 * @param {string | URL} address
 */
function baseUrl(address) {
  const url = parseUrl(address);
  if (url?.username || url?.password) {
    throw new ClientError(
      'invalid_argument',
      'an address must not contain a user or a password; use the option `token`',
    );
  }
  if (!url || !['http:', 'https:'].includes(url.protocol) || url.search || url.hash) {
    throw invalidArgument(
      'an address',
      'an http or https URL without a query, such as "http://127.0.0.1:3000"',
      url?.href ?? address,
    );
  }
  return url.origin + url.pathname.replace(/\/+$/, '');
}

/** @param {string | URL} address */
function parseUrl(address) {
  try {
    return new URL(address);
  } catch {
    return undefined;
  }
}
