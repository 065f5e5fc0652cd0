// The result of a change, the counts above the columns and the history, on the first screen.

import { WINDOWS, expectLegible } from '../support/legible.mjs';
import { countKeys, equalNodes, place } from '../support/oracle.mjs';
import { expect, test } from '../support/plan.mjs';
import { expectAccessible } from '../support/test.mjs';

const view = 'cluster?simple';
const stepsOf = (cluster) => cluster.role('listbox', 'Changes').getByRole('option');
const namesOf = (steps) => steps.locator('.hidden').allTextContents();

test(
  'a change’s figures are those of an independent ring and of Plan, and stay in the history',
  { tag: '@long' },
  async ({ plan: cluster, page }) => {
    const placed = place(equalNodes(5));
    const moved = countKeys(placed, ([primary]) => primary === 'node-5');
    const steps = stepsOf(cluster);
    await cluster.open({ nodes: 4, keys: 'sample', settings: { N: 1, R: 1, W: 1 }, view: 'plan?simple' });
    await cluster.addNode('node-5');
    await expect(cluster.results).toContainText(moved);
    await cluster.role('link', 'Cluster').click();
    // Plan has a button of the same name.
    await expect(cluster.results).toBeHidden();
    await cluster.click('Add node');
    await expect(cluster.result).toContainText(`${moved} keys to move`);
    await cluster.finish();
    await expect(cluster.result).toContainText(`${moved} keys moved`);
    await expect(cluster.result).toContainText(/Fair share10,000hash mod n(39|40),\d{3}/);
    await expect(page.locator('[data-count=node-5]')).toHaveText(`${moved}+${moved}`);
    await expect(page.locator('[data-count=node-1]')).toContainText(
      `${countKeys(placed, ([primary]) => primary === 'node-1')}−`,
    );
    await expect(steps.locator('.ribbon')).toHaveCount(4);
    await cluster.role('switch', 'Compare with hash mod n').check();
    await expect(page.locator('.ribbon')).toHaveCount(4 + 16);
    await cluster.role('switch', 'Compare with hash mod n').uncheck();
    await cluster.click('Table');
    await expect(cluster.role('table', 'Changes')).toContainText(
      new RegExp(`Add node-5${moved} keys movedAdding.*keys\\. node-5 took from all 4 nodes.*\\.10,000`),
    );
    await cluster.click('Chart');

    await cluster.click('Remove node');
    await cluster.finish();
    await page.locator('#view-cluster [data-node=node-2] circle').click({ force: true });
    await cluster.click('Crash', cluster.selected);
    await expect(cluster.result).toContainText('keys unreadable');
    await expect(steps.last().locator('.unreachable')).toHaveText('2');
    await expect(steps.last().locator('.ribbon')).toHaveCount(0);

    await cluster.role('listbox', 'Changes').press('Home');
    await expect(page.locator('[data-count=node-5]')).toHaveText(`${moved}+${moved}`);
    await expect(page.locator('#view-cluster [data-layer=highlight] [data-owner]')).toHaveAttribute('data-owner', '5');
    await expectAccessible(page);
    await cluster.click('Back to now');
    await cluster.click('Undo');
    await expect(steps.locator('.history-label')).toHaveText(['Add node-5', 'Remove node-5']);
  },
);

test('nodes come and go until Undo stops them, and a link repeats it', { tag: '@long' }, async ({ cluster }) => {
  const [steps, churn] = [stepsOf(cluster), cluster.role('switch', 'Let nodes come and go')];
  await cluster.open('');
  await churn.check();
  await expect(steps.filter({ hasText: 'Remove' }).first()).toBeVisible();
  await expect(steps.filter({ hasText: 'Add' }).first()).toBeVisible();
  await cluster.click('Undo');
  await expect(churn).not.toBeChecked();
  const names = await namesOf(steps);
  await cluster.open(await cluster.copyLink());
  expect(await namesOf(steps)).toEqual(names);
});

test('among 100 nodes, the ranges and a joiner can be seen', { tag: '@long' }, async ({ cluster, page }) => {
  await cluster.open({ nodes: 100, virtualNodes: 1, view });
  expect((await page.locator('.o-boundary').getAttribute('d')).match(/M/g)).toHaveLength(100);
  await cluster.click('Add node');
  await cluster.finish();
  await expect(page.locator('[data-marker]')).toHaveText(['101']);
  await expect(page.locator('[data-layer=counts]')).toHaveText(/^node-101: (\d+) copies \(\+\1\)$/);
  await expectLegible(page);
});

