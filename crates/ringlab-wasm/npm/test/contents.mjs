// What the tarball holds beside the code.

import assert from 'node:assert/strict';
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';

import { check } from './harness.mjs';
import { home, NPM, run } from './workspace.mjs';

export function contents(project) {
  const folder = join(project, 'node_modules/ringlab');

  check('the README and the manual link only to files in the package', () => {
    const pages = ['README.md', ...readdirSync(join(folder, 'docs')).map((name) => `docs/${name}`)];
    const links = pages.flatMap((page) => {
      const targets = readFileSync(join(folder, page), 'utf8').matchAll(/\]\((?!https?:|#)([^)#\s]+)/g);
      return Array.from(targets, ([, file]) => join(dirname(page), file));
    });
    assert.ok(links.includes('docs/client.md'));
    assert.deepEqual(
      links.filter((file) => !existsSync(join(folder, file))),
      [],
    );
  });

  check('the tarball for download cannot be published, and the source folder cannot be packed', async () => {
    const manifest = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
    assert.equal(manifest.private, true);
    await assert.rejects(run(home, NPM, 'pack', '--dry-run'), /must have name and version/);
  });
}
