// What differs between the runtimes' implementations of `fetch`.

/** @import { Failure } from './transport.js' */

/**
 * When a reused connection breaks, Deno and Bun send the request again, even if the server has received
 * it, and report only the second outcome. They cannot do that with a body that is a stream.
 */
export const STREAMS_WRITES = 'Deno' in globalThis || 'Bun' in globalThis;

/** workerd cancels a request's I/O when that request ends, and never settles its promises. */
export const IS_WORKERD = 'WebSocketPair' in globalThis;

export const IS_BROWSER = !STREAMS_WRITES && !IS_WORKERD && ('document' in globalThis || 'importScripts' in globalThis);

const IS_NODE = !STREAMS_WRITES && !IS_WORKERD && typeof globalThis.process?.versions?.undici === 'string';

/**
 * Browsers resend too, and so may a proxy. Every write carries an id by which the server recognizes the
 * second copy. `randomUUID` would need a secure context.
 */
export const requestId = () => crypto.getRandomValues(new Uint32Array(4)).join('-');

/**
 * Following a redirect would send a write twice, or turn it into a GET. With its options here, Node also
 * skips a copy of each request. workerd accepts only `manual`.
 */
export const NO_REDIRECTS = IS_NODE ? { redirect: 'error', window: null } : { redirect: 'manual' };

/** Frameworks such as Next.js cache what `fetch` returns unless the request forbids it. */
export const NO_CACHE = acceptsCacheMode() ? { cache: 'no-store' } : {};

function acceptsCacheMode() {
  try {
    // Under an old compatibility date, workerd throws. The polyfill in React Native would add a parameter to the URL.
    return IS_WORKERD
      ? Boolean(new Request('http://localhost', { cache: 'no-store' }))
      : globalThis.navigator?.product !== 'ReactNative';
  } catch {
    return false;
  }
}

/** How many of a browser's six connections to a server its tabs together may hold with long polls. */
const BROWSER_POLLS_MAX = 3;

/**
 * Runs `poll` if the tabs of this origin have a connection to spare for it. Gives undefined if they do not, or cannot tell,
 * because only a secure context has locks.
 * @template T
 * @param {string} url
 * @param {() => Promise<T>} poll
 * @returns {Promise<T | undefined>}
 */
export async function withSpareConnection(url, poll) {
  for (let index = 0; index < BROWSER_POLLS_MAX; index += 1) {
    const name = `ringlab watch ${index} ${new URL(url).origin}`;
    // A sandboxed frame may not take locks.
    const outcome = await navigator.locks
      ?.request(name, { ifAvailable: true }, (lock) => lock && poll())
      .catch(() => undefined);
    if (outcome) return outcome;
  }
  return undefined;
}

/** Codes of Node and Bun for failures to resolve a name, to connect, or to verify a certificate. */
const NOT_CONNECTED =
  /^(ECONNREFUSED|ConnectionRefused|ENOTFOUND|UND_ERR_CONNECT_TIMEOUT|CERT_\w+|\w*SELF_SIGNED_CERT\w*|UNABLE_TO_VERIFY_LEAF_SIGNATURE|ERR_TLS_CERT_ALTNAME_INVALID)$/;

/**
 * Gives the options of `fetch` for a body that must be sent at most once.
 * @param {string | Uint8Array} body
 */
export function streamed(body) {
  const stream = new ReadableStream({
    start(controller) {
      controller.enqueue(typeof body === 'string' ? new TextEncoder().encode(body) : body);
      controller.close();
    },
  });
  return { body: stream, duplex: 'half' };
}

/** @param {Response} response */
export async function readBody(response) {
  // A mock of `fetch` may have a body that is no web stream.
  if (!IS_NODE || !response.body?.getReader) return new Uint8Array(await response.arrayBuffer());
  // In Node this is faster than `arrayBuffer`.
  const reader = response.body.getReader();
  const chunks = [];
  for (let next = await reader.read(); !next.done; next = await reader.read()) chunks.push(next.value);
  return chunks.length === 1 && chunks[0].length === chunks[0].buffer.byteLength
    ? chunks[0]
    : new Uint8Array(globalThis.Buffer.concat(chunks));
}

/**
 * @param {string} url
 * @returns {Failure}
 */
export function redirected(url) {
  const message = `${url} answered with a redirect, which the client does not follow; connect to the final address`;
  return { code: 'bad_response', message, mayBeStored: true };
}

/**
 * Describes a rejection of `fetch`.
 * @param {string} url
 * @param {any} error
 * @returns {Failure}
 */
export function networkFailure(url, error) {
  const reason = error?.cause ?? error;
  if (reason?.message === 'unexpected redirect') return redirected(url);
  // Deno's message starts with the request's URL, which may hold a long key.
  const detail = String(reason?.message || reason?.code || reason)
    .replace(/^error sending request .*?: client error /, '')
    .trim();
  if (isNotConnected(reason)) {
    return {
      code: 'network',
      message: `could not connect to ${url} (${detail}); check the address, and that the server is running`,
      mayBeStored: false,
      cause: error,
    };
  }
  const advice = IS_BROWSER
    ? "; check that the server is running, and that its --cors-origin names this page's origin"
    : '';
  return {
    code: 'network',
    message: `the request to ${url} got no complete response (${detail})${advice}`,
    mayBeStored: true,
    cause: error,
  };
}

/**
 * Whether an error proves that nothing was sent. Those of browsers and workerd never do.
 * @param {any} error
 * @returns {boolean}
 */
function isNotConnected(error) {
  // Node tries every address of a name.
  if (error?.errors?.length > 0) return error.errors.every(isNotConnected);
  if (error?.syscall === 'connect' || error?.syscall === 'getaddrinfo') return true;
  return (
    NOT_CONNECTED.test(error?.code) ||
    /^error sending request for url \(\S*\): client error \(Connect\)/.test(error?.message)
  );
}
