// Times the tutorial's passing runs of 1,000 seeds, as whole processes, on the package in dist/.
// Usage: node build.mjs && node bench/tutorial.mjs

import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { tutorialSteps } from './tutorial-steps.mjs';

const RUNS = 3;

const folder = mkdtempSync(join(tmpdir(), 'ringlab-tutorial-'));
process.on('exit', () => rmSync(folder, { recursive: true }));
mkdirSync(join(folder, 'node_modules'));
symlinkSync(fileURLToPath(new URL('..', import.meta.url)), join(folder, 'node_modules/ringlab'), 'junction');

console.log(`| 1,000 seeds | Target | Seconds, median of ${RUNS} |\n|---|---|--:|`);
for (const { files, command, passes } of tutorialSteps()) {
  const [, , test] = command.split(' ');
  if (!passes || !files[test].includes('seeds: 1000')) continue;
  for (const [name, code] of Object.entries(files)) writeFileSync(join(folder, name), code);
  const seconds = Array.from({ length: RUNS }, () => {
    const start = performance.now();
    execFileSync(process.execPath, ['--test', test], { cwd: folder, env: { ...process.env, RINGLAB_SEED: '' } });
    return (performance.now() - start) / 1000;
  });
  console.log(`| \`${test}\` | ≤ 30 | ${seconds.sort((a, b) => a - b)[Math.floor(RUNS / 2)].toFixed(1)} |`);
}
