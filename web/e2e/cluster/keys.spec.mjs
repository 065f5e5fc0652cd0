// The keys on the ring and in the nodes' columns, checked against an independent ring.

import { expect, test } from '../support/cluster.mjs';
import { DOTS, dots, inColumn, landed } from '../support/dots.mjs';
import { equalNodes, place } from '../support/oracle.mjs';
import { expectAccessible } from '../support/test.mjs';

/** @param {import('@playwright/test').Page} page */
const pictureOf = (page) => page.locator('.ownership');

/**
 * Returns the number of dots that the keys whose replicas satisfy `predicate` deserve.
 * @param {{ replicas: string[] }[]} placed
 * @param {(replicas: string[], index: number) => boolean} predicate
 */
const deserved = (placed, predicate) =>
  (placed.filter(({ replicas }, index) => predicate(replicas, index)).length * DOTS) / placed.length;

/**
 * Finishes the change and asks to see it, which stops it from fading.
 * @param {import('../support/cluster.mjs').Cluster} cluster
 */
async function keepLastChange(cluster) {
  const shown = cluster.role('switch', 'Show the last change');
  await shown.uncheck();
  await shown.check();
  await cluster.finish();
}

test(
  'the share of dots that move is the share of keys, and the others keep their columns',
  { tag: '@long' },
  async ({ page, cluster }) => {
    const [before, after] = [8, 9].map((nodes) => place(equalNodes(nodes)));
    const moving = Math.round(deserved(after, ([primary]) => primary === 'node-9'));
    const picture = pictureOf(page);
    await cluster.open({ keys: 'sample', settings: { N: 1, R: 1, W: 1 } });
    await cluster.click('Add node');
    // Time stands still, so nothing has been transferred.
    await expect(picture).toContainText(`${moving} of ${DOTS} dots, 0 so far`);
    await landed(picture);
    expect(await inColumn(picture, 'node-9')).toBe(0);
    const still = await dots(picture, 'column', 'still');
    expect(still).toHaveLength(DOTS - moving);
    const staying = () => Promise.all(Object.keys(equalNodes(9)).map((node) => inColumn(picture, node, 'still')));
    const stayed = await staying();

    await keepLastChange(cluster);
    await expect(picture).toContainText(`With a new primary: ${moving} of`);
    await landed(picture);
    expect(await inColumn(picture, 'node-9')).toBe(moving);
    expect(await staying()).toEqual(stayed);
    for (const node of Object.keys(equalNodes(8))) {
      const kept = deserved(after, ([primary]) => primary === node);
      const left = deserved(before, ([primary]) => primary === node) - kept;
      expect(Math.abs((await inColumn(picture, node)) - kept)).toBeLessThan(1.5);
      expect(Math.abs((await inColumn(picture, node, 'vacated')) - left)).toBeLessThan(1.5);
    }

    await cluster.role('switch', 'Compare with hash mod n').check();
    const [ring, modulo] = ['Consistent hashing', 'hash mod n'].map((name) => cluster.role('figure', name));
    await Promise.all([landed(ring), landed(modulo)]);
    expect(await dots(ring, 'column', 'moved')).toHaveLength(moving);
    expect((await dots(modulo, 'column', 'moved')).length / DOTS).toBeCloseTo(8 / 9, 1);
    await expect(modulo).toContainText(/8[89]\.\d% of the keys move/);
    await expectAccessible(page);
  },
);

test(
  'dots that have landed stay put when the user points at one or visits another view',
  { tag: '@long' },
  async ({ page, cluster }) => {
    const picture = pictureOf(page);
    await cluster.open({ keys: 'sample' });
    await cluster.click('Add node');
    await keepLastChange(cluster);
    await landed(picture);
    const settled = await dots(picture, 'column');
    const layer = await picture.locator('[data-layer=dots]').elementHandle();
    await page.mouse.move(...settled.at(-1));
    await expect(picture.locator('[data-layer=trace]')).toHaveCount(1);
    await cluster.role('link', 'Learn').click();
    await cluster.role('link', 'Cluster').click();
    await expect(picture.first()).toBeVisible();
    expect(await layer.evaluate((element) => [element.isConnected, element.dataset.moving])).toEqual([true, 'false']);
  },
);

test('the keys of a replaced node move to its replacement', { tag: '@long' }, async ({ page, cluster }) => {
  const picture = pictureOf(page);
  await cluster.open({ keys: 'sample' });
  await landed(picture);
  const before = await inColumn(picture, 'node-3');
  await cluster.click('Crash node-3');
  await cluster.select('node-3');
  await cluster.click('Replace');
  await keepLastChange(cluster);
  await expect(picture).toContainText('Moved:');
  await landed(picture);
  expect(await dots(picture, 'column')).toHaveLength(DOTS);
  expect(Math.abs((await inColumn(picture, 'node-3')) - before)).toBeLessThan(2);
});

