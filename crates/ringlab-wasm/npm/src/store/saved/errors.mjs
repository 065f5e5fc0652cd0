// The errors of a saved store.

import { ClientError } from '../../client/errors.mjs';

/** @import { Failure } from '../../client/transport.js' */

/** @type {Record<string, [code: string, problem: string]>} */
const EXCEPTIONS = {
  QuotaExceededError: [
    'disk_full',
    "has reached this site's quota; delete keys or free disk space, and then put the value again",
  ],
  VersionError: ['newer_format', 'was saved by a newer release of ringlab; reload the page, or upgrade the package'],
  SecurityError: ['storage_denied', 'may not use storage here; allow this site to save data, or use new Store()'],
};

/**
 * @param {string} name
 * @param {string} code
 * @param {string} problem
 * @param {Partial<Failure>} [details]
 */
export function storeError(name, code, problem, details) {
  return new ClientError(code, `the store ${JSON.stringify(name)} ${problem}`, details);
}

/**
 * Explains an exception of the browser.
 * @param {string} name
 * @param {any} cause
 * @param {AbortSignal} [signal]
 */
export function storageError(name, cause, signal) {
  if (signal?.aborted) {
    const message = `the wait for the store ${JSON.stringify(name)} was aborted`;
    return new ClientError('aborted', message, { cause: signal.reason });
  }
  if (cause instanceof ClientError) return cause;
  const [code, problem] = EXCEPTIONS[cause?.name] ?? [
    'storage_failed',
    `cannot use IndexedDB (${cause?.message ?? 'a transaction was aborted'}); if the store is open, keep its data ` +
      'with export(). Check that this site may save data, and reload the page',
  ];
  return storeError(name, code, problem, { cause });
}

/**
 * @param {ClientError} error
 * @param {boolean} mayBeStored
 * @returns {Failure}
 */
export function toFailure({ code, message, cause }, mayBeStored) {
  return { code, message, cause, mayBeStored };
}

/**
 * Describes whatever an owner has caught, for the peer whose call caused it.
 * @param {string} name
 * @param {any} cause
 * @param {boolean} mayBeStored
 */
export function failureOf(name, cause, mayBeStored) {
  if (cause instanceof ClientError || cause instanceof DOMException)
    return toFailure(storageError(name, cause), mayBeStored);
  const code = typeof cause?.code === 'string' ? cause.code : 'internal';
  // A download that has failed can be tried again, which is what `unavailable` tells an application.
  const error = storeError(
    name,
    code === 'LOAD_FAILED' ? 'unavailable' : code,
    `has failed: ${cause?.message ?? cause}`,
    { cause },
  );
  return toFailure(error, mayBeStored);
}
