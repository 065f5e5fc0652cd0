// `Store.connect`: a client whose requests go to whichever page or worker owns a saved store.

import { checkRules } from '../../client/arguments.mjs';
import { Client } from '../../client/client.mjs';
import { ClientError } from '../../client/errors.mjs';
import { TIMEOUT_MS } from '../../client/sender.mjs';
import { CONNECT } from '../arguments.mjs';
import { storageError } from '../saved/errors.mjs';
import { checkSavable } from '../saved/lock.mjs';
import { REAL_TIMERS, firstOf, steppedTimer, timer } from '../waiting.mjs';
import { Peer } from './peer.mjs';

/** @import { Transport } from '../../client/transport.js' */
/** @import { ConnectOptions } from '../../store.js' */

const LOCKED_RETRY_MS = 250;

/** @type {Map<string, TabTransport>} The clients of a store in this page share one. */
const transports = new Map();

/**
 * @param {string} name
 * @param {ConnectOptions} options
 */
export async function connect(name, options) {
  checkRules('Store.connect', CONNECT, options);
  checkSavable(name);
  const transport = transports.get(name) ?? new TabTransport(name);
  transports.set(name, transport);
  const client = new TabClient(transport, options);
  try {
    await transport.awaitOwner(options);
    return client;
  } catch (error) {
    client.close();
    throw storageError(name, error, options.signal);
  }
}

class TabClient extends Client {
  #leave;

  /**
   * @param {TabTransport} transport
   * @param {ConnectOptions} options
   */
  constructor(transport, options) {
    // A limit would keep concurrent writes from sharing a transaction.
    const { timeout, retries, merge, concurrency = Number.MAX_SAFE_INTEGER } = options;
    super(transport, { timeout, retries, merge, concurrency });
    this.#leave = transport.join(options);
  }

  async close() {
    await super.close();
    await this.#leave();
  }
}

/** @implements {Transport} */
class TabTransport {
  addresses = 1;
  watchKeysMax = 1;
  watchWaitMs = Infinity;
  #name;
  #peer;
  /** @type {Set<ConnectOptions>} Those of each open client. */
  #clients = new Set();

  /** @param {string} name */
  constructor(name) {
    this.#name = name;
    this.#peer = new Peer(name, () => [...this.#clients].filter(({ canOwn = true }) => canOwn).at(-1));
  }

  /**
   * Adds a client, and gives a function that removes it. The last one to go releases the store.
   * @param {ConnectOptions} options
   */
  join(options) {
    // An owner must not wait for `Store.open`, or the calls of other peers would hang without an error.
    const client = { ...options, wait: false };
    this.#clients.add(client);
    return async () => {
      if (!this.#clients.delete(client) || this.#clients.size > 0) return;
      transports.delete(this.#name);
      await this.#peer.close();
    };
  }

  /**
   * Waits until an owner has loaded the store, however long the loading takes.
   * @param {ConnectOptions} options
   */
  async awaitOwner({ timeout = TIMEOUT_MS, signal, wait, canOwn = true }) {
    for (;;) {
      signal?.throwIfAborted();
      const { error } = await this.#peer.call(undefined, { timeout: canOwn || wait ? Infinity : timeout, signal });
      if (!error) return;
      if (error.code === 'locked' && wait) await firstOf([timer(REAL_TIMERS, LOCKED_RETRY_MS)], signal);
      else if (error.code !== 'timeout' || !this.#peer.hasOwner)
        throw new ClientError(error.code, error.message, error);
    }
  }

  /** @type {Transport['execute']} */
  execute(operations, request) {
    return this.#peer.call(
      { method: 'execute', operations: operations.map(copy), r: request.r, w: request.w },
      request,
    );
  }

  /** @type {Transport['list']} */
  list(query, request) {
    return this.#peer.call({ method: 'list', query, r: request.r }, request);
  }

  /** @type {Transport['watch']} */
  watch(keys, _waitMs, { signal }) {
    return this.#peer.call({ method: 'watch', keys }, { timeout: Infinity, signal });
  }

  /** @type {Transport['sleep']} */
  sleep(ms, signal) {
    return firstOf([steppedTimer(ms)], signal);
  }

  now() {
    return Date.now();
  }

  random() {
    return Math.random();
  }
}

/**
 * The application may reuse its arrays while a call waits, and a message would carry the whole buffer of a view.
 * @param {import('../../client/transport.js').Operation} operation
 */
function copy(operation) {
  const { key, value } = operation;
  return { ...operation, key: new Uint8Array(key), value: value && new Uint8Array(value) };
}
