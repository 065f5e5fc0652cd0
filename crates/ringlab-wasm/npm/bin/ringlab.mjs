#!/usr/bin/env node
// Runs the native `ringlab` binary from this machine's platform package, and passes on signals and its exit status.

import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { constants } from 'node:os';

/** @type {NodeJS.Signals[]} */
const FORWARDED = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT'];
const PARENT_POLL_MS = 100;
const BUILD_IT = 'run `cargo xtask dist` in a clone of the repository, and use the binary in the archive that it writes to target/dist/';

const require = createRequire(import.meta.url);

/**
 * @param {string} message
 * @returns {never}
 */
function fail(message) {
  console.error(`error: ${message}`);
  process.exit(1);
}

/** Returns the path of the binary, or exits with advice on how to get one. */
function findBinary() {
  const platform = `${process.platform}-${process.arch}`;
  const name = `@ringlab/${platform}`;
  // A package that was installed from a git URL has neither field.
  const { version, optionalDependencies } = JSON.parse(readFileSync(new URL('../package.json', import.meta.url), 'utf8'));
  const tarball = `ringlab-${platform}-${version ?? 'VERSION'}.tgz`;
  let installed;
  try {
    installed = require(`${name}/package.json`);
  } catch {
    const remedy = process.platform === 'win32' ? 'The command needs Unix; run it in WSL.'
      : optionalDependencies?.[name] ? `Run \`npm install path/to/${tarball}\` with the tarball from the release. `
        + 'If ringlab came from a registry, run `npm install --include=optional`.'
        : `To build the command, ${BUILD_IT}.`;
    fail(`the ringlab command needs the package ${name}, which is not installed. The library works without it.\n${remedy}`);
  }
  if (version && installed.version !== version) {
    fail(`ringlab is version ${version}, but ${name} is ${installed.version}. Run \`npm install path/to/${tarball}\`.`);
  }
  return require.resolve(`${name}/bin/ringlab`);
}

const binary = findBinary();
// The variable tells a server that one Ctrl-C may reach it twice: from the terminal and from here.
const child = spawn(binary, process.argv.slice(2), { stdio: 'inherit', env: { ...process.env, RINGLAB_SIGNALS_FORWARDED: '1' } });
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
