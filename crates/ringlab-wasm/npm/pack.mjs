// Builds the npm packages and packs them. `cargo xtask pack` and `cargo xtask release` run this.
// Usage: node pack.mjs [--destination=FOLDER] [--notices=FILE] [--archive=FOLDER] [--for-registry]
// Without a destination, the library is only staged. With the folder of an archive, its binary is packed too.

import { resolve } from 'node:path';
import { parseArgs } from 'node:util';

import { pack, stageBinary, stageLibrary } from './stage.mjs';

const {
  destination,
  notices,
  archive,
  'for-registry': forRegistry,
} = parseArgs({
  options: {
    destination: { type: 'string' },
    notices: { type: 'string' },
    archive: { type: 'string' },
    'for-registry': { type: 'boolean' },
  },
}).values;

const folders = [
  await stageLibrary({ notices, forRegistry }),
  ...(archive ? [stageBinary(archive, { forRegistry })] : []),
];
for (const folder of folders) console.log(`Wrote ${destination ? pack(folder, resolve(destination)) : folder}`);
