// Unpacks the copy of a module that `dist/embedded/` holds, deflated and in base64.
/* global ENTRY */

import { inflateSync } from 'fflate';

/** @param {string} key The name under which the embedded script has stored the text. */
export function embeddedBytes(key) {
  /** @type {string | undefined} */
  const text = /** @type {any} */ (globalThis)[Symbol.for(key)];
  if (text === undefined) {
    throw new Error(
      `'${ENTRY}' needs its script in dist/embedded/; configure the bundler to keep that import for its side effects`,
    );
  }
  // Node's own code is ten times as fast. It is reached without an import, for which a bundler would add a polyfill.
  const zlib = globalThis.process?.getBuiltinModule?.('node:zlib');
  if (zlib && globalThis.Buffer) return zlib.inflateRawSync(globalThis.Buffer.from(text, 'base64'));
  const binary = atob(text);
  const bytes = new Uint8Array(binary.length);
  for (let index = 0; index < bytes.length; index += 1) bytes[index] = binary.charCodeAt(index);
  return inflateSync(bytes);
}
