// Records the manual's screenshots in docs/dashboard/. It needs ImageMagick's `convert`.
// After `cargo xtask build`, run:
//   npx playwright test --config web/e2e/playwright.config.mjs --project=screenshots manual

import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

import { expect, test } from './support/course.mjs';

test.use({ viewport: { width: 1440, height: 900 }, contextOptions: { reducedMotion: 'reduce' } });

/** Saves the window with a palette, which keeps the file small. */
async function capture(page, name) {
  const output = fileURLToPath(new URL(`../../docs/dashboard/${name}.png`, import.meta.url));
  await page.mouse.move(0, 0);
  // Charts redraw once they have been measured.
  await page.waitForTimeout(1_000);
  execFileSync('convert', ['-', '+dither', '-colors', '255', output], { input: await page.screenshot() });
}

test('a join with the twelve words', async ({ cluster, page }) => {
  await cluster.open('');
  await cluster.click('12 words');
  await cluster.click('Add node');
  await expect(cluster.result).toContainText('2 keys moved');
  await expect(cluster.role('button', 'Finish now')).toBeHidden();
  await page.locator('[data-layer=ring-names]').getByText('guava').click({ force: true });
  await expect(cluster.role('region', 'Selected key')).toBeVisible();
  await capture(page, 'join');
});

test('Details after a join', async ({ cluster, page }) => {
  await cluster.open('');
  await cluster.role('switch', 'Details').check();
  await expect(cluster.clock).toContainText(/^[2-9]\./);
  await cluster.click('Add node');
  await expect(cluster.result).toContainText('778 keys moved');
  await expect(cluster.clock).toContainText(/^1\d\./);
  await capture(page, 'details');
});

test('a hot key in the course', async ({ cluster, course, page }) => {
  await cluster.open('#learn/virtual-nodes/2');
  await course.guide.getByRole('button', { name: 'No', exact: true }).click();
  await course.action.click();
  await expect(course.guide).toContainText('As you predicted');
  await capture(page, 'course');
});
