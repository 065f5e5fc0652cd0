// Unpacks the archive, and uses each thing in it.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';

import { root, testProfile } from '../../crates/ringlab-wasm/npm/paths.mjs';
import { version } from '../../crates/ringlab-wasm/npm/stage.mjs';
import { check } from '../../crates/ringlab-wasm/npm/test/harness.mjs';
import { run } from '../../crates/ringlab-wasm/npm/test/workspace.mjs';
import { brokenLinks } from '../links.mjs';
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
    const page = await fetch(`${second.url}/ui/`);
    assert.match(await page.text(), /<meta name="ringlab-live"/);
    assert.match(page.headers.get('content-security-policy'), /frame-ancestors 'none'/);
    assert.equal(await second.stop(), 0);
  });

  check('archive: the manual links only to files in the archive', () => {
    for (const file of ['CHANGELOG.md', 'docs/examples', 'docs/operations/deploying.md']) {
      assert.ok(existsSync(join(folder, file)), file);
    }
    assert.deepEqual(brokenLinks(folder), []);
  });

  check('archive: the image gets an empty data directory, and only public certificate authorities', () => {
    assert.deepEqual(readdirSync(join(folder, 'image/data')), []);
    assert.deepEqual(read('image/ca-certificates.crt').match(/-----BEGIN.*?END CERTIFICATE-----/gs), rootCertificates);
  });

  checkWith('man', 'archive: man finds the pages', async () => {
    assert.match(await run(folder, 'man', '-M', 'man', '-w', 'ringlab-serve'), /man1\/ringlab-serve\.1$/);
  });

  for (const [shell, file] of [
    ['bash', 'ringlab.bash'],
    ['fish', 'ringlab.fish'],
    ['zsh', '_ringlab'],
  ]) {
    checkWith(shell, `archive: ${shell} parses its completions`, () => {
      assert.match(read(`completions/${file}`), /dashboard/);
      return run(folder, shell, '-n', `completions/${file}`);
    });
  }

  checkWith('systemd-analyze', 'archive: systemd accepts the unit', () => {
    writeFileSync(join(folder, 'here.service'), read('ringlab.service').replace('/usr/local/bin', folder));
    // An unknown setting is only a warning.
    const { status, stderr } = spawnSync('systemd-analyze', ['verify', './here.service'], {
      cwd: folder,
      encoding: 'utf8',
    });
    assert.ok(status === 0 && !stderr.includes('here.service'), stderr);
  });

  if (testProfile) return;

  check('archive: the notices cover the command and the dashboard', () => {
    const notices = read('THIRD-PARTY-NOTICES.txt');
    for (const name of ['tokio', 'libmimalloc-sys', 'yew', 'Inter Project', 'Mozilla'])
      assert.ok(notices.includes(name), name);
  });

  check("archive: the binary and its dashboard contain none of the builder's paths", () => {
    const binary = readFileSync(join(folder, 'ringlab'), 'latin1');
    const { CARGO_HOME = join(homedir(), '.cargo'), RUSTUP_HOME = join(homedir(), '.rustup') } = process.env;
    for (const path of [root, CARGO_HOME, RUSTUP_HOME]) {
      const start = binary.indexOf(Buffer.from(join(path, '/')).toString('latin1'));
      assert.equal(start, -1, `the binary contains ${JSON.stringify(binary.slice(start, start + 150))}`);
    }
  });

  checkWith('readelf', 'archive: the binary needs no shared library', async () => {
    assert.doesNotMatch(await run(folder, 'readelf', '--program-headers', '--dynamic', 'ringlab'), /INTERP|NEEDED/);
  });
}
