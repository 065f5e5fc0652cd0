// Copies the manual into the archive or the npm package, so that none of its links is broken there.
// Usage: node manual.mjs FOLDER writes the archive's copy.

import { cpSync, existsSync, readFileSync, readdirSync, realpathSync, writeFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';
import { fileURLToPath } from 'node:url';

import { root } from '../crates/ringlab-wasm/npm/paths.mjs';

/** A link or image whose target is a file. Captures the `!` of an image, the label, the path and the fragment. */
const LINK = /(!?)\[([^[\]]*)\]\(([\w./-]+)(#[^)]*)?\)/g;

/** The manual's pages. Like every path here, they are relative to the repository. */
export const PAGES = readdirSync(join(root, 'docs'))
  .filter((name) => name.endsWith('.md'))
  .map((name) => `docs/${name}`);

/**
 * Copies files into `folder`. A link to a file that the folder lacks is replaced by its path in the repository.
 * @param {string} folder
 * @param {string} readme The page that takes the place of the repository's README.
 * @param {string[]} files The files and folders that keep their paths.
 */
export function copyManual(folder, readme, files) {
  /** @param {string} file */
  const placeOf = (file) => (file === readme ? 'README.md' : file);
  for (const file of [readme, ...files]) cpSync(join(root, file), join(folder, placeOf(file)), { recursive: true });
  for (const page of [readme, ...files].filter((file) => file.endsWith('.md'))) {
    const text = readFileSync(join(root, page), 'utf8').replace(LINK, (_, image, label, path, fragment = '') => {
      const target = posix.join(dirname(page), path);
      if (!existsSync(join(root, target)))
        throw new Error(`${page} links to ${path}, which does not exist: correct the link`);
      if (existsSync(join(folder, placeOf(target)))) {
        return `${image}[${label}](${posix.relative(dirname(placeOf(page)), placeOf(target))}${fragment})`;
      }
      return image || label.includes(target) ? label : `${label} (\`${target}\` in the repository)`;
    });
    writeFileSync(join(folder, placeOf(page)), text);
  }
}

if (process.argv[1] && realpathSync(process.argv[1]) === fileURLToPath(import.meta.url)) {
  copyManual(process.argv[2], 'README.md', ['CHANGELOG.md', 'docs', ...PAGES]);
}
