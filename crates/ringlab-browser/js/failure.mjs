// Describes what the client has thrown, with Rust's names in its remedy. The message may come from a JavaScript page that owns the
// store, so it cannot be worded for Rust from the start.

import { isTransient } from '../../ringlab-wasm/npm/src/client/sender.mjs';

/** @type {[RegExp, string][]} */
const REWORDINGS = [
  [/pass a function as the option `onDamage`.*?Store\.open\(\)/, 'connect with SavedOptions::on_damage'],
  [/\{ canOwn: false \}/, 'can_own(false)'],
  [/`missingOnly`/, '`missing_only`'],
  [/^contentType/, 'the content type'],
  [/upgrade the package/, 'upgrade ringlab-browser'],
  [/use new Store\(\)/, "keep them in memory with ringlab's Cluster"],
  [/With server rendering, .*/, "Elsewhere, use a ServerStore or ringlab's Cluster"],
  [/with the option `prefix`/, 'with export_prefix'],
  [/pass the option `merge`.*/, "get them with `read`, merge them, and put the result with that read's context"],
  [/\. A counter cannot work here.*such as a set/, ''],
  [
    /the WebAssembly of .* has stopped with (\d+ MiB).*(report this as a bug|Reload the page)/,
    'its engine has stopped in this page, with $1 in use; reload the page',
  ],
];

/** @param {any} thrown */
export function toFailure(thrown) {
  const { code = 'internal', mayBeStored = false, retryAfter, message = String(thrown) } = thrown ?? {};
  return {
    code: String(code),
    message: REWORDINGS.reduce((text, [old, replacement]) => text.replace(old, replacement), message),
    mayBeStored,
    retryAfter,
    isTransient: isTransient(thrown ?? undefined),
  };
}
