// Compiles whatever `init` is given: an address, a response, bytes or a module.
/* global ENTRY, WASM_FILE */

import { shown } from '../errors.mjs';
import { EMPTY_MODULE, Explained, WASM_SPECIFIER, engineError } from './failure.mjs';

const USE_INLINE = `'${ENTRY}/inline' instead, which embeds the module`;
const BUNDLER_ADVICE =
  `Some bundlers, such as esbuild, do not copy that file. Import ${USE_INLINE}; ` +
  `or import its URL from ${WASM_SPECIFIER} (in esbuild, with --loader:.wasm=file) and pass that to init()`;
const ADDRESS_ADVICE = `Pass init() the contents of ${WASM_SPECIFIER}, or a URL at which that file is served`;
const NETWORK_ADVICE = 'Check the connection, and try again';
const MAGIC = EMPTY_MODULE.slice(0, 4);
const GZIP_MAGIC = [0x1f, 0x8b];

/** Gives the address of the file beside this script. Bundlers recognize this expression, and copy the file. */
export function defaultAddress() {
  try {
    return new URL(WASM_FILE, import.meta.url);
  } catch (cause) {
    throw new Explained(cause, `This bundle has no import.meta.url. ${BUNDLER_ADVICE}`);
  }
}

/**
 * @param {any} source
 * @param {boolean} isDefault Whether it is the address beside the script, and not the caller's.
 * @returns {Promise<WebAssembly.Module>}
 */
export async function moduleOf(source, isDefault) {
  const ifMissing = isDefault ? BUNDLER_ADVICE : ADDRESS_ADVICE;
  // Unlike `instanceof`, the tag also identifies an object from another realm.
  const tag = source?.[Symbol.toStringTag];
  if (tag === 'WebAssembly.Module') return source;
  // Bytes of any window, frame or worker.
  if (source?.byteLength !== undefined) return compiled(source, ifMissing);
  const isResponse = tag === 'Response' || (typeof Response === 'function' && source instanceof Response);
  /** @type {Response} */
  const response = isResponse ? source : await download(addressOf(source));
  if (!response.ok) {
    const cause = new Error(`HTTP ${response.status} ${response.statusText}`.trim());
    throw new Explained(cause, statusAdvice(response.status) ?? ifMissing);
  }
  if (response.bodyUsed) throw new Explained(new Error('the response has been read'), 'Pass a new one, or its bytes');
  // The engine compiles what has arrived. It refuses any other content type, and the Response of a polyfill.
  if (!isResponse && response.headers?.get?.('content-type') === 'application/wasm') {
    try {
      return await WebAssembly.compileStreaming(response);
    } catch (/** @type {any} */ cause) {
      if (response.bodyUsed) throw cause?.name === 'TypeError' ? cutShort(cause) : engineError(cause);
    }
  }
  const bytes = await response.arrayBuffer().catch((cause) => Promise.reject(cutShort(cause)));
  return compiled(bytes, ifMissing);
}

/** @param {unknown} cause */
const cutShort = (cause) => new Explained(cause, `The download was cut short. ${NETWORK_ADVICE}`);

/** @param {number} status */
function statusAdvice(status) {
  if (status >= 500 || status === 429) return 'The server has failed or is busy; try again later';
  // Some hosts answer 403 for a file that they lack.
  if (status === 401 || status === 403) return `Publish that file with access for everyone, or import ${USE_INLINE}`;
  return undefined;
}

/** @param {unknown} source */
function addressOf(source) {
  // A URL of any realm has a `toString` of its own. A module's namespace has none.
  const address = typeof source === 'object' || typeof source === 'string' ? source?.toString?.() : undefined;
  if (address !== undefined && !address.startsWith('[object ')) return address;
  throw new Explained(
    new TypeError(`it is ${shown(source)}`),
    'Pass a URL, a Response, bytes, a compiled module, or nothing',
  );
}

/** @param {string} address */
async function download(address) {
  let isForbidden = false;
  /** @param {SecurityPolicyViolationEvent} event */
  const onViolation = ({ effectiveDirective, disposition }) => {
    isForbidden ||= effectiveDirective === 'connect-src' && disposition === 'enforce';
  };
  globalThis.addEventListener?.('securitypolicyviolation', onViolation);
  try {
    return await fetch(address);
  } catch (cause) {
    // A browser gives the same error for every failure, and reports a violation in a later task.
    if (globalThis.location) await new Promise((resolve) => setTimeout(resolve));
    const policyAdvice = `The content security policy forbids the request; allow it in connect-src, or import ${USE_INLINE}`;
    throw new Explained(cause, isForbidden ? policyAdvice : fetchAdvice(address));
  } finally {
    globalThis.removeEventListener?.('securitypolicyviolation', onViolation);
  }
}

/** @param {string} address */
function fetchAdvice(address) {
  const url = parseUrl(address);
  if (!globalThis.fetch || !url || !/^https?:$/.test(url.protocol)) {
    return `This runtime cannot fetch that address. Pass the file's bytes to init(), or import ${USE_INLINE}`;
  }
  if (!globalThis.location || url.origin === globalThis.location.origin) return NETWORK_ADVICE;
  return `${NETWORK_ADVICE}. As that is another origin, it must also send Access-Control-Allow-Origin`;
}

/** @param {string} address */
function parseUrl(address) {
  try {
    return new URL(address, globalThis.location?.href);
  } catch {
    return undefined;
  }
}

/**
 * @param {ArrayBuffer | ArrayBufferView<ArrayBuffer>} bytes
 * @param {string} ifMissing The advice if these are another file's.
 */
async function compiled(bytes, ifMissing) {
  const view = ArrayBuffer.isView(bytes)
    ? new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength)
    : new Uint8Array(bytes);
  /** @param {number[]} magic */
  const startsWith = (magic) => magic.every((byte, index) => view[index] === byte);
  if (startsWith(GZIP_MAGIC)) {
    throw new Explained(new Error('it is compressed'), 'Serve it with `Content-Encoding: gzip`, or uncompressed');
  }
  if (!startsWith(MAGIC)) throw new Explained(new Error('it is not WebAssembly, but perhaps an HTML page'), ifMissing);
  return WebAssembly.compile(bytes).catch((cause) => Promise.reject(engineError(cause)));
}
