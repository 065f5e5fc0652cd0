// Keyboard use, themes, small screens and axe.

import { expect, test } from '../support/cluster.mjs';
import { expectAccessible } from '../support/test.mjs';

for (const [colorScheme, width] of [
  ['light', 1440],
  ['dark', 390],
]) {
  test(`every tab fits and passes axe at ${width} px, ${colorScheme}`, { tag: '@long' }, async ({ cluster, page }) => {
    test.slow();
    const check = async () => {
      await page.evaluate(() => window.scrollTo(0, 0));
      await expectAccessible(page);
      expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(width);
    };
    await page.setViewportSize({ width, height: 900 });
    await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' });
    await cluster.open({ rate: 5, seconds: 3 });
    await cluster.add({ name: 'long-name-'.repeat(12) });
    await check();
    await cluster.finish();
    await cluster.select('node-3');
    await cluster.click('Crash');
    await check();
    await cluster.request('Put', 'cart', 'milk');
    for (const tab of ['Request', 'Traffic', 'Keys', 'Settings']) {
      await cluster.tab(tab);
      await check();
    }
  });
}

test('the ring keeps its place on a laptop screen', { tag: '@long' }, async ({ cluster, page }) => {
  await page.setViewportSize({ width: 1440, height: 900 });
  await cluster.open();
  const box = await page.locator('.cluster-ring').boundingBox();
  expect(box.height).toBeGreaterThan(520);
  await cluster.click('Add node');
  await cluster.click('Crash node-3');
  await cluster.tab('Settings');
  expect(await page.locator('.cluster-ring').boundingBox()).toEqual(box);
  await expect(page.getByText('Who gave keys to whom')).toBeInViewport();
});

test(
  'the keyboard reaches the controls and never loses the focus',
  { tag: ['@long', '@ci'] },
  async ({ cluster, page }) => {
    const press = async (...keys) => {
      for (const key of keys) await page.keyboard.press(key);
      await cluster.idle();
    };
    await cluster.open();
    await press('Tab', 'Enter', 'ArrowRight');
    await expect(cluster.role('tab', 'Traffic')).toBeFocused();
    await expect(page.locator(':focus')).toHaveCSS('outline-style', 'solid');
    await press('Home');
    await cluster.role('button', 'Add node').press('Enter');
    await cluster.role('button', 'Finish now').press('Enter');
    await expect(cluster.summary).toBeFocused();
    await press('Control+z');
    await expect(cluster.summary).toContainText('All 8 nodes');
    await press('Control+Shift+z', 'a', 'f');
    await expect(cluster.result).toContainText('Adding node-10 changed');
    await cluster.role('button', 'node-2', cluster.table).press('Enter');
    await expect(cluster.role('button', 'All nodes')).toBeFocused();
    await press('Tab', 'Enter', 'Escape');
    await expect(cluster.summary).toContainText('node-2 is down.');
    await expect(cluster.role('button', 'node-2', cluster.table)).toBeFocused();
    await press('p', '/');
    await expect(cluster.field('Key')).toBeFocused();
    await press('Control+a', 'a', 'Enter');
    await expect(cluster.answer).toHaveText('Get a → Not found');
  },
);

test(
  'preferences follow the system until chosen, and then persist',
  { tag: ['@long', '@ci'] },
  async ({ cluster, page }) => {
    await page.emulateMedia({ colorScheme: 'dark', reducedMotion: 'reduce' });
    await cluster.open();
    await expect(page.locator('html')).toHaveCSS('color-scheme', 'dark');
    await expect(cluster.role('button', 'Step')).toHaveCSS('transition-duration', '0s');
    await page.keyboard.type('t?');
    await page.getByLabel('Enable single-key shortcuts').uncheck();
    await page.keyboard.press('Escape');
    await expect(page.getByRole('dialog')).toBeHidden();
    await cluster.open();
    await page.keyboard.press('t');
    await expect(page.locator('html')).toHaveCSS('color-scheme', 'light');
    await page.emulateMedia({ forcedColors: 'active' });
    await expect(cluster.role('button', 'Load')).toHaveCSS('outline-style', 'solid');
  },
);
