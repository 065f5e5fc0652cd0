// Runs each code block of the README. The release's files stand in for the commands that would build them again.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';

import { root, testProfile } from '../../crates/ringlab-wasm/npm/paths.mjs';
import { check } from '../../crates/ringlab-wasm/npm/test/harness.mjs';
import { temporaryFolder } from '../../crates/ringlab-wasm/npm/test/workspace.mjs';
import { untried } from './optional.mjs';
import { User, filesOf, unpackArchive } from './user.mjs';

/** A fenced block with its language, or an indented block of shell commands. */
const BLOCK = /^```(\w*)\n([^]*?)^```|(?<=\n\n)((?: {4}.*\n)+)/gm;
const DASHBOARD = { url: new URL('http://127.0.0.1:8080/'), content: /\.wasm/ };
/** The commands that run until they are stopped, and a page that each must serve. */
const SERVERS = new Map([
  ['ringlab serve', { url: new URL('http://127.0.0.1:3000/v1/admin/status'), content: /"nodes"/ }],
  ['npx ringlab serve', { ...DASHBOARD, url: new URL('http://127.0.0.1:3000/ui/') }],
  ['npx ringlab dashboard', DASHBOARD],
  ['cargo xtask serve', DASHBOARD],
  ['trunk serve', DASHBOARD],
]);
/** The commands whose results `userWithBuilds` provides, and those that CI runs for every change. */
const LEFT_OUT = [
  'cargo xtask pack --dev',
  'cargo install --locked --path crates/ringlab-cli',
  'cargo xtask bindings',
  'cargo xtask test',
];
/** The README quotes this program, which the step `yew-example` builds and uses. */
const YEW_EXAMPLE = readFileSync(join(root, 'examples/yew-app/src/main.rs'), 'utf8');
const COMPILING_TIMEOUT_MS = 3_600_000;

