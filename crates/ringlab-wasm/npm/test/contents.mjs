// What the tarball holds beside the code.

import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { brokenLinks } from '../../../../packaging/links.mjs';
import { check } from './harness.mjs';
import { home, NPM, run } from './workspace.mjs';

export function contents(project) {
  const folder = join(project, 'node_modules/ringlab');

  check('the README and the manual link only to files in the package', () => {
    assert.ok(existsSync(join(folder, 'docs/client.md')));
    assert.deepEqual(brokenLinks(folder), []);
  });

  check('the tarball for download cannot be published, and the source folder cannot be packed', async () => {
    const manifest = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
    assert.equal(manifest.private, true);
    await assert.rejects(run(home, NPM, 'pack', '--dry-run'), /must have name and version/);
  });
}
