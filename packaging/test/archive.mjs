// Unpacks the archive, and uses each thing in it.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { testProfile } from '../../crates/ringlab-wasm/npm/paths.mjs';
import { version } from '../../crates/ringlab-wasm/npm/stage.mjs';
import { check } from '../../crates/ringlab-wasm/npm/test/harness.mjs';
import { run } from '../../crates/ringlab-wasm/npm/test/workspace.mjs';
import { checkWith } from './optional.mjs';
import { User, unpackArchive } from './user.mjs';

/** @param {string} release */
export function archive(release) {
  const user = new User();
  const { folder } = user;
  unpackArchive(release, folder);
  const read = (name) => readFileSync(join(folder, name), 'utf8');

  check('archive: the server keeps a value across a restart, and has the dashboard', async () => {
    assert.equal(user.ok(['./ringlab', '--version']), `ringlab ${version}`);
    // The host name makes the static binary use its resolver.
    const serve = () => user.start(['./ringlab', 'serve', '--listen=localhost:0']);
    const first = await serve();
    user.ok(['./ringlab', 'put', 'cart', 'tea', `--url=${first.url}`]);
    assert.equal(await first.stop(), 0);
    const second = await serve();
    assert.equal(user.ok(['./ringlab', 'get', 'cart', `--url=${second.url}`]), 'tea');
    assert.match(await (await fetch(`${second.url}/ui/`)).text(), /<meta name="ringlab-live"/);
    assert.equal(await second.stop(), 0);
  });

  checkWith('man', 'archive: man finds the pages', async () => {
    assert.match(await run(folder, 'man', '-M', 'man', '-w', 'ringlab-serve'), /man1\/ringlab-serve\.1$/);
  });

  for (const [shell, file] of [['bash', 'ringlab.bash'], ['fish', 'ringlab.fish'], ['zsh', '_ringlab']]) {
    checkWith(shell, `archive: ${shell} parses its completions`, () => {
      assert.match(read(`completions/${file}`), /dashboard/);
      return run(folder, shell, '-n', `completions/${file}`);
    });
  }

  checkWith('systemd-analyze', 'archive: systemd accepts the unit', () => {
    writeFileSync(join(folder, 'here.service'), read('ringlab.service').replace('/usr/local/bin', folder));
    // An unknown setting is only a warning.
    const { status, stderr } = spawnSync('systemd-analyze', ['verify', './here.service'], { cwd: folder, encoding: 'utf8' });
    assert.ok(status === 0 && !stderr.includes('here.service'), stderr);
  });

  if (testProfile) return;

  check('archive: the notices cover the command and the dashboard', () => {
    const notices = read('THIRD-PARTY-NOTICES.txt');
    for (const name of ['tokio', 'libmimalloc-sys', 'yew', 'Inter Project']) assert.ok(notices.includes(name), name);
  });

  checkWith('readelf', 'archive: the binary needs no shared library', async () => {
    assert.doesNotMatch(await run(folder, 'readelf', '--program-headers', '--dynamic', 'ringlab'), /INTERP|NEEDED/);
  });
}
