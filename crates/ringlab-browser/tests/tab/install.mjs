// Adds the Rust page, which xtask has built, to a folder that a test serves.

import { cpSync } from 'node:fs';
import { join } from 'node:path';

import { target } from '../../../ringlab-wasm/npm/paths.mjs';

export function addRustPage(folder) {
  cpSync(join(target, 'rust-tab'), join(folder, 'rust'), { recursive: true });
  cpSync(join(import.meta.dirname, 'store.mjs'), join(folder, 'rust/store.mjs'));
  return folder;
}
