#!/usr/bin/env node
// Runs the native `ringlab` binary from this machine's platform package, and passes on signals and its exit status.

import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { constants } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

import { PLATFORMS } from './platforms.mjs';

/** @type {NodeJS.Signals[]} */
const FORWARDED = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT'];
const PARENT_POLL_MS = 100;
const PLATFORM = `${process.platform}-${process.arch}`;
const BUILD_IT =
  'run `cargo xtask dist` in a clone of the repository, and use the binary in the archive that it writes to target/dist/';

/**
 * @param {string} message
 * @returns {never}
 */
function fail(message) {
  console.error(`error: ${message}`);
  process.exit(1);
}

/**
 * Returns the path of a package's manifest, if it is installed. The library's tarball does not depend on the platform
 * package, so a strict package manager may show that only to the project.
 * @param {string} name
 */
function findManifest(name) {
  for (const from of [fileURLToPath(import.meta.url), 'package.json']) {
    try {
      return createRequire(resolve(from)).resolve(`${name}/package.json`);
    } catch {
      // It is not visible from there.
    }
  }
  return undefined;
}

/**
 * Says how to get the binary that belongs to this library.
 * @param {{ version?: string, optionalDependencies?: object }} library A git install has neither field.
 */
function remedy({ version, optionalDependencies }) {
  if (process.platform === 'win32') return 'The command needs Unix; run it in WSL.';
  if (!version) return `To build the command, ${BUILD_IT}.`;
  if (!PLATFORMS.includes(PLATFORM)) return `The release has no binary for ${PLATFORM}. To build one, ${BUILD_IT}.`;
  const manager = /^(yarn|pnpm|bun)\//.exec(process.env.npm_config_user_agent ?? '')?.[1];
  if (optionalDependencies) {
    return manager ? 'Install ringlab again, with its optional dependencies.' : 'Run `npm install --include=optional`.';
  }
  const tarball = `ringlab-${PLATFORM}-${version}.tgz`;
  return `Copy ${tarball} from the release into your project, and run \`${manager ? `${manager} add` : 'npm install'} ./${tarball}\`.\nWithout a release, ${BUILD_IT}.`;
}

/** Returns the path of the binary, or exits with advice on how to get one. */
function findBinary() {
  const name = `@ringlab/${PLATFORM}`;
  const library = JSON.parse(readFileSync(new URL('../package.json', import.meta.url), 'utf8'));
  const manifest = findManifest(name);
  if (!manifest)
    fail(
      `the ringlab command needs the package ${name}, which is not installed. The library works without it.\n${remedy(library)}` +
        (process.argv[2] === 'dashboard' ? '\nFor the dashboard alone, run `cargo xtask serve` in a clone.' : ''),
    );
  const { version } = JSON.parse(readFileSync(manifest, 'utf8'));
  if (library.version && version !== library.version) {
    fail(
      `ringlab is version ${library.version}, but ${name} in ${dirname(manifest)} is ${version}.\n${remedy(library)}`,
    );
  }
  return join(dirname(manifest), 'bin/ringlab');
}

const binary = findBinary();
// The variable tells a server that one Ctrl-C may reach it twice: from the terminal and from here.
const child = spawn(binary, process.argv.slice(2), {
  stdio: 'inherit',
  env: { ...process.env, RINGLAB_SIGNALS_FORWARDED: '1' },
});
let isStopping = false;

for (const signal of FORWARDED) {
  process.on(signal, () => {
    // SIGHUP only makes a server reload its certificate.
    isStopping ||= signal !== 'SIGHUP';
    child.kill(signal);
  });
}

// npx starts this script through `sh -c`, and passes SIGTERM to that shell. Debian's shell exits without
// passing it on, which would leave the server running.
if (process.env.npm_lifecycle_event === 'npx' && /^\W?ringlab\W?$/.test(process.env.npm_lifecycle_script ?? '')) {
  const shell = process.ppid;
  setInterval(() => {
    if (process.ppid !== shell && !isStopping) process.kill(process.pid, 'SIGTERM');
  }, PARENT_POLL_MS).unref();
}

child.on('error', (error) => fail(`cannot run ${binary}: ${error.message}. Reinstall the package that contains it.`));
child.on('exit', (status, signal) => {
  if (!signal) process.exit(status);
  // End by the same signal. If Node ignores it, exit with the status that a shell would report.
  process.removeAllListeners(signal);
  process.exitCode = 128 + constants.signals[signal];
  process.kill(process.pid, signal);
});
