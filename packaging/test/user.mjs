// Runs programs as a user would who has Node, but neither Rust nor the repository.

import assert from 'node:assert/strict';
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout } from 'node:timers/promises';

import { temporaryFolder } from '../../crates/ringlab-wasm/npm/test/workspace.mjs';

/** Only a hang takes this long, even on a busy machine. */
const TIMEOUT_MS = 120_000;

const bin = temporaryFolder();
for (const name of ['node', 'npm', 'npx', 'sh', 'dirname', 'gzip', 'install', 'sed', 'tar', 'uname']) {
  symlinkSync(execFileSync('sh', ['-c', `command -v ${name}`], { encoding: 'utf8' }).trim(), join(bin, name));
}
// Offline, npm cannot fall back to a registry's package of the same name.
const ENVIRONMENT = {
  PATH: bin,
  HOME: temporaryFolder(),
  npm_config_offline: 'true',
  npm_config_update_notifier: 'false',
};

/** @type {Set<number>} The process groups that may still run. */
const groups = new Set();
// This runs before the temporary folders are deleted, in which those processes may write.
process.prependListener('exit', () => {
  for (const group of groups) {
    try {
      process.kill(-group, 'SIGKILL');
    } catch {
      // It has just ended.
    }
  }
});

/** A folder, at first empty, in which the user runs commands. */
export class User {
  folder = temporaryFolder();
  env = { ...ENVIRONMENT };
  timeoutMs = TIMEOUT_MS;

  /** Copies files into the folder, and returns their new paths, such as `./NAME`. */
  download(files) {
    for (const file of files) copyFileSync(file, join(this.folder, basename(file)));
    return files.map((file) => `./${basename(file)}`);
  }

  /** Puts a shell script on the user's `PATH`. */
  addProgram(name, script) {
    const folder = temporaryFolder();
    writeFileSync(join(folder, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    this.env.PATH = `${folder}:${this.env.PATH}`;
  }

  /** Runs a command to its end, and returns its `status`, `stdout` and `stderr`. */
  run([program, ...args], input = '') {
    const options = {
      cwd: this.folder,
      env: this.env,
      input,
      encoding: 'utf8',
      timeout: this.timeoutMs,
      maxBuffer: 1 << 26,
    };
    const result = spawnSync(program, args, options);
    if (result.error) throw result.error;
    return result;
  }

  /** Runs a command that must succeed, and returns its output. */
  ok(command, input) {
    const { status, stdout, stderr } = this.run(command, input);
    assert.equal(status, 0, `${command.join(' ')}\n${stdout}${stderr}`);
    return stdout.trim();
  }

  /** Starts a command in its own process group, as a shell does, and waits for its first line of output. */
  async start([program, ...args]) {
    const child = spawn(program, args, {
      cwd: this.folder,
      env: this.env,
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    groups.add(child.pid);
    let log = '';
    child.stderr.on('data', (chunk) => (log += chunk));
    // `close` also waits for descendants, because they hold the pipes open.
    const closed = once(child, 'close').finally(() => groups.delete(child.pid));
    const inTime = (promise) =>
      Promise.race([
        promise,
        setTimeout(this.timeoutMs, undefined, { ref: false }).then(() => assert.fail(`${program} timed out\n${log}`)),
      ]);
    const [line] = await inTime(Promise.race([once(createInterface(child.stdout), 'line'), closed.then(() => [])]));
    assert.ok(line, `${program} printed nothing\n${log}`);
    return {
      url: line.replace('listening on ', ''),
      pid: child.pid,
      log: () => log,
      isRunning: () => groups.has(child.pid),
      /** Waits until the log contains `text`. */
      async logs(text) {
        while (!log.includes(text)) await inTime(once(child.stderr, 'data'));
      },
      /** Returns the exit status, or the fatal signal. */
      ended: () => inTime(closed).then(([status, signal]) => status ?? signal),
      /** Sends a signal, by default to the whole group as Ctrl-C does, and waits for the end. */
      stop(signal = 'SIGINT', pid = -child.pid) {
        process.kill(pid, signal);
        return this.ended();
      },
    };
  }
}

/** Returns the paths of the release's files whose names end with `suffix`. */
export function filesOf(release, suffix) {
  return readdirSync(release)
    .filter((name) => name.endsWith(suffix))
    .map((name) => join(release, name));
}

/** Unpacks the release's archive into `folder`. */
export function unpackArchive(release, folder) {
  execFileSync('tar', ['-xzf', filesOf(release, '.tar.gz')[0], '--strip-components=1', '-C', folder]);
}
