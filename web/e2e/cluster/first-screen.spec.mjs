// The Cluster view without its details: what a first visit shows, and its suggested steps.

import { expect, test } from '../support/cluster.mjs';
import { DOTS, dots, inColumn, landed } from '../support/dots.mjs';
import { seahash, splitMix } from '../support/oracle.mjs';
import { expectAccessible } from '../support/test.mjs';

const NODES = ['node1', 'node2', 'node3', 'node4'];

const pictureOf = (page) => page.locator('#app .ownership-stage');
const guideOf = (cluster) => cluster.role('region', 'Next step');

async function clickMarker(page, name) {
  const { x, y, width, height } = await page.locator(`[data-marker=${name}]`).boundingBox();
  await page.mouse.click(x + width / 2, y + height / 2);
}

/** Returns the nodes in the order in which a clockwise walk from `key` meets them. */
function clockwiseFrom(key) {
  const distance = (name) => BigInt.asUintN(64, splitMix(seahash(name), 0) - seahash(key));
  return NODES.toSorted((one, other) => (distance(one) < distance(other) ? -1 : 1));
}

test('a first visit shows one large picture and few controls, and walks a typed key to its replicas', async ({ cluster, page }) => {
  await page.setViewportSize({ width: 1440, height: 900 });
  await cluster.open('');
  await expect(cluster.role('heading', 'Consistent hashing')).toBeVisible();
  await expect(page.locator('[data-layer=markers] [data-marker]')).toHaveCount(NODES.length);
  const { width, height } = await page.locator('[data-layer=ranges]').boundingBox();
  expect(Math.min(width, height)).toBeGreaterThanOrEqual(640);
  expect(await page.locator(':is(a, button, input, select, [tabindex="0"]):visible').count()).toBeLessThanOrEqual(20);

  await cluster.role('textbox', 'Find a key').fill('react');
  await expect(cluster.role('list', 'Replicas').locator('bdi')).toHaveText(clockwiseFrom('react').slice(0, 3));
  await expect(page.locator('[data-layer=walk] text')).toHaveText(['primary', 'replica', 'replica']);
  await expectAccessible(page);
});

for (const [colorScheme, width, height] of [['light', 1440, 900], ['dark', 390, 844]]) {
  test(`the suggested steps lead from a join to hinted handoff, ${colorScheme} at ${width} px`, { tag: '@long' }, async ({ cluster, page }) => {
    const [picture, guide] = [pictureOf(page), guideOf(cluster)];
    const follow = async (name) => {
      await expect(cluster.role('button', name, guide)).toBeInViewport({ ratio: 1 });
      expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(width);
      await cluster.click(name, guide);
    };
    await page.setViewportSize({ width, height });
    await page.emulateMedia({ colorScheme });
    await cluster.open('');
    await expect(picture.getByRole('img')).toBeInViewport({ ratio: 1 });
    await follow('Add a node');
    await expect(cluster.summary).toContainText('Adding node5 changed the primary');
    const [share] = /[\d.]+%/.exec(await cluster.summary.textContent());

    await follow('Compare with hash mod n');
    await expect(cluster.role('figure', 'Consistent hashing')).toContainText(`${share} of the keys move`);
    for (const name of ['Consistent hashing', 'hash mod n']) {
      const figure = cluster.role('figure', name);
      await landed(figure);
      const heading = Number.parseFloat(await figure.locator('strong').textContent()) / 100;
      expect((await dots(figure, 'column', 'moved')).length / DOTS).toBeCloseTo(heading, 1);
    }
    await expectAccessible(page);
    await cluster.role('button', 'Replay').click();
    await expect(page.locator('.side-by-side [data-moving=true]')).toHaveCount(2);

    await follow('Use 64 virtual nodes');
    await expect(picture).toBeVisible();
    await expect.poll(() => inColumn(picture, 'node1')).toBeLessThan(DOTS / 4);
    await follow('Crash node1');
    await expect(picture.locator('[data-hints]')).toHaveCount(4);
    await expect(guide).toContainText('is a hint');
    await follow('Restart node1');
    // Hints are the only traffic that this picture shows.
    await page.waitForFunction(() => {
      const canvas = document.querySelector('.ownership-surface canvas');
      return canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height).data.some(Boolean);
    });
    await expect(picture.locator('[data-hints]')).toHaveCount(0);
    await follow('Open the lessons');
    await expect(page.locator('#view-learn')).toBeVisible();
  });
}

test('a node is broken on the picture, and lost keys stay until the loss is dismissed', { tag: '@long' }, async ({ cluster, page }) => {
  const picture = pictureOf(page);
  await cluster.open('');
  await cluster.click('Pause');
  await clickMarker(page, 'node4');
  for (const [fault, status, remedy] of [['Partition', 'partitioned', 'Reconnect'], ['Crash', 'crashed', 'Restart']]) {
    await cluster.click(fault, cluster.selected);
    await expect(picture.locator('[data-node=node4]')).toHaveAttribute('data-status', status);
    await cluster.click(remedy, cluster.selected);
  }
  const owned = await inColumn(picture, 'node1');
  // The three replicas of node1's keys.
  for (const name of ['node1', 'node3', 'node2']) {
    await clickMarker(page, name);
    await expect(cluster.selected).toContainText(name);
    await cluster.click('Wipe disk', cluster.selected);
  }
  await expect.poll(() => inColumn(picture, 'node1')).toBe(0);
  const crosses = (await picture.locator('[data-layer=lost] path').getAttribute('d')).split('M').length - 1;
  expect(Math.abs(crosses / 2 - owned)).toBeLessThanOrEqual(1);
  await cluster.click('Dismiss the loss');
  await expect(picture.locator('[data-layer=lost] path')).toHaveCount(0);
  await cluster.click('Remove', cluster.selected);
  await expect(picture.locator('[data-node=node2]')).toHaveAttribute('data-status', 'dead');
});

test('the Details switch is remembered, kept by a reload, and on for other links', { tag: '@long' }, async ({ cluster, page }) => {
  const details = cluster.role('switch', 'Details');
  await cluster.open();
  await expect(cluster.table).toBeVisible();
  await cluster.open('');
  await expect(details).not.toBeChecked();
  await expect(page).toHaveURL(/#v3\./);
  await page.reload();
  await cluster.idle();
  await expect(guideOf(cluster)).toBeVisible();
  await details.check();
  await cluster.open('');
  await expect(cluster.table).toBeVisible();
});

test('the picture is shown, marked as loading, before any WebAssembly arrives', { tag: '@long' }, async ({ cluster, page }) => {
  let release;
  const held = new Promise((resolve) => (release = resolve));
  await page.context().route('**/*.wasm', (route) => held.then(() => route.continue()));
  await page.setViewportSize({ width: 1440, height: 900 });
  await page.goto('./', { waitUntil: 'commit' });
  const prerendered = page.locator('#starting .prerendered-wide');
  await expect(prerendered).toBeVisible();
  await expect(page.locator('#starting .headline')).toHaveText('Loading the simulator…');
  const before = await dots(prerendered, 'column');
  expect(before).toHaveLength(DOTS);

  release();
  await cluster.idle();
  await expect(page.locator('#starting')).toHaveCount(0);
  await expect.poll(() => dots(pictureOf(page), 'column')).toEqual(before);
});
