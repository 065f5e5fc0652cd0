// Programs for the client on `ringlab/store`, and backups between that and a real server.

import assert from 'node:assert/strict';
import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

import { build } from 'esbuild';

import { CONTRACT } from '../../consumers/client/contract.mjs';
import { onPage } from '../browser.mjs';
import { home } from '../workspace.mjs';
import { assertVitestPasses } from './vitest.mjs';

function assertPassed({ ran, failures }) {
  assert.deepEqual(failures, []);
  assert.ok(ran > CONTRACT.length);
}

/** `folder` must hold the modules of the recipes. */
export function inMemory(check, { Store, connect }, folder) {
  check('in memory: the contract, the recipes and the adapters in Node', async () => {
    const { runOnStore } = await import(pathToFileURL(join(folder, 'on-store.mjs')));
    assertPassed(await runOnStore());
  });

  check('in memory: the contract, the recipes and the adapters in Chromium', async () => {
    await build({
      absWorkingDir: folder,
      entryPoints: ['on-store.mjs'],
      outfile: 'on-store.js',
      bundle: true,
      format: 'esm',
    });
    assertPassed(
      await onPage(folder, (page) => page.evaluate(async () => (await import('/on-store.js')).runOnStore())),
    );
  });

  check("in memory: Keyv's published test suite, and Vitest's fake timers", () => {
    delete process.env.RINGLAB_URL;
    cpSync(join(home, 'consumers/jest/fake-timers.cjs'), join(folder, 'fake-timers.cjs'));
    return assertVitestPasses(folder, ['keyv.spec.mjs', 'store.spec.mjs'], 43);
  });

  check('in memory: a backup goes to a server and back', async (servers) => {
    const store = new Store({ nodes: ['a', 'b', 'c'] });
    const copy = store.clone();
    store.put('a/../é', { name: 'ada' }, { ttl: 3600 });
    store.put(Uint8Array.of(0, 255), new Uint8Array(), { contentType: 'text/x; quote="\\"' });
    const { context } = store.siblings('cart');
    for (const item of ['tea', 'jam']) store.put('cart', item, { context });

    const url = await servers.ringlab('--nodes=1');
    const file = join(folder, 'backup.jsonl');
    writeFileSync(file, store.export());
    await servers.command(url, 'import', file);
    assert.equal((await connect(url).get('a/../é')).expiresAt, store.get('a/../é').expiresAt);
    assert.deepEqual(copy.import(await servers.command(url, 'export')), { keys: 3 });
    assert.equal(copy.export(), store.export());
  });
}
