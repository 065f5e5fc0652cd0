// Finds broken links in Markdown pages.

import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';

const CODE_BLOCK = /^ *```.*?^ *```/gms;
/** The target of a Markdown link or image, or of an HTML image. */
const TARGET = /(?<=\]\()[^)\s]+|(?<=<img src=")[^"]+/g;

/**
 * Returns `PAGE: TARGET` for each relative link that leads to no file or heading inside `folder`.
 * @param {string} folder
 * @param {string[]} [files] The files to check, relative to `folder`. By default, all of them.
 */
export function brokenLinks(folder, files = readdirSync(folder, { recursive: true, encoding: 'utf8' })) {
  return files
    .filter((file) => file.endsWith('.md'))
    .flatMap((page) => {
      const targets =
        proseOf(join(folder, page))
          .replace(/`[^`]*`/g, '')
          .match(TARGET) ?? [];
      return targets
        .filter((target) => !URL.canParse(target) && !resolves(folder, page, target))
        .map((target) => `${page}: ${target}`);
    });
}

/**
 * @param {string} folder
 * @param {string} page
 * @param {string} target
 */
function resolves(folder, page, target) {
  const [path, anchor] = target.split('#');
  const file = path ? join(dirname(page), path) : page;
  if (file.startsWith('..') || !existsSync(join(folder, file))) return false;
  return !anchor || !file.endsWith('.md') || anchorsOf(join(folder, file)).includes(anchor);
}

/**
 * Returns the anchors that GitHub gives to a page's headings, without the numbered ones of repeated headings.
 * @param {string} file
 */
function anchorsOf(file) {
  return Array.from(proseOf(file).matchAll(/^#+ (.*)/gm), ([, heading]) =>
    heading
      .toLowerCase()
      .replace(/[^\p{L}\p{N} _-]/gu, '')
      .replaceAll(' ', '-'),
  );
}

/** @param {string} file */
function proseOf(file) {
  return readFileSync(file, 'utf8').replace(CODE_BLOCK, '');
}
