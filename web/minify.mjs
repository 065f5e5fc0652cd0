// Minifies the scripts of a built dashboard, and the scripts and styles inside its index.html.
// Usage: node minify.mjs FOLDER

import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { transformSync } from 'esbuild';

const STYLES = /(?<=<style[^>]*>).*?(?=<\/style>)/gs;
const SCRIPTS = /(?<=<script>)[^]*?(?=<\/script>)/g;

/**
 * Leaves the syntax as it is, because some of the scripts must run in the old browsers that they turn away.
 * @param {string} code
 */
const minifyScript = (code) => transformSync(code, { minifyWhitespace: true, minifyIdentifiers: true }).code;

/** @param {string} html */
const minifyPage = (html) =>
  html
    .replace(SCRIPTS, minifyScript)
    .replace(STYLES, (css) => transformSync(css, { loader: 'css', minifyWhitespace: true }).code);

const folder = process.argv[2];
for (const name of readdirSync(folder).filter((name) => /\.(html|js)$/.test(name))) {
  const path = join(folder, name);
  const text = readFileSync(path, 'utf8');
  writeFileSync(path, name.endsWith('.js') ? minifyScript(text) : minifyPage(text));
}
