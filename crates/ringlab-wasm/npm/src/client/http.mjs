// The transport of `ringlab/client`: `fetch` and real timers.

import { nextTask } from '../host.mjs';
import { aborted } from './errors.mjs';
import {
  IS_BROWSER,
  IS_WORKERD,
  NO_CACHE,
  NO_REDIRECTS,
  STREAMS_WRITES,
  networkFailure,
  readBody,
  redirected,
  requestId,
  streamed,
  withSpareConnection,
} from './network.mjs';
import {
  batchExchange,
  confirmExchange,
  incrementExchange,
  keyExchange,
  listExchange,
  parseError,
  touchExchange,
  watchExchange,
} from './wire.mjs';

/** @import { ConnectOptions } from '../client.js' */
/** @import { Failed, Failure, Operation, Request, Result, Transport } from './transport.js' */

const NO_BODY = new Uint8Array();
const WATCH_KEYS_MAX = 1000;
/** Some proxies end a request after 15 seconds. */
const WATCH_WAIT_MS = 10_000;
/** How often a tab asks for changes while it may not hold a connection. */
const SHORT_POLL_INTERVAL_MS = 500;

/** @implements {Transport} */
export class HttpTransport {
  watchKeysMax = IS_WORKERD ? 1 : WATCH_KEYS_MAX;
  watchWaitMs = WATCH_WAIT_MS;
  isolatesCalls = IS_WORKERD;
  nextTask = nextTask;
  #urls;
  #authorization;
  #fetch;
  /** @type {WeakMap<Operation, string>} The request ids that no server has answered, by the first operation of their request. */
  #unansweredIds = new WeakMap();

  /**
   * @param {string[]} urls Without a trailing slash.
   * @param {Pick<ConnectOptions, 'token' | 'fetch'>} options
   */
  constructor(urls, { token, fetch }) {
    this.#urls = urls;
    this.#authorization = token && `Bearer ${token}`;
    this.#fetch = fetch;
    this.addresses = urls.length;
    this.description = urls.join(', ');
  }

  /** @type {Transport['execute']} */
  async execute(operations, request) {
    const [first] = operations;
    if (first.op === 'increment') return this.#write(first, incrementExchange(first, request), request);
    if (first.op === 'touch') return this.#write(first, touchExchange(first, request), request);
    if (first.isConfirmed) return this.#send(confirmExchange(first), request);
    const isRead = operations.every(({ op }) => op === 'get');
    const alone = operations.length === 1 ? keyExchange(first, request) : undefined;
    if (isRead) return this.#send(alone ?? batchExchange(operations, request), request);
    // A stream prevents a resend only if it has content, which a batch always has.
    const needsBody = STREAMS_WRITES && !first.value?.length;
    return this.#write(first, alone && !needsBody ? alone : batchExchange(operations, request), request);
  }

  /** @type {Transport['list']} */
  list(query, request) {
    return this.#send(listExchange(query, request), request);
  }

