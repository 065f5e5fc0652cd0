// Assembles the dashboard's test build from compiled modules, by the `data-trunk` links of index.html.
// This spares `cargo xtask test` the minutes that installing Trunk takes. `cargo xtask trunk` checks that
// both give the same files.
// Usage, in the repository's root: node web/assemble.mjs MODULES FOLDER

import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';

const [modules, folder] = process.argv.slice(2);

/**
 * Generates the bindings of a Rust binary. Returns the script that starts it, unless it is a worker.
 * @param {Record<string, string>} link
 */
function bind({ 'data-bin': name, 'data-type': type }) {
  const options = ['--target=web', '--no-typescript', `--out-dir=${folder}`, `--out-name=${name}`];
  execFileSync('wasm-bindgen', [...options, join(modules, `${name}.wasm`)], { stdio: 'inherit' });
  return type === 'worker' ? '' : `<script>ringlabLoader.start('${name}.js', '${name}_bg.wasm');</script>`;
}

/**
 * Writes the files of a link, and returns the HTML that replaces it.
 * @param {string} element
 */
function expand(element) {
  const link = Object.fromEntries(
    Array.from(element.matchAll(/([\w-]+)="([^"]*)"/g), ([, name, value]) => [name, value]),
  );
  switch (link.rel) {
    case 'inline': {
      const tag = link.href.endsWith('.css') ? 'style' : 'script';
      return `<${tag}>${readFileSync(link.href, 'utf8')}</${tag}>`;
    }
    case 'copy-file':
    case 'copy-dir':
      cpSync(link.href, join(folder, link['data-target-path'] ?? '', basename(link.href)), { recursive: true });
      return '';
    case 'rust':
      return bind(link);
    default:
      throw new Error(`index.html has a link with rel="${link.rel}": add that case to web/assemble.mjs`);
  }
}

rmSync(folder, { recursive: true, force: true });
mkdirSync(folder, { recursive: true });
writeFileSync(
  join(folder, 'index.html'),
  readFileSync('index.html', 'utf8').replace(/<link data-trunk [^>]*>/g, expand),
);
