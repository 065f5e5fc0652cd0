// `ringlab/testing` under Jest, whose jsdom environment lacks some of Node's globals and has a realm of its own.

import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import { join } from 'node:path';

import { check } from './harness.mjs';
import { home, tool } from './workspace.mjs';

export function jest(folder) {
  check('simulation: Jest with jsdom', async () => {
    cpSync(join(home, 'consumers/jest'), join(folder, 'jest'), { recursive: true });
    const config = JSON.stringify({ roots: ['jest'], transform: {}, cacheDirectory: join(folder, 'jest-cache'), testTimeout: 120_000 });
    const printed = await tool(folder, 'jest/bin/jest.js', '--config', config, '--runInBand', '--no-watchman', '--json');
    const { numPassedTests, numTotalTests } = JSON.parse(printed);
    assert.deepEqual([numPassedTests, numTotalTests], [4, 4]);
  });
}
