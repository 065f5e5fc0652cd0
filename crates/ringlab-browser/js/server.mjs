// The entry of the bundle without the saved store.

import { connect } from '../../ringlab-wasm/npm/src/client.mjs';
import { TIMEOUT_MAX } from '../../ringlab-wasm/npm/src/client/arguments.mjs';
import { Connection } from './connection.mjs';

/** @import { Client } from '../../ringlab-wasm/npm/src/client/client.mjs' */

export { createOperation, createRange } from './connection.mjs';
export { toFailure } from './failure.mjs';

/**
 * @param {string[]} addresses
 * @param {string | undefined} token
 * @param {number | undefined} timeout
 * @param {number | undefined} retries
 */
export function connectToServer(addresses, token, timeout, retries) {
  return new Connection(/** @type {Client} */ (connect(addresses, { token, timeout, retries })));
}

/** @param {number} ms */
export async function sleep(ms) {
  // One timer cannot wait for longer.
  do await new Promise((resolve) => setTimeout(resolve, Math.min(ms, TIMEOUT_MAX)));
  while ((ms -= TIMEOUT_MAX) > 0);
}
