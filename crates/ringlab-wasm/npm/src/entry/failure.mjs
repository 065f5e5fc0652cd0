// Explains why an entry's WebAssembly could not be loaded, and what to do about it.
/* global ENTRY, WASM_FILE */

import { RingError } from '../errors.mjs';

/** The specifier under which the package exports this entry's module. */
export const WASM_SPECIFIER = `'ringlab${WASM_FILE.slice(1)}'`;
/** The header of a module, which is also a valid one. */
export const EMPTY_MODULE = [0, 0x61, 0x73, 0x6d, 1, 0, 0, 0];

/** An error whose remedy is known. */
export class Explained extends Error {
  /**
   * @param {unknown} cause
   * @param {string} advice
   */
  constructor(cause, advice) {
    super(advice, { cause });
  }
}

/**
 * @param {string} from Where the module was to come from.
 * @param {unknown} error
 */
export function loadError(from, error) {
  /** @type {[any, string]} */
  const [cause, advice] = error instanceof Explained ? [error.cause, error.message] : [error, ''];
  const problem = String(cause?.message ?? cause).replace(/\.?\s*$/, '');
  // No other remedy is enough while the runtime compiles nothing.
  const sentences = [`cannot load the WebAssembly module from ${from}: ${problem}`, advice, compilerAdvice()];
  return new RingError('LOAD_FAILED', sentences.filter(Boolean).join('. '), { cause });
}

/**
 * Explains an exception of compiling or instantiating a module.
 * @param {any} cause
 */
export function engineError(cause) {
  if (/out of memory/i.test(cause?.message)) {
    return new Explained(cause, 'Close other tabs, or raise the limit on virtual memory, such as `ulimit -v`');
  }
  if (cause?.name === 'CompileError') {
    const advice = `The file is incomplete or altered, or the browser is too old. Use ${WASM_SPECIFIER} unchanged, in a current browser`;
    return compilerAdvice() ? cause : new Explained(cause, advice);
  }
  if (cause?.name !== 'LinkError' && !(cause?.name === 'TypeError' && /\bimport\b/i.test(cause.message))) return cause;
  return new Explained(
    cause,
    `It belongs to another entry or release. Use ${WASM_SPECIFIER} of the same release as '${ENTRY}'`,
  );
}

/** Gives the remedy if this runtime refuses to compile any module. Its own error may not say why. */
function compilerAdvice() {
  if (typeof WebAssembly === 'undefined') {
    return 'WebAssembly is turned off here, as by Lockdown Mode or `--jitless`; turn it on';
  }
  try {
    new WebAssembly.Module(Uint8Array.from(EMPTY_MODULE));
    return '';
  } catch {
    return globalThis.location
      ? "The content security policy forbids compiling WebAssembly; add 'wasm-unsafe-eval' to its script-src"
      : `This runtime compiles no WebAssembly; bundle '${ENTRY}' with the export condition \`workerd\`, which imports the compiled module`;
  }
}
