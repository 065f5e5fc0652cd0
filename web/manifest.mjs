// Writes the length and digest of each file of a built dashboard into its index.html. With them the
// page shows its progress, and recognizes a file that is damaged or from another release.
// Usage: node manifest.mjs FOLDER

import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, sep } from 'node:path';

const ELEMENT = /(<script id="manifest" type="application\/json">)\{.*?(<\/script>)/;

const folder = process.argv[2];
const names = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) =>
  /\.(js|wasm|csv)$/.test(name),
);
const entries = names.sort().map((name) => {
  const contents = readFileSync(join(folder, name));
  return [
    name.replaceAll(sep, '/'),
    { bytes: contents.length, sha256: createHash('sha256').update(contents).digest('hex') },
  ];
});

const index = join(folder, 'index.html');
const html = readFileSync(index, 'utf8');
if (!ELEMENT.test(html)) throw new Error(`${index} has no element for the manifest`);
writeFileSync(
  index,
  html.replace(ELEMENT, (_, open, close) => open + JSON.stringify(Object.fromEntries(entries)) + close),
);
