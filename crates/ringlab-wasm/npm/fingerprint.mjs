// Identifies the inputs of the wasm modules by content. Cargo goes by paths and timestamps, so it
// would compile again in every clone that npm makes, and it knows nothing of wasm-opt.

import { createHash } from 'node:crypto';
import { readFileSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';

const INPUTS = [
  '.cargo',
  'Cargo.lock',
  'Cargo.toml',
  'package.json',
  'rust-toolchain.toml',
  'crates/ringlab-sim/data',
  'crates/ringlab-wasm/npm/build.mjs',
  ...[
    'ringlab-core',
    'ringlab-keyfile',
    'ringlab-plan',
    'ringlab-sim',
    'ringlab-store-bindings',
    'ringlab-wasm',
  ].flatMap((name) => [`crates/${name}/Cargo.toml`, `crates/${name}/src`]),
];

/** @param {string} root The repository. */
export function fingerprint(root) {
  const hash = createHash('sha256').update(process.env.RUSTFLAGS ?? '');
  /** @param {string} name */
  const add = (name) => {
    const path = join(root, name);
    if (statSync(path).isDirectory()) {
      for (const child of readdirSync(path).sort()) add(`${name}/${child}`);
    } else if (!name.endsWith('.md')) {
      hash.update(`\0${name}\0`).update(readFileSync(path));
    }
  };
  INPUTS.forEach(add);
  return hash.digest('hex');
}
