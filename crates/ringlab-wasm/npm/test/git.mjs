// Installs the package from a git URL, which goes through the repository's own package.json.

import assert from 'node:assert/strict';
import { cpSync, existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename, join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';

import { version } from '../stage.mjs';
import { check } from './harness.mjs';
import { NPM, home, node, run, tool } from './workspace.mjs';

const root = resolve(home, '../../..');
const manifest = JSON.parse(readFileSync(join(home, 'package.json'), 'utf8'));

// Commits a copy of the working tree, so that uncommitted changes are tested too.
export async function commitCopy(repository) {
  const ignored = ['.git', 'target', 'dist', 'node_modules'];
  cpSync(root, repository, { recursive: true, filter: (path) => path === root || !ignored.includes(basename(path)) });
  const identity = ['-c', 'user.name=test', '-c', 'user.email=test@example.invalid', '-c', 'commit.gpgsign=false'];
  await run(repository, 'git', 'init', '--quiet');
  await run(repository, 'git', 'add', '.');
  await run(repository, 'git', ...identity, 'commit', '--quiet', '--message', 'Snapshot');
}

// `folder` is a project without the package, and `reference` one that has the tarball.
export function gitInstall(folder, reference, isExpected) {
  check('git: npm installs a package that runs and has types', async () => {
    const repository = `${folder}-repository`;
    await commitCopy(repository);
    // The clone finds the modules that this run has already compiled.
    process.env.CARGO_TARGET_DIR = resolve(root, process.env.CARGO_TARGET_DIR ?? 'target');
    await run(
      folder,
      ...NPM,
      'install',
      '--allow-git=all',
      '--prefer-offline',
      '--no-audit',
      `git+${pathToFileURL(repository)}`,
    );
    isExpected(await node(folder, 'main.mjs'));
    isExpected(await node(folder, 'main.cjs'));
    await tool(folder, 'typescript/bin/tsc', '--module', 'nodenext', '--moduleResolution', 'nodenext');
    assert.ok(!existsSync(join(folder, 'node_modules/ringlab/Cargo.toml')));
    await assert.rejects(run(folder, ...NPM, 'exec', '--offline', 'ringlab'), /cargo xtask dist|WSL/);
  });

  check('git: the version and every entry point are those of the tarball', () => {
    const [fromGit, fromTarball] = [folder, reference].map((project) => createRequire(join(project, 'package.json')));
    assert.equal(fromGit('ringlab/package.json').version, version);
    for (const entry of Object.keys(manifest.exports).map((path) => `ringlab${path.slice(1)}`)) {
      assert.equal(basename(fromGit.resolve(entry)), basename(fromTarball.resolve(entry)));
    }
  });
}
