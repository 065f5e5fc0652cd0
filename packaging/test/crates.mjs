// Builds the packaged crates against each other, with nothing else from the repository.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { version } from '../../crates/ringlab-wasm/npm/stage.mjs';
import { check } from '../../crates/ringlab-wasm/npm/test/harness.mjs';
import { run, temporaryFolder } from '../../crates/ringlab-wasm/npm/test/workspace.mjs';
import { filesOf } from './user.mjs';

const DATABASE_PROGRAM = `
#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let db = ringlab_db::Database::open("data").await?;
    println!("{}", db.increment("runs", 1).await?);
    db.close().await;
    if let Err(error) = ringlab_db::Database::connect("redis://127.0.0.1:1").await {
        println!("{error}");
    }
    Ok(())
}`;
/** The most crates that a program with a `Database` may have to compile. */
const DATABASE_CRATES_MAX = 65;

/** @param {string} release */
export function crates(release) {
  const folder = temporaryFolder();
  for (const file of filesOf(release, '.crate')) execFileSync('tar', ['-xzf', file, '-C', folder]);
  const members = readdirSync(folder);
  // The patches stand in for the registry.
  const patches = members.map((name) => `${name.replace(`-${version}`, '')} = { path = "${join(folder, name)}" }`);
  const settings = ['[profile.dev]', 'debug = false', 'incremental = false', '[patch.crates-io]', ...patches];

  check('crates: each has a README and the licences, and no test vectors', () => {
    for (const member of members) {
      const read = (name) => readFileSync(join(folder, member, name), 'utf8');
      assert.match(read('README.md'), /^# ringlab/);
      assert.match(read('LICENSE-MIT'), /Permission is hereby granted/);
      assert.match(read('LICENSE-APACHE'), /Apache License/);
      assert.ok(!readdirSync(join(folder, member)).includes('vectors'), member);
    }
  });

  check('crates: they build, and the command runs', async () => {
    const workspace = ['[workspace]', 'resolver = "3"', `members = ${JSON.stringify(members)}`];
    writeFileSync(join(folder, 'Cargo.toml'), [...workspace, ...settings].join('\n'));
    await run(folder, 'cargo', 'build', '--workspace', '--quiet', '--target-dir=target');
    assert.equal(await run(folder, 'target/debug/ringlab', '--version'), `ringlab ${version}`);
  });

  check('crates: a program with a Database builds few crates, and keeps its keys', async () => {
    const program = temporaryFolder();
    const manifest = [
      '[package]',
      'name = "program"',
      'edition = "2024"',
      '[dependencies]',
      `ringlab-db = "${version}"`,
      'tokio = { version = "1", features = ["macros", "rt"] }',
    ];
    writeFileSync(join(program, 'Cargo.toml'), [...manifest, ...settings].join('\n'));
    mkdirSync(join(program, 'src'));
    writeFileSync(join(program, 'src/main.rs'), DATABASE_PROGRAM);
    const tree = await run(program, 'cargo', 'tree', '--quiet', '--prefix=none', '--no-dedupe');
    assert.ok(new Set(tree.split('\n').slice(1)).size <= DATABASE_CRATES_MAX, tree);
    for (const count of [1, 2]) {
      const output = await run(program, 'cargo', 'run', '--quiet', `--target-dir=${join(folder, 'target')}`);
      assert.match(output, new RegExp(`^${count}\\n.*--features valkey`));
    }
  });
}
