// Trials that need a program which a release does not need otherwise.

import { spawnSync } from 'node:child_process';

import { check } from '../../crates/ringlab-wasm/npm/test/harness.mjs';

/**
 * Registers a check if `program` is installed, and otherwise says that it is left out.
 * @param {string} program
 * @param {string} name
 * @param {() => unknown} trial
 */
export function checkWith(program, name, trial) {
  if (spawnSync(program, ['--version']).error) console.log(`UNTRIED ${name} (install ${program})`);
  else check(name, trial);
}