test(
  'the ring, Add node and its result are in view together, and no control moves',
  { tag: '@long' },
  async ({ cluster, page }) => {
    const places = () =>
      page
        .locator('.cluster :is(.membership > *, .slider, .key-form .button)')
        .evaluateAll((all) => all.map((one) => [one.offsetLeft, one.offsetTop]));
    await page.emulateMedia({ reducedMotion: 'reduce' });
    await cluster.open('');
    for (const window of WINDOWS.slice(0, 4)) {
      await page.setViewportSize(window);
      const before = await places();
      await cluster.click('Add node');
      expect(await places()).toEqual(before);
      await page.keyboard.press('f');
      await expect(cluster.result).toContainText('keys moved');
      expect(await places()).toEqual(before);
      // On a phone the result has no box of its own, because the ring is between its parts.
      const result = await cluster.result.locator('.result-figure, .result-text, .baselines').all();
      expect(result).toHaveLength(3);
      for (const part of [page.locator('[data-layer=ranges]'), cluster.role('button', 'Add node'), ...result])
        await expect(part).toBeInViewport({ ratio: 0.999 });
    }
  },
);

test('the ways out of a waiting change leave the history its bars', { tag: '@long' }, async ({ cluster, page }) => {
  const add = { Add: [{ name: null, weight: 1_000, zone: null }] };
  const commands = [add, { Remove: [5] }, add, { Remove: [2] }, add, { Fault: { Crash: 3 } }, add, add, add];
  const actions = commands.map((Command, index) => ({ at: (index + 1) * 2e6, action: { Command } }));
  await page.setViewportSize(WINDOWS[0]);
  await cluster.open({ nodes: 4, settings: { N: 1, R: 1, W: 1 }, actions, seconds: 20, view });
  await expect(cluster.result).toContainText('2 later actions');
  expect((await page.locator('.history-bar').last().boundingBox()).height).toBeGreaterThan(60);
  await expectLegible(page);
});

for (const first of (process.env.RINGLAB_SEED ?? '7,8,9').split(',').map(Number)) {
  test(
    `random actions of seed ${first} leave all text legible in every window`,
    { tag: '@long' },
    async ({ cluster, page }) => {
      test.slow();
      let seed = first;
      const random = (bound) => (seed = (seed * 48_271) % 2_147_483_647) % bound;
      const clickAny = (selector) =>
        page.locator(selector).evaluateAll((all, pick) => all[pick % all.length]?.click(), random(1e6));
      const actions = [
        () => cluster.click('Add node'),
        () => cluster.role('slider', 'Virtual nodes per node').fill(String(random(8))),
        () => cluster.role('slider', 'Copies of each key').fill(String(random(3))),
        () => clickAny('.cluster :is(button:not(.play), [role=option], .compare-switch input):visible'),
        () => clickAny('.result button, .key-form button'),
        async () => {
          await page.keyboard.press('Escape');
          await cluster.idle();
          for (const key of [...Array(1 + random(3)).fill('ArrowDown'), 'Enter'])
            await page.locator('.ownership-surface').press(key);
          await cluster.idle();
          await clickAny('.strip button');
          const menu = cluster.role('combobox', 'Picture');
          await cluster.idle();
          if (await cluster.selected.isVisible()) await menu.selectOption({ index: random(4) });
        },
      ];
      await page.emulateMedia({ reducedMotion: 'reduce' });
      await cluster.open({ nodes: 4, virtualNodes: 1, keys: 5_000, rate: 5, seconds: 3, view });
      for (let step = 0; step < 10 * WINDOWS.length; step += 1) {
        await page.setViewportSize(WINDOWS[step % WINDOWS.length]);
        await actions[random(actions.length)]();
        // The explanation of a wrong read opens Details.
        await cluster.role('switch', 'Details').evaluate((details) => details.checked && details.click());
        await cluster.idle();
        await expectLegible(page, `step ${step}`);
        await clickAny('.transfer button');
        await cluster.idle();
        await expectLegible(page, `after step ${step}`);
      }
    },
  );
}

test('the table’s last figure is in view on a laptop', { tag: '@long' }, async ({ cluster, page }) => {
  await page.setViewportSize({ width: 1366, height: 650 });
  await cluster.open({ view: 'cluster?simple', keys: 'words', nodes: 4, virtualNodes: 1 });
  await cluster.click('Remove node');
  await cluster.click('Table');
  const hidden = await cluster.role('group', 'Changes').evaluate((it) => it.scrollWidth - it.clientWidth);
  expect(hidden).toBe(0);
});