  /** @type {Transport['watch']} */
  async watch(keys, waitMs, request) {
    const { address, signal } = request;
    /** @param {number} ms */
    const poll = async (ms) =>
      signal?.aborted ? { error: aborted(signal, false) } : this.#send(watchExchange(keys, ms), request);
    if (!IS_BROWSER || waitMs <= SHORT_POLL_INTERVAL_MS) return poll(waitMs);
    const held = await withSpareConnection(this.#urls[address], () => poll(waitMs));
    if (held) return held;
    // With a wait of 0 the server would read every key, instead of using what it knows of them.
    const outcome = await poll(1);
    if (!outcome.error && outcome.changes.length === 0) await this.sleep(SHORT_POLL_INTERVAL_MS, signal);
    return outcome;
  }

  /** @type {Transport['sleep']} */
  sleep(ms, signal) {
    return new Promise((resolve) => {
      const wake = () => {
        clearTimeout(timer);
        signal?.removeEventListener('abort', wake);
        resolve();
      };
      const timer = setTimeout(wake, signal?.aborted ? 0 : ms);
      signal?.addEventListener('abort', wake);
    });
  }

  now() {
    return Date.now();
  }

  random() {
    return Math.random();
  }

  /**
   * A browser or a proxy can copy a request, and report only the failure of one copy. So a retry keeps its id until a server has
   * answered, and that server then runs at most one of the copies.
   * @param {Operation} first
   * @param {import('./wire.mjs').Exchange<Result[]>} exchange
   * @param {Request} request
   */
  async #write(first, exchange, request) {
    const id = this.#unansweredIds.get(first) ?? requestId();
    const outcome = await this.#send(
      { ...exchange, headers: { ...exchange.headers, 'ringlab-request-id': id } },
      request,
    );
    if (!Array.isArray(outcome) && ['network', 'bad_response'].includes(outcome.error.code))
      this.#unansweredIds.set(first, id);
    else this.#unansweredIds.delete(first);
    return outcome;
  }

  /**
   * @template T
   * @param {import('./wire.mjs').Exchange<T>} exchange
   * @param {Request} request
   * @returns {Promise<T | Failed>}
   */
  async #send({ method, path, headers, body, parse }, { address, timeout, signal }) {
    const url = this.#urls[address];
    if (this.#authorization) headers = { ...headers, authorization: this.#authorization };
    const controller = new AbortController();
    const abort = () => controller.abort();
    const timer = timeout === Infinity ? undefined : setTimeout(abort, timeout);
    signal?.addEventListener('abort', abort);
    let response, bytes;
    try {
      const init = { method, headers, body, signal: controller.signal, ...NO_REDIRECTS, ...NO_CACHE };
      if (STREAMS_WRITES && body !== undefined) Object.assign(init, streamed(body));
      response = await (this.#fetch ?? fetch)(url + path, /** @type {RequestInit} */ (init));
      bytes = response.status === 204 ? NO_BODY : await readBody(response);
    } catch (error) {
      if (signal?.aborted) return { error: aborted(signal, true) };
      if (!controller.signal.aborted) return { error: networkFailure(url, error) };
      return {
        error: {
          code: 'timeout',
          message: `${url} did not answer within ${Math.round(timeout)} ms`,
          mayBeStored: true,
        },
      };
    } finally {
      clearTimeout(timer);
      signal?.removeEventListener('abort', abort);
    }
    try {
      return parse(response, bytes) ?? { error: responseFailure(url, response, bytes) };
    } catch (cause) {
      return { error: { ...responseFailure(url, response, bytes), cause } };
    }
  }
}

/**
 * @param {string} url
 * @param {Response} response
 * @param {Uint8Array} body
 * @returns {Failure}
 */
function responseFailure(url, response, body) {
  const { status } = response;
  const retryAfter = parseRetryAfter(response.headers.get('retry-after'));
  // The server's own 404 here means an unknown route, which must not pass for a missing key.
  const failed = status === 404 ? undefined : parseError(response, body);
  if (failed) return { ...failed.error, retryAfter };
  if (response.type === 'opaqueredirect' || (status > 300 && status < 400)) return redirected(url);
  if (status === 413) {
    const message = `a proxy at ${url} refused the request as too large; raise its limit, such as nginx's client_max_body_size`;
    return { code: 'too_large', message, mayBeStored: false, status };
  }
  const message = `${url} answered ${status} with something other than a Ringlab result; check the address, the server's version and any proxy in between`;
  // A proxy's 4xx refuses a request, but its timeout or its 5xx can follow one that it has passed on.
  const mayBeStored = status < 400 || status === 408 || status >= 499;
  return { code: 'bad_response', message, mayBeStored, status, retryAfter };
}

/**
 * @param {string | null} header Seconds, or a date.
 * @returns {number | undefined} Milliseconds.
 */
function parseRetryAfter(header) {
  if (header === null) return undefined;
  const ms = /^\d+$/.test(header) ? 1000 * Number(header) : Date.parse(header) - Date.now();
  return Number.isNaN(ms) ? undefined : Math.max(ms, 0);
}
