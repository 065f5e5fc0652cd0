// Follows the manual's steps for a crate that depends on Ringlab by a git URL, and tests a `Cluster` as WebAssembly.

import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';

import { root, target } from '../../crates/ringlab-wasm/npm/paths.mjs';
import { commitCopy } from '../../crates/ringlab-wasm/npm/test/git.mjs';
import { check } from '../../crates/ringlab-wasm/npm/test/harness.mjs';
import { temporaryFolder } from '../../crates/ringlab-wasm/npm/test/workspace.mjs';
import { User } from './user.mjs';

const SECTION = '## Testing as WebAssembly';
const COMPILING_TIMEOUT_MS = 3_600_000;

export function wasmCrate() {
  check('docs/rust.md: a crate with a git dependency passes under wasm-bindgen-test', async () => {
    const [, section] = readFileSync(join(root, 'docs/rust.md'), 'utf8').split(SECTION);
    const block = (language) => section.split(`\`\`\`${language}\n`)[1].split('```')[0];
    const repository = temporaryFolder();
    await commitCopy(repository);

    // The test runner is kept for the next run, and needs no optimization.
    const tools = join(target, 'tools/trial');
    const env = {
      ...process.env,
      CARGO_INSTALL_ROOT: tools,
      CARGO_PROFILE_RELEASE_OPT_LEVEL: '0',
      PATH: [join(tools, 'bin'), process.env.PATH].join(delimiter),
    };
    const user = Object.assign(new User(), { env, timeoutMs: COMPILING_TIMEOUT_MS });
    user.ok(['cargo', 'init', '--lib', '--name=app', '--vcs=none']);
    mkdirSync(join(user.folder, 'tests'));
    writeFileSync(join(user.folder, 'tests/cluster.rs'), block('rust'));
    const output = user.ok(['sh', '-ec', block('sh').replace('/path/to/ringlab', repository)]);
    assert.match(output, /test result: ok\. 1 passed/);
  });
}
