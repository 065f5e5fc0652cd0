// `ringlab/testing` and `ringlab/store` together with other libraries.

import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { mock } from 'node:test';

import { createStorage } from 'unstorage';

import { check } from './harness.mjs';
import { home, node, tool } from './workspace.mjs';

export function testingWithLibraries(folder) {
  const require = createRequire(join(folder, 'main.cjs'));
  const [{ simulate }, { ringlabDriver }] = [require('ringlab/testing'), require('ringlab/unstorage')];
  for (const virtualTimers of [false, true]) {
    check(`simulation: unstorage reads back a ttl, with virtualTimers: ${virtualTimers}`, () =>
      simulate(
        async (sim) => {
          const storage = createStorage({ driver: ringlabDriver({ client: sim.connect() }) });
          await storage.setItem('session', 'ada', { ttl: 600 });
          assert.equal((await storage.getMeta('session')).ttl, 600);
          await sim.sleep(100_000);
          assert.equal((await storage.getMeta('session')).ttl, 500);
        },
        { seeds: 3, faults: [], virtualTimers },
      ),
    );
  }

  check('a store imports a File of jsdom under fake timers', async () => {
    const { Store } = require('ringlab/store');
    const { JSDOM } = createRequire(import.meta.resolve('jest-environment-jsdom'))('jsdom');
    const [source, { File, FileReader }] = [new Store(), new JSDOM().window];
    source.put('cart', 'tea');
    globalThis.FileReader = FileReader;
    mock.timers.enable({ apis: ['setTimeout', 'setImmediate'] });
    try {
      assert.deepEqual(await new Store().connect().import(new File([source.export()], 'backup')), { keys: 1 });
    } finally {
      mock.timers.reset();
      delete globalThis.FileReader;
    }
  });

  cpSync(join(home, 'consumers/stand-ins.mjs'), join(folder, 'stand-ins.mjs'));
  for (const name of ['locks without query', 'mocks that do nothing', 'the Blob of jsdom', 'what 0.6.0 needed']) {
    check(`a saved store on fake-indexeddb, with ${name}`, async () => {
      assert.equal(await node(folder, 'stand-ins.mjs', name, home), 'done');
    });
  }

  // This environment lacks some of Node's globals, and has a realm of its own.
  check('Jest with jsdom: each entry, and the simulation', async () => {
    cpSync(join(home, 'consumers/jest'), join(folder, 'jest'), { recursive: true });
    const config = JSON.stringify({
      roots: ['jest'],
      transform: {},
      cacheDirectory: join(folder, 'jest-cache'),
      testTimeout: 120_000,
    });
    const printed = await tool(
      folder,
      'jest/bin/jest.js',
      '--config',
      config,
      '--runInBand',
      '--no-watchman',
      '--json',
    );
    const { numPassedTests, numTotalTests } = JSON.parse(printed);
    assert.deepEqual([numPassedTests, numTotalTests], [17, 17]);
  });
}
