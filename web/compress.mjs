// Writes NAME.br beside each compressible file of a built dashboard. Brotli's best quality takes
// seconds per file, which is too slow for a server to do on request.
// Usage: node compress.mjs FOLDER QUALITY, where QUALITY is from 0 to 11.

import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { brotliCompress, constants } from 'node:zlib';

const [folder, quality] = process.argv.slice(2);
const common = {
  [constants.BROTLI_PARAM_QUALITY]: Number(quality),
  [constants.BROTLI_PARAM_LGWIN]: constants.BROTLI_MAX_WINDOW_BITS,
  // Slightly smaller than the default for the WebAssembly modules.
  [constants.BROTLI_PARAM_LGBLOCK]: constants.BROTLI_MIN_INPUT_BLOCK_BITS,
};
// The font mode suits binary data, and saves WebAssembly about a thousandth.
const binary = { ...common, [constants.BROTLI_PARAM_MODE]: constants.BROTLI_MODE_FONT };

const names = (await readdir(folder, { recursive: true })).filter((name) => /\.(html|js|wasm|csv)$/.test(name));
await Promise.all(
  names.map(async (name) => {
    const path = join(folder, name);
    const params = name.endsWith('.wasm') ? binary : common;
    await writeFile(`${path}.br`, await promisify(brotliCompress)(await readFile(path), { params }));
  }),
);
