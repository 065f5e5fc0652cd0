// `Store.connect`: a client whose requests go to whichever page or worker owns a saved store.

import { checkRules } from '../../client/arguments.mjs';
import { Client } from '../../client/client.mjs';
import { ClientError } from '../../client/errors.mjs';
import { link } from '../../client/semaphore.mjs';
import { TIMEOUT_MS } from '../../client/sender.mjs';
import { nextTask } from '../../host.mjs';
import { loader } from '../../instance.mjs';
import { CONNECT, mergedSettings } from '../arguments.mjs';
import { storageError } from '../saved/errors.mjs';
import { checkSavable } from '../saved/lock.mjs';
import { isPrerendering, untilOpened } from '../saved/page.mjs';
import { REAL_TIMERS, firstOf, steppedTimer, timer, within } from '../waiting.mjs';
import { Peer } from './peer.mjs';

/** @import { Failure, Transport } from '../../client/transport.js' */
/** @import { ConnectOptions } from '../../store.js' */
/** @import { OwnerOptions } from './peer.mjs' */

/** @typedef {OwnerOptions & { canOwn: boolean }} Member What the transport knows of one of its clients. */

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
  const member = transport.join(options);
  const client = new TabClient(transport, member, options);
  try {
    await transport.awaitOwner(member, options);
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
   * @param {Member} member
   * @param {ConnectOptions} options
   */
  constructor(transport, member, { timeout, merge, durability = 'strict' }) {
    super(transport, { timeout, merge }, durability);
    this.#leave = () => transport.leave(member);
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
  keepsOrder = true;
  nextTask = nextTask;
  #name;
  #peer;
  /** @type {Set<Member>} */
  #clients = new Set();

  /** @param {string} name */
  constructor(name) {
    this.#name = name;
    this.description = name;
    this.#peer = new Peer(name, () => [...this.#clients].filter(({ canOwn }) => canOwn).at(-1));
    this.order = this.#peer.order;
  }

  /** @param {ConnectOptions} options */
  join(options) {
    /** @type {Member} An owner must not wait for `Store.open`, or the calls of other peers would hang without an error. */
    const member = { ...options, merge: undefined, wait: false, canOwn: options.canOwn ?? true };
    this.#clients.add(member);
    return member;
  }

  /**
   * The last client to go releases the store.
   * @param {Member} member
   */
  async leave(member) {
    if (!this.#clients.delete(member) || this.#clients.size > 0) return;
    transports.delete(this.#name);
    await this.#peer.close();
  }

  /**
   * Waits until an owner has loaded the store, and has accepted the client's options.
   * @param {Member} member
   * @param {ConnectOptions} options
   */
  async awaitOwner(member, { timeout, signal, wait }) {
    const stop = new AbortController();
    const unlink = link(signal, stop);
    /** @type {Failure | undefined} */
    let refusal;
    member.refuse = (error) => {
      [refusal, member.canOwn] = [error, false];
      stop.abort();
    };
    // Only a timeout that the caller has given limits the download and `wait`.
    const request = { timeout: timeout ?? (wait ? Infinity : TIMEOUT_MS), signal: stop.signal };
    let cancelWait = () => {};
    try {
      if (isPrerendering()) {
        if (member.canOwn) download({ ...request, timeout: Infinity });
        await untilOpened(stop.signal);
      }
      if (!stop.signal.aborted) this.#peer.standEarly();
      let error = member.canOwn ? await download({ ...request, timeout: timeout ?? Infinity }) : undefined;
      /** @type {Failure | undefined} */
      let locked;
      // One timeout covers all attempts.
      cancelWait = this.#peer.timeouts.add(request.timeout, () => {
        if (locked) member.refuse?.({ ...locked, code: 'timeout', message: `after ${timeout} ms, ${locked.message}` });
      });
      while (!error) {
        ({ error } = await this.#peer.call({ method: 'connect', options: storeOptions(member) }, request));
        if (!error) return;
        if (error.code !== 'locked' || !wait) break;
        [locked, error] = [error, undefined];
        await firstOf([timer(REAL_TIMERS, LOCKED_RETRY_MS)], stop.signal);
      }
      const { code, message, cause } = refusal ?? error;
      throw new ClientError(code, message, { cause });
    } finally {
      member.refuse = undefined;
      cancelWait();
      unlink();
    }
  }

  /** @type {Transport['execute']} */
  execute(operations, request) {
    const { r, w, durability } = request;
    return this.#peer.call({ method: 'execute', operations, r, w, durability }, request);
  }

  /** @type {Transport['list']} */
  list(query, request) {
    return this.#peer.call({ method: 'list', query, r: request.r }, request);
  }

  /** @type {Transport['watch']} */
  watch(keys, _waitMs, { signal }) {
    return this.#peer.call({ method: 'watch', keys }, { timeout: Infinity, signal });
  }

  /** @type {NonNullable<Transport['watchList']>} */
  watchList(query, after, { signal, r }) {
    return this.#peer.call({ method: 'watchList', query, after, r }, { timeout: Infinity, signal });
  }

  /** @type {NonNullable<Transport['clear']>} */
  clear(request) {
    const { startedAt, durability } = request;
    return this.#peer.call({ method: 'clear', startedAt, durability }, request);
  }

  /** @type {NonNullable<Transport['import']>} */
  import(backup, mode, request) {
    const { startedAt, durability } = request;
    return this.#peer.call({ method: 'import', backup, mode, startedAt, durability }, request);
  }

  /** @type {NonNullable<Transport['export']>} */
  export(prefix, request) {
    return this.#peer.call({ method: 'export', prefix, r: request.r }, request);
  }

  /** @type {Transport['sleep']} */
  sleepUntilStalled(ms, signal) {
    return firstOf([(fire) => this.#peer.timeouts.add(ms, fire)], signal);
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
 * Loads the WebAssembly now, because the page may be offline when it has to take over. If that fails, the page can still use
 * another owner, and tries again when it is elected.
 * @param {{ timeout: number, signal: AbortSignal }} limits
 */
async function download(limits) {
  const message = `the WebAssembly of the store did not load within ${limits.timeout} ms; raise \`timeout\``;
  const loaded = Promise.resolve(loader.init?.()).catch(() => {});
  return (await within(loaded, limits, () => ({ message, mayBeStored: false })))?.error;
}

/**
 * Gives the options that would change a saved store, if there are any, in a form that a message can carry.
 * @param {Member} member
 */
function storeOptions(member) {
  const { virtualNodes } = member;
  const settings = Object.entries(mergedSettings(member)).map(([name, value]) => [
    name,
    typeof value === 'boolean' ? value : String(value),
  ]);
  return member.canOwn && (virtualNodes || settings.length > 0)
    ? { virtualNodes, settings: Object.fromEntries(settings) }
    : undefined;
}
