// Writes pictures of every view to target/e2e/screenshots/. Run it with `--project=screenshots`.

import { expect, test } from './support/cluster.mjs';
import { picture } from './support/test.mjs';

async function capture(page, name) {
  await page.mouse.move(0, 0);
  for (const [suffix, colorScheme, width, height] of [
    ['phone', 'light', 390, 844],
    ['dark', 'dark', 1440, 900],
    ['light', 'light', 1440, 900],
  ]) {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height });
    // Charts redraw once they have been measured.
    await page.waitForTimeout(500);
    await picture(page, `${name}-${suffix}`, { fullPage: suffix === 'phone' });
  }
}

test('the first screen', async ({ cluster, page }) => {
  await cluster.open('');
  await capture(page, 'first');
});

for (const nodes of [8, 48, 1_000]) {
  test(`every view with ${nodes} nodes`, async ({ cluster, page }) => {
    await cluster.open({ nodes, keys: 'sample', rate: 50, seconds: nodes > 100 ? 3 : 20 });
    await capture(page, `cluster-${nodes}`);
    for (const view of ['Plan', 'Compare', 'Learn']) {
      await cluster.role('link', view).click();
      if (view === 'Plan') {
        await cluster.click('Remove node-3');
        await cluster.click('Add node');
      }
      await page.waitForTimeout(1_000);
      await expect(page.getByRole('button', { name: 'Cancel' })).toHaveCount(0, { timeout: 300_000 });
      await capture(page, `${view.toLowerCase()}-${nodes}`);
    }
  });
}

test('a change, a crash and each tab', async ({ cluster, page }) => {
  await cluster.open({ keys: 'sample', rate: 50, seconds: 10 });
  await cluster.click('Add node');
  await cluster.finish();
  await cluster.playUntil(cluster.clock, /^[2-9]\d\./);
  await capture(page, 'change');
  await cluster.select('node-3');
  await cluster.click('Crash');
  await cluster.playUntil(cluster.selected, 'Down8');
  await capture(page, 'crash');
  await cluster.request('Get', 'semver');
  for (const tab of ['Request', 'Traffic', 'Keys', 'Settings']) {
    await cluster.tab(tab);
    await picture(page, tab.toLowerCase());
  }
  await cluster.role('slider', 'Time').fill('700');
  await cluster.tab('Nodes');
  await cluster.click('Add node');
  await cluster.playUntil(cluster.summary, /waiting for node-3|All 10 nodes are up. The fullest/);
  await picture(page, 'branch');
});
