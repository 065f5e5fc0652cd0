// How to start npm without a shell, which would need every path quoted.

import { existsSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';

/**
 * Returns the program and its first arguments. On Windows `npm` is a batch file, so Node runs the script behind it.
 * @param {string} platform
 * @param {string} path The value of `PATH`.
 * @returns {[string, ...string[]]}
 */
export function npmCommand(platform = process.platform, path = process.env.PATH ?? '') {
  if (platform !== 'win32') return ['npm'];
  const folders = [...path.split(delimiter), dirname(process.execPath)];
  const script = folders.map((folder) => join(folder, 'node_modules/npm/bin/npm-cli.js')).find(existsSync);
  if (!script) throw new Error('npm was not found beside Node or on PATH; install Node with npm from nodejs.org');
  return [process.execPath, script];
}
