// What a first visit loads: the size of the built page, packed as a host sends it.
// Usage: node sizes.mjs FOLDER.

import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { brotliCompressSync, constants } from 'node:zlib';

const folder = process.argv[2];
const pack = (bytes) =>
  brotliCompressSync(bytes, { params: { [constants.BROTLI_PARAM_QUALITY]: 11 } }).length;
const files = readdirSync(folder, { recursive: true })
  .filter((name) => !name.endsWith('.br') && statSync(join(folder, name)).isFile())
  .sort()
  .map((name) => ({ name, bytes: readFileSync(join(folder, name)) }))
  .map(({ name, bytes }) => ({ name, raw: bytes.length, packed: pack(bytes) }));
const wasm = files
  .filter(({ name }) => name.endsWith('.wasm'))
  .reduce((sum, { packed }) => sum + packed, 0);

for (const { name, raw, packed } of files) {
  console.log(`${String(raw).padStart(9)} bytes, ${String(packed).padStart(7)} as brotli  ${name}`);
}
console.log(`all wasm as brotli: ${wasm} bytes`);
if (wasm === 0) process.exit(1);
