// Builds the packaged crates against each other, with nothing else from the repository.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { version } from '../../crates/ringlab-wasm/npm/stage.mjs';
import { check } from '../../crates/ringlab-wasm/npm/test/harness.mjs';
import { run, temporaryFolder } from '../../crates/ringlab-wasm/npm/test/workspace.mjs';
import { filesOf } from './user.mjs';

/** @param {string} release */
export function crates(release) {
  const folder = temporaryFolder();
  for (const file of filesOf(release, '.crate')) execFileSync('tar', ['-xzf', file, '-C', folder]);
  const members = readdirSync(folder);

  check('crates: each has a README and the licences, and no test vectors', () => {
    for (const member of members) {
      const read = (name) => readFileSync(join(folder, member, name), 'utf8');
      assert.match(read('README.md'), /^# ringlab/);
      assert.match(read('LICENSE-MIT'), /Permission is hereby granted/);
      assert.match(read('LICENSE-APACHE'), /Apache License/);
      assert.ok(!readdirSync(join(folder, member)).includes('vectors'), member);
    }
  });

  check('crates: they build, and their programs run', async () => {
    // The patches stand in for the registry.
    const patches = members.map((member) => `${member.replace(`-${version}`, '')} = { path = "${member}" }`);
    const workspace = ['[workspace]', 'resolver = "3"', `members = ${JSON.stringify(members)}`];
    const profile = ['[profile.dev]', 'debug = false', 'incremental = false'];
    writeFileSync(join(folder, 'Cargo.toml'), [...workspace, ...profile, '[patch.crates-io]', ...patches].join('\n'));
    await run(folder, 'cargo', 'build', '--workspace', '--quiet', '--target-dir=target');
    assert.equal(await run(folder, 'target/debug/ringlab', '--version'), `ringlab ${version}`);
    await run(folder, 'target/debug/sim', '--seeds', '0..1');
  });
}
