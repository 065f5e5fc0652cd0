// Tries the files of a release outside the checkout. `cargo xtask release` and `cargo xtask install` run this.
// Usage: node run.mjs FOLDER [archive | npm | managers | readme | container | crates | wasmCrate | rustPage | storeCrate | clone]...

import { resolve } from 'node:path';

import { testProfile } from '../../crates/ringlab-wasm/npm/paths.mjs';
import { check, report } from '../../crates/ringlab-wasm/npm/test/harness.mjs';
import { run } from '../../crates/ringlab-wasm/npm/test/workspace.mjs';
import { archive } from './archive.mjs';
import { container } from './container.mjs';
import { crates } from './crates.mjs';
import { managers } from './managers.mjs';
import { npm } from './npm.mjs';
import { clone, readme } from './readme.mjs';
import { rustPage } from './rust-page.mjs';
import { storeCrate } from './store-crate.mjs';
import { wasmCrate } from './wasm-crate.mjs';

const [folder, ...selected] = process.argv.slice(2);
const release = resolve(folder);
// A test build has no crates, and its binary is not static.
const trials = testProfile
  ? { archive, npm, managers, readme }
  : { archive, npm, managers, readme, container, crates, wasmCrate, rustPage, storeCrate, clone };

check('the checksums match', () => run(release, 'sha256sum', '--check', '--strict', 'SHA256SUMS'));
for (const [name, register] of Object.entries(trials)) {
  if (selected.length === 0 || selected.includes(name)) await register(release);
}

process.exit((await report()) ? 0 : 1);
