// The entry of the bundle with the saved store.

import { connect } from '../../ringlab-wasm/npm/src/store/tabs/connect.mjs';
import { Connection } from './connection.mjs';

/** @import { ConnectOptions } from '../../ringlab-wasm/npm/src/store.js' */

export { inject } from './engine.mjs';
export * from './server.mjs';

/**
 * @param {string} name
 * @param {ConnectOptions} options
 */
export function connectToSaved(name, options) {
  return new Connection(connect(name, options));
}
