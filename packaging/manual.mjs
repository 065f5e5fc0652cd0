// Copies the manual into the archive or the npm package, and adjusts its links to where the files are there.
// Usage: node manual.mjs FOLDER writes the archive's copy.

import { cpSync, readFileSync, readdirSync, realpathSync, writeFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { fileURLToPath } from 'node:url';

import { root } from '../crates/ringlab-wasm/npm/paths.mjs';

/** @typedef {Map<string, string>} Layout Maps a file's path in the repository to its path in a package. */

const NPM = 'crates/ringlab-wasm/npm';
/** The row of the README's index that links to pages which are not shipped. */
const CONTRIBUTOR_ROW = /^\| Contributors \|.*\n/m;
/** A link into a crate's source, which is not shipped either. */
const SOURCE_LINK = /\[([^\]]+)\]\((?:\.\.\/)*crates\/[\w-]+\/src\/[^)]+\)/g;
/** What running an example leaves in its folder. */
const GENERATED = ['node_modules', 'dist', 'build', 'package-lock.json', 'ringlab-data'];
/** The path in a relative link, without its fragment. */
const LINK_PATH = /(?<=\]\()[\w./-]+(?=[#)])/g;

/**
 * Copies the archive's manual into `folder`.
 * @param {string} folder
 */
export function copyArchiveManual(folder) {
  copy(folder, sharedLayout().set('README.md', 'README.md').set(`${NPM}/README.md`, 'docs/npm.md'));
}

/**
 * Copies the npm package's manual into `folder`. The package's own README takes the place of the repository's.
 * @param {string} folder
 */
export function copyNpmManual(folder) {
  const layout = sharedLayout().set(`${NPM}/README.md`, 'README.md');
  // Only the repository's README shows these pictures.
  for (const picture of ['docs/join.gif', 'docs/todos.png']) layout.delete(picture);
  copy(folder, layout);
}

/** @returns {Layout} */
function sharedLayout() {
  const docs = filesIn('docs');
  const example = ['Cargo.toml', 'index.html', 'src/main.rs', 'src/style.css', 'src/todos.rs'].map(
    (file) => `examples/yew-app/${file}`,
  );
  const layout = new Map(['CHANGELOG.md', ...docs, ...example].map((file) => [file, file]));
  for (const file of filesIn(`${NPM}/examples`)) layout.set(file, posix.relative(NPM, file));
  return layout.set('crates/ringlab/README.md', 'docs/crate.md');
}

/**
 * @param {string} folder
 * @returns {string[]}
 */
function filesIn(folder) {
  return readdirSync(join(root, folder), { withFileTypes: true })
    .filter(({ name }) => !GENERATED.includes(name) && !name.startsWith('.'))
    .flatMap((entry) => (entry.isDirectory() ? filesIn(`${folder}/${entry.name}`) : `${folder}/${entry.name}`));
}

/**
 * @param {string} folder
 * @param {Layout} layout
 */
function copy(folder, layout) {
  for (const [source, destination] of layout) {
    const file = join(folder, destination);
    cpSync(join(root, source), file);
    if (!source.endsWith('.md')) continue;
    /** @param {string} path */
    const relink = (path) => {
      // A crate's licence files are links to those at the root.
      const target = path.startsWith('LICENSE-') ? path : posix.join(posix.dirname(source), path);
      return posix.relative(posix.dirname(destination), layout.get(target) ?? target);
    };
    const text = readFileSync(file, 'utf8').replace(CONTRIBUTOR_ROW, '').replace(SOURCE_LINK, '$1');
    writeFileSync(file, text.replace(LINK_PATH, relink));
  }
}

if (process.argv[1] && realpathSync(process.argv[1]) === fileURLToPath(import.meta.url)) {
  copyArchiveManual(process.argv[2]);
}
