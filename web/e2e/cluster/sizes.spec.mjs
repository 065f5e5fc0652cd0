// The first screen on a phone and on a projector.

import { expect, test } from '../support/course.mjs';
import { expectLegible, fontSizes } from '../support/legible.mjs';

const CI = { tag: ['@long', '@ci'] };

test.use({ contextOptions: { reducedMotion: 'reduce' } });

/** Clicks where an element is now, without first scrolling it into view. */
async function tap(page, locator) {
  const { x, y, width, height } = await locator.boundingBox();
  await page.mouse.click(x + width / 2, y + height / 2);
}

test(
  'a phone shows the ring, the buttons and the headline at once, and what a tap opens',
  CI,
  async ({ cluster, page }) => {
    await page.setViewportSize({ width: 390, height: 664 });
    await cluster.open('');
    await cluster.click('12 words');
    await cluster.click('Add node');
    await expect(cluster.result).toContainText('2 keys moved');
    const parts = ['[data-layer=ranges]', '.membership', '.result-figure'];
    for (const part of parts) await expect(page.locator(part)).toBeInViewport({ ratio: 1 });
    await tap(page, page.locator('[data-marker=node4]'));
    await expect(cluster.selected).toBeInViewport({ ratio: 0.99 });
    await tap(page, page.locator('[data-layer=ring-names]').getByText('guava'));
    await expect(cluster.role('region', 'Selected key')).toBeInViewport({ ratio: 0.99 });
    await expectLegible(page);
  },
);

test('text grows with a large window, and is nowhere under 11 px', CI, async ({ cluster, course, page }) => {
  await page.setViewportSize({ width: 1920, height: 1080 });
  await cluster.open('');
  await cluster.click('12 words');
  await cluster.click('Add node');
  await expect(cluster.result).toContainText('2 keys moved');
  await course.select('node2');
  expect(Math.min(...(await page.evaluate(fontSizes)))).toBeGreaterThan(14);
  await expectLegible(page);
  await page.keyboard.press('Escape');
  for (const [width, height] of [
    [1366, 650],
    [390, 664],
  ]) {
    await page.setViewportSize({ width, height });
    for (const isComparing of [true, false]) {
      await cluster.role('switch', 'Compare with hash mod n').setChecked(isComparing);
      await expectLegible(page);
      expect(Math.min(...(await page.evaluate(fontSizes)))).toBeGreaterThanOrEqual(11);
    }
  }
});
