// Overlapping, clipped and off-screen text, in every combination of keys, comparison, Details, course and window.

import { expect, test } from '../support/course.mjs';
import { expectLegible } from '../support/legible.mjs';
import { seededSample } from '../support/sample.mjs';

const KEYS = ['5,000 keys', '12 words', '24 pasted keys'];
const WINDOWS = [
  { width: 1920, height: 1080 },
  { width: 1366, height: 650 },
  { width: 390, height: 664 },
];
const SWITCHES = ['comparison', 'Details', 'course'];
/** CI runs this many of the combinations. */
const SAMPLE_SIZE = 3;

const PASTED = Array.from({ length: 24 }, (_, index) => `user:${1_000 + 37 * index}`).join('\n');

const subsets = SWITCHES.reduce((all, name) => all.flatMap((on) => [on, [...on, name]]), [[]]);
const combinations = KEYS.flatMap((keys) =>
  WINDOWS.flatMap((viewport) => subsets.map((on) => ({ keys, viewport, on }))),
);

const sample = seededSample(combinations, SAMPLE_SIZE);

test.use({ contextOptions: { reducedMotion: 'reduce' } });

/**
 * Opens a paused run of four nodes. The course is at its first step, which offers Put.
 * @param {import('../support/cluster.mjs').Cluster} cluster
 * @param {{ keys: string, on: string[] }} combination
 */
async function open(cluster, { keys, on }) {
  const [hasDetails, isPasted] = [on.includes('Details'), keys === '24 pasted keys'];
  const options = [
    !hasDetails && !isPasted && 'simple',
    on.includes('comparison') && 'compare',
    on.includes('course') && 'step=ring',
  ];
  await cluster.open({
    view: `cluster?${options.filter(Boolean).join('&')}`,
    keys: keys === '5,000 keys' ? 'first' : 'words',
    nodes: 4,
    virtualNodes: 1,
    settings: { N: 1, R: 1, W: 1, Strictness: 0 },
  });
  if (!isPasted) return;
  await cluster.tab('Keys');
  await cluster.page.getByPlaceholder('Paste keys').fill(PASTED);
  await cluster.click('Load pasted keys');
  await expect(cluster.page.locator('[data-layer=ring-names] text')).toHaveCount(24);
  await cluster.tab('Nodes');
  await cluster.role('switch', 'Details').setChecked(hasDetails);
}

for (const combination of combinations) {
  const { keys, viewport, on } = combination;
  const tag = sample.includes(combination) ? ['@long', '@ci'] : '@long';
  const title = `text is legible and in view at ${viewport.width} px with ${[keys, ...on].join(', ')}`;
  test(title, { tag }, async ({ cluster, page }) => {
    const hasDetails = on.includes('Details');
    const press = async (...shortcuts) => {
      await page.evaluate(() => document.activeElement.blur());
      for (const key of shortcuts) {
        await page.keyboard.press(key);
        await cluster.idle();
      }
    };
    const act = async (node, button) => {
      await page.locator(`#app [data-node=${node}] circle:visible`).last().click({ force: true });
      await cluster.click(button, cluster.selected);
      await expectLegible(page, `${button}, with the node selected`);
      if (await cluster.selected.isVisible()) await press('Escape');
    };
    await page.setViewportSize(viewport);
    await open(cluster, combination);

    await press('a', 'f');
    await expectLegible(page, 'join');
    await act('node-2', 'Remove');
    await press('f');
    await expect(cluster.role('figure', 'hash mod n')).toHaveCount(Number(on.includes('comparison')));
    await expectLegible(page, 'removal');

    await act('node-3', 'Crash');
    await expectLegible(page, 'crash');
    await press('a');
    await expect(page.locator('.activity', { hasText: 'is waiting for node-3' })).toBeInViewport({ ratio: 0.99 });
    await expectLegible(page, 'waiting join');
    await cluster.click('Undo “Add 1 node”');

    if (hasDetails) await cluster.request('Put', 'city', 'Lisbon');
    else await cluster.click('Put');
    for (const step of ['first', 'last']) {
      if (step === 'last') await cluster.role('button', 'Skip to the result').dispatchEvent('click');
      for (const part of ['.narration', '[data-layer=ranges]'])
        await expect(page.locator(`#app ${part}`)).toBeInViewport({ ratio: 0.99 });
      await expectLegible(page, `${step} step of a put`);
    }
    if (keys !== '5,000 keys')
      await expect(page.locator('[data-layer=ring-names] text')).toHaveCount(Number.parseInt(keys) + 1);
  });
}
