// Follows the manual's steps for a crate that depends on Ringlab by a git URL. It tests a `Cluster` as WebAssembly,
// and a cart under faults on both targets.

import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';

import { root, target } from '../../crates/ringlab-wasm/npm/paths.mjs';
import { commitCopy } from '../../crates/ringlab-wasm/npm/test/git.mjs';
import { check } from '../../crates/ringlab-wasm/npm/test/harness.mjs';
import { temporaryFolder } from '../../crates/ringlab-wasm/npm/test/workspace.mjs';
import { User } from './user.mjs';

const COMPILING_TIMEOUT_MS = 3_600_000;
const PASSED = /test result: ok\. 1 passed/;

export function wasmCrate() {
  check(
    'docs/start/rust.md: a crate with a git dependency tests a cluster as wasm32, and a cart on both targets',
    async () => {
      const repository = temporaryFolder();
      await commitCopy(repository);
      const script = (heading) => blocks(heading, 'sh')[0].replace('/path/to/ringlab', repository);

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
      writeFileSync(join(user.folder, 'tests/cluster.rs'), blocks('Testing as WebAssembly', 'rust')[0]);
      const setup = script('Testing as WebAssembly');
      assert.match(user.ok(['sh', '-ec', setup]), PASSED);

      const [add, ...tests] = script('Testing under faults').trim().split('\n');
      const runner = /^export .*/m.exec(setup)[0];
      user.ok(['sh', '-ec', add]);
      findLostUpdate(
        user,
        tests.map((test) => `${runner}; ${test} 2>&1`),
      );
    },
  );
}

/** Runs the cart's test with each of `commands`, before and after the manual's fix. */
function findLostUpdate(user, commands) {
  const [cart, test, fix] = blocks('Testing under faults', 'rust');
  const [report] = blocks('Testing under faults', 'text');
  const shown = report.slice(0, report.indexOf('...'));
  const save = (code) => writeFileSync(join(user.folder, 'tests/cart.rs'), code + test);
  /** Gives the output of a command that must fail, without the indentation that wasm-bindgen-test adds. */
  const failure = (command) => {
    const { status, stdout } = user.run(['sh', '-c', command]);
    assert.notEqual(status, 0, stdout);
    return stdout.replace(/^ +/gm, '');
  };
  const linkIn = (output) => /^http:\S+/m.exec(output)?.[0];

  assert.equal(commands.length, 2);
  save(cart);
  const links = commands.flatMap((command) => {
    const output = failure(command);
    assert.ok(output.includes(shown), output);
    const replayed = failure(`export ${/RINGLAB_SEED=\d+/.exec(output)[0]}; ${command}`);
    assert.doesNotMatch(replayed, /To replay it/);
    return [linkIn(output), linkIn(replayed)];
  });
  assert.equal(new Set(links).size, 1, links.join('\n'));

  save(cart.slice(0, cart.indexOf('async fn')) + fix);
  for (const command of commands) assert.match(user.ok(['sh', '-c', command]), PASSED);
}

/** Gives the code blocks of one language in a section of the manual. */
function blocks(heading, language) {
  const [, rest] = readFileSync(join(root, 'docs/start/rust.md'), 'utf8').split(`## ${heading}\n`);
  const [section] = rest.split('\n## ');
  return section
    .split(`\`\`\`${language}\n`)
    .slice(1)
    .map((block) => block.split('```')[0]);
}