test('a dot names its key and traces it to its replicas', { tag: '@long' }, async ({ page, cluster }) => {
  const picture = pictureOf(page);
  await cluster.open({ keys: 'sample' });
  await landed(picture);
  for (const layer of ['ring', 'column']) {
    await page.mouse.move(...(await dots(picture, layer)).at(layer === 'ring' ? 0 : -1));
    const name = await picture.locator('.chart-tip strong').textContent();
    const { replicas } = place(equalNodes(8)).find(({ key }) => name.replace(/^“|”$/g, '') === key);
    await expect(picture.locator('.chart-tip')).toContainText(`Replicas: ${replicas.join(', ')}`);
    const traced = picture.locator('[data-layer=trace] [data-replica]');
    expect(await traced.evaluateAll((all) => all.map((one) => one.dataset.replica))).toEqual(replicas);
    await page.mouse.move(0, 0);
    await expect(traced).toHaveCount(0);
  }
});

test(
  'more virtual nodes level the columns while the slider is dragged',
  { tag: '@long' },
  async ({ page, cluster }) => {
    const picture = pictureOf(page);
    const spread = async () => {
      const heights = await Promise.all(Object.keys(equalNodes(3)).map((node) => inColumn(picture, node)));
      return Math.max(...heights) - Math.min(...heights);
    };
    await cluster.open({ nodes: 3, virtualNodes: 1, keys: 'sample' });
    await landed(picture);
    expect(await spread()).toBeGreaterThan(60);
    const { x, y, width, height } = await cluster.role('slider', 'Virtual nodes per node').boundingBox();
    await page.mouse.move(x + 8, y + height / 2);
    await page.mouse.down();
    await page.mouse.move(x + width, y + height / 2);
    await expect.poll(spread).toBeLessThan(25);
  },
);

test(
  'a fault replaces the last change, and keys without a quorum are red',
  { tag: '@long' },
  async ({ page, cluster }) => {
    const picture = pictureOf(page);
    await cluster.open({ keys: 500 });
    await cluster.click('Remove node');
    await keepLastChange(cluster);
    await expect(picture.locator('[data-node=node-8]')).toHaveAttribute('data-status', 'removed');
    await cluster.click('Crash node-2');
    await expect(cluster.role('switch', 'Show the last change')).not.toBeChecked();
    await expect(picture.locator('[data-node=node-8]')).toHaveCount(0);
    expect(await dots(picture, 'ring', 'no-quorum')).toEqual([]);

    await cluster.select('node-3');
    await cluster.click('Partition');
    await expect(picture.locator('[data-layer=cut]')).toBeVisible();
    await expect(picture.getByRole('img')).toHaveAccessibleName(/1 down and 1 partitioned/);
    const red = (await dots(picture, 'ring', 'no-quorum')).length;
    expect(red).toBeGreaterThan(0);
    await expect(cluster.summary).toContainText(new RegExp(`\\b${red}\\b`));
  },
);

test('lost keys leave the columns', { tag: '@long' }, async ({ page, cluster }) => {
  const drawn = async () => (await dots(pictureOf(page), 'ring')).length;
  await cluster.open({ nodes: 3, keys: 100 });
  await expect.poll(drawn).toBe(100);
  for (const node of Object.keys(equalNodes(3))) {
    await cluster.select(node);
    await cluster.click('Wipe disk');
  }
  await expect.poll(drawn).toBe(0);
});

test(
  'with 48 nodes, the node with the most copies is named and has the tallest bar',
  { tag: '@long' },
  async ({ page, cluster }) => {
    await cluster.open({ nodes: 48, keys: 'sample' });
    const [, fullest] = /The fullest, (\S+), is/.exec(await cluster.summary.textContent());
    await expect(pictureOf(page)).toContainText(`Peak: ${fullest}`);
    const [marked, others] = await Promise.all(
      ['.o-marked', '.o-load'].map((bars) => pictureOf(page).locator(bars).boundingBox()),
    );
    expect(marked.y).toBeLessThan(others.y);
  },
);

test('a small change paints its own share of the rim', { tag: '@long' }, async ({ page, cluster }) => {
  await cluster.open({ nodes: 999, virtualNodes: 16 });
  await cluster.click('Add node');
  const lengthOf = (selector) =>
    pictureOf(page)
      .locator(selector)
      .evaluate((path) => {
        const corners = [...path.getAttribute('d').matchAll(/M([\d.]+) ([\d.]+)L([\d.]+) ([\d.]+)/g)];
        return corners.reduce((sum, [, x, y, nextX, nextY]) => sum + Math.hypot(nextX - x, nextY - y), 0);
      });
  const { width } = await pictureOf(page).locator('[data-layer=ranges]').boundingBox();
  expect((await lengthOf('[data-layer=highlight] path')) / (Math.PI * width)).toBeLessThan(0.003);
});

test(
  'on a phone with reduced motion, the ring stays in view and nothing flies',
  { tag: '@long' },
  async ({ page, cluster }) => {
    const picture = pictureOf(page);
    await page.setViewportSize({ width: 390, height: 844 });
    await page.emulateMedia({ reducedMotion: 'reduce' });
    await cluster.open();
    await cluster.click('Add node');
    await expect(picture.getByRole('img')).toBeInViewport({ ratio: 1 });
    await keepLastChange(cluster);
    await expect(picture).toContainText('Moved:');
    expect(await picture.locator('[data-layer=dots]').getAttribute('data-moving')).toBe('false');
    expect(await inColumn(picture, 'node-9')).toBeGreaterThan(0);
  },
);
