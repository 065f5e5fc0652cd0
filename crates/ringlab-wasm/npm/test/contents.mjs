// What the tarball holds beside the code.

import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';

import { brokenLinks } from '../../../../packaging/links.mjs';
import { npmCommand } from '../npm-command.mjs';
import { check } from './harness.mjs';
import { home, NPM, run, temporaryFolder } from './workspace.mjs';

export function contents(project) {
  const folder = join(project, 'node_modules/ringlab');

  check('the README and the manual link only to files in the package', () => {
    assert.ok(existsSync(join(folder, 'docs/reference/client.md')));
    assert.deepEqual(brokenLinks(folder), []);
  });

  check('on Windows, npm starts without a shell', async () => {
    const prefix = join(temporaryFolder(), 'Program Files');
    mkdirSync(join(prefix, 'node_modules/npm/bin'), { recursive: true });
    writeFileSync(join(prefix, 'node_modules/npm/bin/npm-cli.js'), 'console.log(process.argv[2])');
    assert.equal(await run(project, ...npmCommand('win32', [project, prefix].join(delimiter)), 'a & b'), 'a & b');
  });

  check("without the binary, `ringlab dashboard` names the clone's command", () =>
    assert.rejects(run(folder, process.execPath, 'bin/ringlab.mjs', 'dashboard'), /cargo xtask serve/),
  );

  check('the tarball for download cannot be published, and the source folder cannot be packed', async () => {
    const manifest = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
    assert.equal(manifest.private, true);
    await assert.rejects(run(home, ...NPM, 'pack', '--dry-run'), /must have name and version/);
  });
}
