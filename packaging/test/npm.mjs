// Installs the npm tarballs in an empty folder, and follows a JavaScript user from there.

import assert from 'node:assert/strict';
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { testProfile } from '../../crates/ringlab-wasm/npm/paths.mjs';
import { version } from '../../crates/ringlab-wasm/npm/stage.mjs';
import { atUrl, onPage } from '../../crates/ringlab-wasm/npm/test/browser.mjs';
import { check } from '../../crates/ringlab-wasm/npm/test/harness.mjs';
import { User, filesOf } from './user.mjs';

const NPX = ['npx', 'ringlab'];
const LAUNCHER = 'node_modules/.bin/ringlab';
const ANY_PORT = '--listen=127.0.0.1:0';

const FAILING_TEST = `
  import { simulate } from 'ringlab/testing';
  await simulate(async (sim) => {
    await sim.connect().put('cart', 'tea');
    throw new Error('the cart lacks milk');
  });`;

const runModule = (user, code) => user.run(['node', '--input-type=module'], code);

/** @param {string} release */
export function npm(release) {
  const user = new User();
  user.ok(['npm', 'install', '--no-audit', ...filesOf(release, '.tgz')]);
  packages(user);
  commands(user);
  staticSite(user);
  signals(user);
}

function packages(user) {
  check('npm: the packages have no install script, and cannot be published', () => {
    for (const name of ['ringlab', `@ringlab/${process.platform}-${process.arch}`]) {
      const folder = join(user.folder, 'node_modules', name);
      const manifest = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
      assert.deepEqual([manifest.version, manifest.scripts, manifest.private], [version, undefined, true]);
      assert.equal(readdirSync(folder).includes('THIRD-PARTY-NOTICES.txt'), !testProfile);
    }
  });
}

function commands(user) {
  check('npm: the dashboard opens the link of a failed test, and creates no data', async () => {
    const { stderr } = runModule(user, FAILING_TEST);
    const [, command, link] = /start the dashboard \(.*(npx .+)\) and open:\n(\S+)/.exec(stderr) ?? assert.fail(stderr);
    const { host, hash } = new URL(link);
    assert.ok(user.ok([...command.split(' '), '--help']).includes(`[default: ${host}]`));
    const before = readdirSync(user.folder);
    const dashboard = await user.start([...command.split(' '), ANY_PORT]);
    await atUrl(`${dashboard.url}/${hash}`, async (page) => {
      await page
        .getByRole('region', { name: 'Failure' })
        .getByText('the cart lacks milk')
        .waitFor({ timeout: 120_000 });
      assert.equal(await page.locator('meta[name=ringlab-live]').count(), 0);
    });
    const { headers } = await fetch(dashboard.url, { method: 'HEAD' });
    const etag = headers.get('etag');
    assert.match(headers.get('content-security-policy'), /frame-ancestors 'none'/);
    assert.equal((await fetch(dashboard.url, { headers: { 'if-none-match': etag } })).status, 304);
    assert.equal((await fetch(`${dashboard.url}/v1/keys/cart`)).status, 404);
    await dashboard.stop();
    assert.deepEqual(readdirSync(user.folder), before);
  });

  check('npm: the client and the command use a server, and exit statuses pass through', async () => {
    const server = await user.start([...NPX, 'serve', ANY_PORT]);
    const url = `--url=${server.url}`;
    user.ok([...NPX, 'put', 'cart', url], 'tea');
    const client = `import { connect } from 'ringlab/client'; console.log((await connect('${server.url}').get('cart')).text());`;
    assert.equal(runModule(user, client).stdout, 'tea\n');
    assert.equal(user.run([...NPX, 'get', 'missing', url]).status, 3);
    assert.equal(user.run([...NPX, 'no-such-command']).status, 2);
    const watcher = await user.start([LAUNCHER, 'watch', 'cart', url]);
    assert.equal(await watcher.stop('SIGTERM', watcher.pid), 'SIGTERM');
    await server.stop();
  });
}

function staticSite(user) {
  const write = (directory) => user.run([...NPX, 'dashboard', `--out=${directory}`]);

  check('npm: the written dashboard runs on a static host, under a sub-path and in an iframe', async () => {
    const { status, stderr } = write('course/week-1/ringlab');
    assert.equal(status, 0, stderr);
    const [hash] = /#\S+/.exec(runModule(user, FAILING_TEST).stderr.split('and open:')[1]);
    const course = join(user.folder, 'course');
    writeFileSync(
      join(course, 'index.html'),
      `<!doctype html><iframe src="week-1/ringlab/${hash}" width="1240" height="680"></iframe>`,
    );
    await onPage(course, (page) => {
      const failure = page.frameLocator('iframe').getByRole('region', { name: 'Failure' });
      return failure.getByText('the cart lacks milk').waitFor({ timeout: 120_000 });
    });
  });

  check('npm: writing the dashboard replaces nothing', () => {
    const file = join(user.folder, 'index.html');
    writeFileSync(file, 'mine');
    const before = readdirSync(user.folder);
    for (const [directory, message] of [
      ['.', /not empty, so nothing was written/],
      ['index.html', /cannot use index\.html/],
    ]) {
      const { status, stderr } = write(directory);
      assert.equal(status, 1, stderr);
      assert.match(stderr, message);
    }
    assert.deepEqual([readdirSync(user.folder), readFileSync(file, 'utf8')], [before, 'mine']);
  });
}

function signals(user) {
  // The delay gives a copy of the signal time to arrive.
  const serve = (command, delay = 1) => user.start([...command, 'serve', ANY_PORT, `--shutdown-delay=${delay}`]);

  check('npm: Ctrl-C counts as one signal', async () => {
    const server = await serve([LAUNCHER]);
    assert.equal(await server.stop(), 0, server.log());
  });

  check('npm: SIGHUP reaches the server, and a second SIGTERM stops it at once', async () => {
    const server = await serve([LAUNCHER], 600);
    process.kill(server.pid, 'SIGHUP');
    await server.logs('SIGHUP');
    const repeating = setInterval(() => process.kill(server.pid, 'SIGTERM'), 1_000);
    await server.logs('second signal').finally(() => clearInterval(repeating));
    assert.equal(await server.ended(), 1);
  });

  check('npm: SIGTERM to npx stops the server', async () => {
    const server = await serve(NPX);
    await server.stop('SIGTERM', server.pid);
    assert.match(server.log(), /shutting down/);
    assert.doesNotMatch(server.log(), /second signal/);
  });
}