/** Returns the sections of a page that have code. Each line of a shell block is a step, and so is each other block. */
function sectionsOf(page) {
  return readFileSync(join(root, page), 'utf8')
    .split(/^(?=## )/m)
    .map((text) => {
      const steps = [...text.matchAll(BLOCK)].flatMap(([, language = 'sh', fenced, indented]) => {
        const code = fenced ?? indented;
        return language === 'sh'
          ? code
              .trim()
              .split('\n')
              .map((line) => ({ language, code: line.trim().replace(/\s+#.*/, '') }))
              .filter(({ code }) => !LEFT_OUT.includes(code))
          : [{ language, code }].filter(() => !YEW_EXAMPLE.includes(code));
      });
      const runs = (start) => steps.some(({ code }) => code.startsWith(start));
      return {
        name: `${page}: ${/^#+ (.*)/.exec(text)[1]}`,
        steps,
        needsRust: runs('cargo ') || runs('trunk '),
        needsClone: runs('cargo xtask ') || runs('trunk '),
      };
    })
    .filter(({ steps }) => steps.length > 0);
}

/** Registers the sections that need no clone. The npm package's tests run the rest of its own README. */
export async function readme(release) {
  const pages = testProfile ? [] : ['crates/ringlab-wasm/npm/README.md', 'docs/reference/javascript.md'];
  const install = pages.map((page) => sectionsOf(page)[0]);
  for (const section of [...sectionsOf('README.md'), ...install]) {
    if (!section.needsRust) await checkSection(section, () => userWithBuilds(release, section));
    else if (!section.needsClone && !testProfile) await checkSection(section, rustProject);
  }
}

/** Registers the sections that run in a clone. They use this checkout, where most of their work is already compiled. */
export async function clone() {
  for (const section of sectionsOf('README.md').filter(({ needsClone }) => needsClone)) {
    await checkSection(section, cloneUser);
  }
}

async function checkSection(section, createUser) {
  for (const { port } of section.steps.map(({ code }) => SERVERS.get(code)?.url).filter(Boolean)) {
    if (!(await isFree(port))) return untried(section.name, `stop the program on port ${port}`);
  }
  check(section.name, () => follow(section, createUser()));
}

async function isFree(port) {
  const server = createServer().listen(port, '127.0.0.1');
  return once(server, 'listening').then(
    () => once(server.close(), 'close').then(() => true),
    () => false,
  );
}

/** Returns a user without Rust who has the npm tarballs, the `ringlab` command and the manual's example files. */
function userWithBuilds(release, { steps }) {
  const user = new User();
  const tarballs = user.download(filesOf(release, '.tgz'));
  mkdirSync(join(user.folder, 'path/to/ringlab/target'), { recursive: true });
  symlinkSync(release, join(user.folder, 'path/to/ringlab/target/npm'));
  if (steps.some(({ code }) => code.startsWith('ringlab '))) {
    const archive = temporaryFolder();
    unpackArchive(release, archive);
    user.env.PATH += `:${archive}`;
    symlinkSync(join(archive, 'docs'), join(user.folder, 'docs'));
  }
  if (steps[0].code.startsWith('npx ')) user.ok(['npm', 'install', ...tarballs]);
  // Later sections rely on the library that an earlier one has installed.
  if (steps.some(({ language }) => language === 'js') && !steps.some(({ code }) => code.startsWith('npm install'))) {
    user.ok(['npm', 'install', tarballs.find((file) => /ringlab-\d/.test(file))]);
  }
  return user;
}

function cloneUser() {
  // Trunk must not overwrite the release build in dist/, and it rejects NO_COLOR=1.
  const env = { ...process.env, TRUNK_BUILD_DIST: join(root, 'target/serve'), NO_COLOR: undefined };
  return Object.assign(rustUser(), { folder: root, env });
}

function rustUser() {
  return Object.assign(new User(), { env: process.env, timeoutMs: COMPILING_TIMEOUT_MS });
}

function rustProject() {
  const user = rustUser();
  user.ok(['cargo', 'init', '--name=app', '--vcs=none']);
  mkdirSync(join(user.folder, 'path/to'), { recursive: true });
  symlinkSync(root, join(user.folder, 'path/to/ringlab'));
  return user;
}

/** Takes the steps of a section. A server runs until the next shell command needs its terminal. */
async function follow({ steps }, user) {
  let server;
  const stopServer = () => server?.isRunning() && server.stop();
  try {
    for (const { language, code } of steps) {
      if (language === 'js') {
        runJavaScript(user, code);
      } else if (language === 'rust') {
        writeFileSync(join(user.folder, 'src/main.rs'), code);
        assert.notEqual(user.ok(['cargo', 'run', '--quiet']), '');
      } else {
        assert.equal(language, 'sh', 'this trial cannot run a block in that language');
        await stopServer();
        const page = SERVERS.get(code);
        if (page) {
          assert.ok(await isFree(page.url.port), `another program has taken port ${page.url.port}: stop it`);
          server = await user.start(['sh', '-c', code]);
          await pageAppears(server, page, user.timeoutMs);
        } else {
          user.ok(['sh', '-c', code]);
        }
      }
    }
  } finally {
    await stopServer();
  }
}

function runJavaScript(user, code) {
  writeFileSync(join(user.folder, 'example.mjs'), code);
  const output = user.ok(['node', 'example.mjs']);
  assert.notEqual(output, '');
  // A comment after `console.log` gives its output.
  const expected = Array.from(code.matchAll(/console\.log\(.*\); +\/\/ (.*)$/gm), ([, line]) => line);
  if (expected.length > 0) assert.deepEqual(output.split('\n'), expected);
}

/** Waits for a page, which the server may have to build first. */
async function pageAppears(server, { url, content }, timeoutMs) {
  const deadline = Date.now() + timeoutMs;
  for (;;) {
    const page = await fetch(url).then(
      (response) => response.text(),
      () => undefined,
    );
    if (page !== undefined) return assert.match(page, content, server.log());
    assert.ok(server.isRunning() && Date.now() < deadline, `nothing answers at ${url}\n${server.log()}`);
    await setTimeout(200);
  }
}
