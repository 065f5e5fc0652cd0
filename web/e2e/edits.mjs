// Edits a copy of the checkout under `trunk serve`, and checks that each kind of edit reaches an open page.
// `cargo xtask edits` runs this. It prints the time from saving each edit until Trunk reloads the page.

/* global ringlabLoader */
import { expect, chromium } from '@playwright/test';
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';

import { root } from '../../crates/ringlab-wasm/npm/paths.mjs';
import { check, report } from '../../crates/ringlab-wasm/npm/test/harness.mjs';
import { temporaryFolder } from '../../crates/ringlab-wasm/npm/test/workspace.mjs';
import { runLink } from './support/run-link.mjs';

const BUILD_MS_MAX = 15 * 60_000;
const BUILDS = ['target/wasm-dev', 'target/wasm32-unknown-unknown/wasm-dev'];
const CORE = 'crates/ringlab-core/src/ring/spec.rs';
const VIEW = 'web/src/views/cluster/ring/controls.rs';

/** Copies the sources and the dashboard's build. The files keep their times, so Cargo compiles nothing again. */
function copyCheckout() {
  const copy = temporaryFolder();
  const list = ['ls-files', '-z', '--cached', '--others', '--exclude-standard'];
  const sources = execFileSync('git', list, { cwd: root, encoding: 'utf8' }).split('\0');
  const paths = [...sources, ...BUILDS].filter((path) => path && existsSync(join(root, path)));
  const script = 'tar -c --format=posix --null -T - | tar -x -C "$0"';
  execFileSync('sh', ['-c', script, copy], { cwd: root, input: paths.join('\0') });
  return copy;
}

async function freePort() {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address();
  await once(server.close(), 'close');
  return port;
}

const copy = copyCheckout();
const address = `http://127.0.0.1:${await freePort()}/`;
const trunk = spawn('trunk', ['serve', '--offline', '--port', new URL(address).port], {
  cwd: copy,
  // Trunk rejects NO_COLOR=1.
  env: { ...process.env, NO_COLOR: undefined, CARGO_TARGET_DIR: undefined },
});
process.prependListener('exit', () => trunk.kill('SIGKILL'));
let log = '';
for (const stream of [trunk.stdout, trunk.stderr]) stream.on('data', (chunk) => (log += chunk));

/** Waits until Trunk's log since the last edit matches `pattern`. */
async function logs(pattern) {
  await expect.poll(() => trunk.exitCode !== null || pattern.test(log), { timeout: BUILD_MS_MAX }).toBe(true);
  assert.match(log, pattern);
}

await logs(/server listening/);
const browser = await chromium.launch({ executablePath: process.env.CHROME });
const page = await browser.newPage();
const isLive = () => page.locator('#starting').waitFor({ state: 'detached', timeout: BUILD_MS_MAX });
// Without a GPU, a running page would take much of a core from the build.
await page.goto(address + runLink({ view: 'cluster?simple', nodes: 4, keys: 'words', paused: true }));
await isLive();

function edit(path, before, after) {
  const text = readFileSync(join(copy, path), 'utf8');
  assert.ok(text.includes(before), `${path} no longer has ${before}; give this test another place to edit`);
  log = '';
  writeFileSync(join(copy, path), text.replace(before, after));
}

/** Makes an edit, and waits until Trunk has reloaded the page and the page has started. */
async function editAndReload(path, before, after) {
  const reload = page.waitForRequest(address, { timeout: BUILD_MS_MAX });
  const load = page.waitForEvent('load', { timeout: BUILD_MS_MAX });
  edit(path, before, after);
  const saved = performance.now();
  await reload;
  console.log(`${path}: reloaded after ${((performance.now() - saved) / 1000).toFixed(1)} s`);
  await load;
  await isLive();
}

/** Returns the hash of a file, as the page would download it. */
const digestOf = (name) =>
  page.evaluate(async (name) => {
    const bytes = await (await ringlabLoader.download(name)).arrayBuffer();
    return new Uint8Array(await crypto.subtle.digest('SHA-256', bytes)).join();
  }, name);
const contains = (name, text) =>
  page.evaluate(
    async ([name, text]) => (await (await ringlabLoader.download(name)).text()).includes(text),
    [name, text],
  );
const workers = async () => [await digestOf('worker_bg.wasm'), await digestOf('planner_bg.wasm')];
const button = (name) => page.getByRole('button', { name, exact: true });

check('edits: a style', async () => {
  await editAndReload('web/styles/base.css', 'body {', 'body { --edited: yes;');
  await expect(page.locator('body')).toHaveCSS('--edited', 'yes');
});

check('edits: a script of the loader', async () => {
  await editAndReload('web/loader/worker_loader.js', 'self.onmessage', '// Edited.\nself.onmessage');
  assert.ok(await contains('worker_loader.js', '// Edited.'));
});

// The compiler's incremental caches hold the checkout's path, so this edit is slow: it fills them again for the copy.
check('edits: a first line of the core', async () => {
  await editAndReload(CORE, '"a node needs a name"', '"a node needs a first edit"');
  assert.ok(await contains('worker_bg.wasm', 'a node needs a first edit'));
});

check('edits: a sentence of the workers', async () => {
  await editAndReload('web/workers/src/worker/link.rs', 'or has been changed"', 'or has been edited"');
  assert.ok(await contains('worker_bg.wasm', 'is incomplete or has been edited'));
});

check('edits: a sentence in a component, which leaves the workers as they are', async () => {
  const before = await workers();
  await editAndReload(VIEW, '{ "Add node" }', '{ "Add one node" }');
  await expect(button('Add one node')).toBeVisible();
  assert.deepEqual(await workers(), before);
});

check('edits: new code in a component, after an edit that does not compile', async () => {
  const before = await workers();
  edit(VIEW, '{ "Add one node" }', '{ missing }');
  await logs(/cannot find value `missing`[^]*error from/);
  const words = 'std::collections::BTreeSet::from(["Add", "nodes"]).into_iter().collect::<Vec<_>>().join(" ")';
  await editAndReload(VIEW, '{ missing }', `<b onblur={|_| ()}>{ ${words} }</b>`);
  await expect(button('Add nodes')).toBeVisible();
  assert.deepEqual(await workers(), before);
});

check('edits: a line of the core', async () => {
  await editAndReload(CORE, '"a node needs a first edit"', '"a node needs an edit"');
  assert.ok(await contains('worker_bg.wasm', 'a node needs an edit'));
});

check("edits: Trunk watches every crate of the dashboard's", () => {
  const tree = ['tree', '--package=ringlab-web', '--edges=normal', '--prefix=none', '--offline'];
  const crates = execFileSync('cargo', tree, { cwd: copy, encoding: 'utf8' }).match(/crates\/ringlab-\w+/g);
  const watched = JSON.parse(/^watch = (.*)/m.exec(readFileSync(join(copy, 'Trunk.toml'), 'utf8'))[1]);
  assert.deepEqual(
    crates.filter((folder) => !watched.includes(folder)),
    [],
  );
});

const passed = await report();
if (!passed) console.log(log);
await browser.close();
process.exit(passed ? 0 : 1);
