// Asks Chromium whether a transaction of a given size would exceed the site's quota, by committing one that stores nothing.
//
// That transaction runs in a temporary storage bucket: a separate set of databases that shares the site's quota. For each bucket,
// Chromium caches the free space and queues the commits that wait for a new measurement. In the site's default bucket, the probe
// would use up the cached space, and a probe that is too large would make every commit behind it in the queue fail too.

import { isOverQuota } from './database.mjs';
import { resultOf, whileOpen } from './events.mjs';

/**
 * TypeScript does not declare the Storage Buckets API.
 * @typedef {{ indexedDB: IDBFactory, estimate(): Promise<{ usage: number }> }} Bucket
 * @typedef {object} Buckets
 * @property {(name: string, options: { expires: number }) => Promise<Bucket>} open
 * @property {(name: string) => Promise<void>} delete
 */

/** If the page closes during the probe, the browser may delete the bucket after this time. */
const BUCKET_LIFETIME_MS = 60_000;
/** Each part of a `Blob` costs a message to the browser's process. */
const BLOB_PARTS = 64;

/**
 * Gives false if the probe cannot run, for example because the site may create no more buckets.
 * @param {number} bytes
 */
export async function chromiumRefuses(bytes) {
  const { storageBuckets } = /** @type {Navigator & { storageBuckets: Buckets }} */ (navigator);
  try {
    const name = `ringlab-quota-${crypto.randomUUID()}`;
    const bucket = await storageBuckets.open(name, { expires: Date.now() + BUCKET_LIFETIME_MS });
    return await probe(bucket, bytes).finally(() => storageBuckets.delete(name));
  } catch {
    return false;
  }
}

/**
 * @param {Bucket} bucket
 * @param {number} bytes
 */
async function probe(bucket, bytes) {
  const request = bucket.indexedDB.open('probe');
  request.onupgradeneeded = () => request.result.createObjectStore('probe');
  const database = await resultOf(request);
  try {
    return await whileOpen(database, isRefused(bucket, database, bytes));
  } finally {
    database.close();
  }
}

/**
 * @param {Bucket} bucket
 * @param {IDBDatabase} database
 * @param {number} bytes
 */
async function isRefused(bucket, database, bytes) {
  // The empty database counts against the quota too, but it will be gone before the real transaction.
  const size = bytes - (await bucket.estimate()).usage;
  if (size <= 0) return false;
  const transaction = database.transaction('probe', 'readwrite');
  // Chromium counts both values against the quota. But it writes a `Blob` last, and only if its key still has it.
  for (const value of [blobOf(size), 0]) transaction.objectStore('probe').put(value, 0);
  await new Promise((resolve) => (transaction.oncomplete = transaction.onabort = resolve));
  return isOverQuota(transaction.error);
}

/**
 * Gives a `Blob` whose parts share their memory.
 * @param {number} size
 */
function blobOf(size) {
  const part = new Blob([new Uint8Array(Math.ceil(size / BLOB_PARTS))]);
  return new Blob(Array(BLOB_PARTS).fill(part)).slice(0, size);
}
