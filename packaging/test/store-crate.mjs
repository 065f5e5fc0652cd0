// Builds the application in board/ as a crate that depends on Ringlab by a git URL, and runs its one function on each store.

import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

import { target } from '../../crates/ringlab-wasm/npm/paths.mjs';
import { commitCopy } from '../../crates/ringlab-wasm/npm/test/git.mjs';
import { check } from '../../crates/ringlab-wasm/npm/test/harness.mjs';
import { temporaryFolder } from '../../crates/ringlab-wasm/npm/test/workspace.mjs';
import { User, unpackArchive } from './user.mjs';

const COMPILING_TIMEOUT_MS = 3_600_000;
const FILES = { 'board.rs': 'src/lib.rs', 'serve.rs': 'examples/serve.rs', 'simulated.rs': 'tests/simulated.rs' };
const NATIVE = '--target=cfg(not(target_family = "wasm"))';

/** @param {string} release */
export function storeCrate(release) {
  check('a crate with a git dependency runs one function on a Database, on a server and under simulate', async () => {
    const env = {
      ...process.env,
      // The other dependencies are kept for the next run.
      CARGO_TARGET_DIR: join(target, 'store-crate'),
      CARGO_INCREMENTAL: '0',
      CARGO_PROFILE_DEV_DEBUG: 'false',
      CARGO_TARGET_WASM32_UNKNOWN_UNKNOWN_RUNNER: join(target, 'tools/bin/wasm-bindgen-test-runner'),
    };
    const user = Object.assign(new User(), { env, timeoutMs: COMPILING_TIMEOUT_MS });
    await createCrate(user);

    const test = ['cargo', 'test', '--test=simulated'];
    assert.match(user.ok(test), /test result: ok\. 1 passed/);
    assert.match(user.ok([...test, '--target=wasm32-unknown-unknown']), /test result: ok\. 1 passed/);

    user.ok(['cargo', 'build', '--example=serve']);
    const operator = new User();
    unpackArchive(release, operator.folder);
    const server = await operator.start(['./ringlab', 'serve', '--listen=127.0.0.1:0']);
    for (const place of ['data', server.url]) {
      const app = await user.start([join(env.CARGO_TARGET_DIR, 'debug/examples/serve'), place]);
      const add = async (body) => (await fetch(app.url, { method: 'POST', body })).text();
      assert.deepEqual([await add('tea'), await add('jam')], ['["tea"]', '["tea","jam"]']);
      await app.stop();
    }
    assert.equal(operator.ok(['./ringlab', 'get', 'card/2', `--url=${server.url}`]), '{"title":"jam","is_done":true}');
    await server.stop();
  });
}

/** @param {User} user */
async function createCrate(user) {
  const repository = temporaryFolder();
  await commitCopy(repository);
  const git = `--git=${pathToFileURL(repository)}`;
  user.ok(['cargo', 'init', '--lib', '--name=app', '--vcs=none']);
  for (const [from, to] of Object.entries(FILES))
    cpSync(join(import.meta.dirname, 'board', from), join(user.folder, to));
  for (const dependency of [
    ['ringlab', git, '--features=serde'],
    ['serde', '--features=derive'],
    ['ringlab-db', git, NATIVE],
    ['ringlab-client', git, NATIVE, '--features=async'],
    ['axum', NATIVE],
    ['tokio', NATIVE, '--features=rt-multi-thread,macros'],
    ['ringlab-sim', git, '--dev'],
    ['wasm-bindgen-test', '--dev'],
  ]) {
    user.ok(['cargo', 'add', ...dependency]);
  }
}
