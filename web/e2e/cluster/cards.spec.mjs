// The replicas' cards with siblings, outside the course: no word breaks, and no card covers a name.

import { expect, test } from '../support/cluster.mjs';
import { expectLegible } from '../support/legible.mjs';
import { seededSample } from '../support/sample.mjs';

const WINDOWS = [
  { width: 390, height: 664 },
  { width: 1366, height: 650 },
  { width: 1920, height: 1080 },
];

const key = [...Buffer.from('cart')];
const request = (user, request) => ({ Command: { Request: [user, request] } });
const put = (user, value) => request(user, { Put: { key, value: [...Buffer.from(value)] } });
const ACTIONS = [
  put('Ada', 'bread'),
  request('Ben', { Get: { key } }),
  put('Ada', 'bread, milk, jam'),
  put('Ben', 'Pumpernickelbrot'),
].map((action, index) => ({ at: (index + 1) * 1e6, action }));

const cases = ['none', 'words', 'first'].flatMap((keys) =>
  [3, 5, 8].flatMap((nodes) => ['cluster?simple', 'cluster'].map((view) => ({ keys, nodes, view }))),
);
const sample = seededSample(cases, 2);

for (const one of cases) {
  const tag = sample.includes(one) ? ['@long', '@ci'] : '@long';
  test(
    `siblings fit their cards on ${one.nodes} nodes, with the keys "${one.keys}" in ${one.view}`,
    { tag },
    async ({ cluster, page }) => {
      await cluster.open({ ...one, virtualNodes: 1, seconds: 6, actions: ACTIONS });
      if (one.view === 'cluster') await cluster.tab('Request');
      await expect(page.locator('#app [data-card]', { hasText: '2 siblings' })).toHaveCount(3);
      for (const viewport of WINDOWS) {
        await page.setViewportSize(viewport);
        await expectLegible(page);
      }
    },
  );
}

const SMALL_WINDOWS = [
  { width: 640, height: 300 },
  { width: 683, height: 325 },
  { width: 720, height: 450 },
  { width: 390, height: 664 },
];

for (const keys of ['words', 5_000]) {
  test(
    `a row of cards covers no count or name in a small ring with the keys "${keys}"`,
    { tag: '@long' },
    async ({ cluster, page }) => {
      for (const [nodes, N] of [
        [2, 2],
        [3, 3],
        [5, 5],
        [8, 7],
      ]) {
        const settings = { N, R: N, W: N };
        await page.setViewportSize(WINDOWS[1]);
        await cluster.open({
          nodes,
          keys,
          settings,
          virtualNodes: 1,
          seconds: 6,
          actions: ACTIONS,
          view: 'cluster?simple',
        });
        await expect(page.locator('#app [data-card]', { hasText: '2 siblings' })).toHaveCount(N);
        for (const viewport of SMALL_WINDOWS) {
          await page.setViewportSize(viewport);
          await expectLegible(page, `${N} copies on ${nodes} nodes`);
        }
      }
    },
  );
}

for (const keys of ['words', 'first']) {
  test(
    `the tally covers no marker on a phone, with the keys "${keys}"`,
    { tag: '@long' },
    async ({ cluster, page }) => {
      await page.setViewportSize(WINDOWS[0]);
      await cluster.open('');
      if (keys === 'words') await cluster.click('12 words');
      await cluster.role('slider', 'Copies of each key').fill('2');
      await expect(cluster.result).toContainText('copies made');
      await cluster.click('Put');
      await cluster.click('Skip to the result');
      const tally = await page.locator('[data-layer=tally] text').boundingBox();
      for (const marker of await page.locator('[data-layer=markers] .o-backing').all()) {
        const { x, y, width } = await marker.boundingBox();
        const gap = (centre, start, length) => Math.max(start - centre, centre - start - length, 0);
        const distance = Math.hypot(
          gap(x + width / 2, tally.x, tally.width),
          gap(y + width / 2, tally.y, tally.height),
        );
        // The backing is 2 px wider than the marker.
        expect(distance).toBeGreaterThan(width / 2 - 2);
      }
      await expectLegible(page);
    },
  );
}

test('a narrow card has room to say that its node is suspect', { tag: '@long' }, async ({ cluster, page }) => {
  await page.setViewportSize(WINDOWS[1]);
  const actions = [ACTIONS[0], { at: 2e6, action: { Command: { Fault: { Partition: [4] } } } }];
  await cluster.open({ nodes: 5, keys: 'none', seconds: 5, actions });
  await expect(page.locator('#app [data-card=node-4]')).toContainText('suspect');
  await expectLegible(page);
});
