// Follows docs/start/tutorial.md: saves each block of JavaScript under the name in its first line, and runs each command.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { tutorialSteps } from './tutorial-steps.mjs';
import { check } from './harness.mjs';
import { node } from './workspace.mjs';

export function tutorial(folder) {
  let output = '';
  let step = 0;
  for (const { files, command, passes, printed } of tutorialSteps()) {
    step += 1;
    check(`tutorial, step ${step}: ${command}`, () => {
      for (const [name, code] of Object.entries(files)) writeFileSync(join(folder, name), code);
      const [, seed, args] = /^(?:RINGLAB_SEED=(\d+) )?node (.*)$/.exec(command);
      const env = { ...process.env, RINGLAB_SEED: seed ?? '' };
      const run = spawnSync(process.execPath, args.split(' '), { cwd: folder, env, encoding: 'utf8' });
      const previousLink = /#v4\.\S+/.exec(output)?.[0];
      output = run.stdout + run.stderr;
      assert.equal(run.status, passes ? 0 : 1, output);
      if (!passes) assert.match(output, /Seed \d+ failed/);
      if (seed) assert.ok(output.includes(previousLink), 'the replay has another link');
      for (const line of printed) assert.ok(output.includes(line), `${line}\nis not in\n${output}`);
    });
  }
  check('tutorial: the last cart works on a cluster of processes', async () => {
    const test = readFileSync(join(folder, 'faults.test.mjs'), 'utf8');
    assert.ok(test.includes('seeds: 1000'));
    writeFileSync(join(folder, 'processes.test.mjs'), test.replace('seeds: 1000', 'processes: true'));
    await node(folder, '--test', 'processes.test.mjs');
  });
}
