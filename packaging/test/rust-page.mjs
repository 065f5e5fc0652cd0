// Builds a copy of the Yew example, which depends on Ringlab by a git URL, with Trunk and without Node.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { pathToFileURL } from 'node:url';

import { root } from '../../crates/ringlab-wasm/npm/paths.mjs';
import { serve } from '../../crates/ringlab-wasm/npm/test/browser.mjs';
import { commitCopy } from '../../crates/ringlab-wasm/npm/test/git.mjs';
import { check } from '../../crates/ringlab-wasm/npm/test/harness.mjs';
import { temporaryFolder } from '../../crates/ringlab-wasm/npm/test/workspace.mjs';
import { editInTwoTabs } from './todos.mjs';
import { User } from './user.mjs';

const COMPILING_TIMEOUT_MS = 3_600_000;
/** All that is on the user's `PATH`. The C compiler links the build scripts. */
const PROGRAMS = ['cargo', 'rustc', 'trunk', 'wasm-bindgen', 'git', 'cc', 'ld'];

export function rustPage() {
  check('the Yew example, from a git URL and without Node, keeps 200 concurrent edits through a reload', async () => {
    const [repository, bin] = [temporaryFolder(), temporaryFolder()];
    await commitCopy(repository);
    for (const name of PROGRAMS)
      symlinkSync(execFileSync('sh', ['-c', `command -v ${name}`], { encoding: 'utf8' }).trim(), join(bin, name));
    const env = { ...process.env, PATH: bin, NO_COLOR: 'true', CARGO_TARGET_DIR: undefined };
    const user = Object.assign(new User(), { env, timeoutMs: COMPILING_TIMEOUT_MS });

    const filter = (path) => !['dist', 'target'].includes(basename(path));
    cpSync(join(root, 'examples/yew-app'), user.folder, { recursive: true, filter });
    const manifest = join(user.folder, 'Cargo.toml');
    const paths = readFileSync(manifest, 'utf8');
    writeFileSync(manifest, paths.replaceAll(/path = ".*?"/g, `git = "${pathToFileURL(repository)}"`));
    assert.throws(() => user.run(['node', '--version']), { code: 'ENOENT' });
    user.ok(['cargo', 'fetch']);
    user.ok(['trunk', 'build', '--offline']);

    const { address, stop } = await serve(join(user.folder, 'dist'));
    await editInTwoTabs(address, 200).finally(stop);
  });
}
