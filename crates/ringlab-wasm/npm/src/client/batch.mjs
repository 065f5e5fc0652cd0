// Sends a batch of any size, in as many requests as it needs.

/** @import { CallOptions } from '../client.js' */
/** @import { Sender } from './sender.mjs' */
/** @import { Operation, Result, Transport } from './transport.js' */

const BATCH_OPERATIONS_MAX = 1000;
/** The encoded size at which a batch is split. Proxies limit a request to 1 MiB. */
const BATCH_BYTES_MAX = 1_000_000;
/** More than the field names and numbers of one operation take in JSON. */
const OPERATION_OVERHEAD_BYTES = 160;

/**
 * Gives the result of each operation.
 * @param {Transport} transport
 * @param {Sender} sender
 * @param {Operation[]} operations
 * @param {CallOptions} options
 * @returns {Promise<Result[]>}
 */
export async function sendBatch({ order, keepsOrder }, sender, operations, options) {
  const parts = [...split(operations)];
  const send = async () => {
    // All parts must enter the queue now, or a later call would run between them.
    const queued = keepsOrder ? parts.map((part) => sender.execute(part, options)) : [];
    const results = [];
    for (const [index, part] of parts.entries())
      results.push(...(await (queued[index] ?? sender.execute(part, options))));
    return results;
  };
  if (!order) return send();
  const limits = sender.limitsOf(options);
  const outcome = await (keepsOrder || parts.length < 2
    ? order.run(operations, limits, send)
    : order.runAlone(operations, limits, send));
  return Array.isArray(outcome) ? outcome : operations.map(() => outcome);
}

/**
 * Splits a batch into parts that each fit in one request.
 * @param {Operation[]} operations
 */
function* split(operations) {
  let [start, bytes] = [0, 0];
  for (const [index, { key, value, contentType = '', context = '', ifMatch = '' }] of operations.entries()) {
    // Percent-encoding can triple a key, and base64 adds a third to a value.
    const size =
      3 * key.length +
      (4 / 3) * (value?.length ?? 0) +
      contentType.length +
      context.length +
      ifMatch.length +
      OPERATION_OVERHEAD_BYTES;
    if (index - start === BATCH_OPERATIONS_MAX || (index > start && bytes + size > BATCH_BYTES_MAX)) {
      yield operations.slice(start, index);
      [start, bytes] = [index, 0];
    }
    bytes += size;
  }
  if (start < operations.length) yield operations.slice(start);
}
