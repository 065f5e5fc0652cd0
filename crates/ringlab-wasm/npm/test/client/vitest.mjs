// Runs Vitest in a project.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { tool } from '../workspace.mjs';

/** Expects that the files have `count` tests, and that all pass. */
export async function assertVitestPasses(folder, files, count) {
  const options = [
    '--testTimeout=120000',
    '--hookTimeout=120000',
    '--reporter=default',
    '--reporter=json',
    '--outputFile=vitest.json',
  ];
  await tool(folder, 'vitest/vitest.mjs', 'run', ...files, ...options);
  const { numPassedTests, numTotalTests } = JSON.parse(readFileSync(join(folder, 'vitest.json'), 'utf8'));
  assert.deepEqual([numPassedTests, numTotalTests], [count, count]);
}
