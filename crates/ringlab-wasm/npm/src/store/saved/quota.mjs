// Tells whether an import is certain to exceed the quota. Finding that out by trying is slow, and Chromium counts the files of a
// refused transaction, even after a restart. Browsers compress what they store, so every size here is a lower bound.

import { partsOf } from './long-write.mjs';
import { chromiumRefuses } from './quota-probe.mjs';

/** @import { Change, Pacing } from './database.mjs' */

/** A smaller import costs too little to check. */
const CHECKED_BYTES_MIN = 1 << 16;
/** Chromium counts a shorter record in full. It compresses the others with Snappy, which cannot exceed this ratio. */
const CHROMIUM = { compressedFrom: 65_000, ratioMax: 22 };
/** Snappy, which Firefox uses for all records, looks twice as far back as Deflate. So it does better on some data. */
const DEFLATE_MARGIN = 2 / 3;

/**
 * @param {Iterable<Change>} changes
 * @param {Pacing} pacing
 */
export async function exceedsQuota(changes, { signal, onProgress }) {
  let [bytes, chromiumBytes] = [0, 0];
  for (const [key, record] of changes) {
    if (typeof record !== 'string') continue;
    bytes += record.length;
    chromiumBytes += key.length + record.length / (record.length < CHROMIUM.compressedFrom ? 1 : CHROMIUM.ratioMax);
  }
  if (bytes < CHECKED_BYTES_MIN) return false;
  const estimate = (await storageEstimate().catch(() => {})) ?? {};
  const { quota = Infinity, usage = 0 } = estimate;
  // Only Chromium has this field. Its estimate can be a constant, which hides the quota from fingerprinting.
  if ('usageDetails' in estimate) return chromiumBytes > quota - usage || chromiumRefuses(Math.floor(chromiumBytes));

  // Other browsers can reuse space that counts as used.
  if (bytes <= quota) return false;
  let deflated = 0;
  for (const part of partsOf(changes)) {
    signal.throwIfAborted();
    onProgress?.();
    // Not every runtime can compress a stream.
    deflated += await deflatedBytes(part).catch(() => 0);
    if (deflated * DEFLATE_MARGIN > quota) return true;
  }
  return false;
}

/** Rejects where the API is missing. */
const storageEstimate = async () => navigator.storage.estimate();

/** @param {Change[]} changes */
async function deflatedBytes(changes) {
  const text = new Blob(changes.flatMap(([, record]) => (typeof record === 'string' ? record : [])));
  return (await new Response(text.stream().pipeThrough(new CompressionStream('deflate'))).arrayBuffer()).byteLength;
}
