// Prettier formats the JavaScript that ESLint checks. `npm run format` applies it.

import { legacyFiles } from './eslint.config.mjs';

/** @type {import('prettier').Config} */
export default {
  printWidth: 120,
  singleQuote: true,
  // Prettier skips these files, because none of them has the `@format` pragma.
  overrides: [{ files: legacyFiles, options: { requirePragma: true } }],
};
