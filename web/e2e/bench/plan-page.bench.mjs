// Measures how the time from choosing a key file to seeing its plan grows with the number of keys.
//
// RINGLAB_BENCH_KEYS sets the size of the smaller file, to try the benchmark out.

import { writeFileSync } from 'node:fs';

import { expect, test } from '../support/plan.mjs';
import { close, note } from './report.mjs';

const KEYS = Number(process.env.RINGLAB_BENCH_KEYS ?? 500_000);
const GROWTH_MAX = 12;

test.use({ trace: 'off', screenshot: 'off' });
test.afterAll(() => close('plan-page', { keys: [KEYS, 10 * KEYS] }));

test('planning ten times the keys', async ({ plan }, testInfo) => {
  const seconds = [];
  await plan.open();
  for (const keys of [KEYS, 10 * KEYS]) {
    const path = testInfo.outputPath(`${keys}.txt`);
    writeFileSync(path, Array.from({ length: keys }, (_, index) => `session:${index}\n`).join(''));
    const [count, began] = [keys.toLocaleString('en'), performance.now()];
    await plan.load(path);
    // The page shows this line only once the planner has answered.
    await plan.results.getByText(`Using ${count} keys`).waitFor({ timeout: 600_000 });
    await plan.results.locator('.plan-answer:not([inert])').waitFor({ timeout: 600_000 });
    seconds.push((performance.now() - began) / 1_000);
    expect((await plan.json()).input.total.keys).toBe(keys);
    note(`Loading and planning ${count} keys`, seconds.at(-1), 's');
  }
  const growth = seconds[1] / seconds[0];
  note('Ten times the keys', growth, '×', `${GROWTH_MAX}× or less: ${growth <= GROWTH_MAX ? 'met' : 'missed'}`);
});
