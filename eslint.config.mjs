// ESLint's recommended rules, for source and tests alike.

import { readFileSync } from 'node:fs';

import js from '@eslint/js';
import { defineConfig, globalIgnores } from 'eslint/config';
import globals from 'globals';

/** @type {{ exclude: string[] }} */
const tsconfig = JSON.parse(readFileSync(new URL('tsconfig.json', import.meta.url), 'utf8'));

// Files that tsconfig.json excludes by name predate the lint, type and format checks. Do not add to that list.
export const legacyFiles = tsconfig.exclude.filter((pattern) => !pattern.includes('*'));

export default defineConfig([
  globalIgnores(['**/target', '**/dist', '**/generated', ...legacyFiles]),
  js.configs.recommended,
  { languageOptions: { globals: { ...globals.browser, ...globals.node } } },
]);
