// A handful of the user's own keys: their names in the picture, and where they are kept.

import { expect, test } from '../support/cluster.mjs';
import { WINDOWS, expectLegible } from '../support/legible.mjs';
import { expectAccessible } from '../support/test.mjs';

const LONG = { tag: '@long' };
const NAMES = '[data-layer=ring-names] text';

test.use({ contextOptions: { reducedMotion: 'reduce' } });

/**
 * @param {import('../support/cluster.mjs').Cluster} cluster
 * @param {string} text
 */
async function paste(cluster, text) {
  await cluster.open('');
  await cluster.click('Use my keys');
  await cluster.role('textbox', 'Keys to load').fill(text);
  await cluster.click('Load pasted keys');
}

test('pasted keys move by name, survive a reload, and enter a link only on request', async ({ cluster, page }) => {
  const moved = 'guava and lychee moved from node4 to node5.';
  await paste(cluster, 'apple\nguava\nlychee');
  await expect(page.locator(NAMES)).toHaveCount(3);
  await cluster.click('Add node');
  await expect(cluster.result).toContainText(moved);
  await page.locator(NAMES).getByText('guava').click({ force: true });
  await expect(page.locator('[data-layer=walk] .o-stop')).toHaveCount(1);
  await page.reload();
  await expect(cluster.result).toContainText(moved);

  const without = await cluster.copyLink();
  await cluster.click('Include my keys');
  const copied = async () => new URL(await page.evaluate(() => navigator.clipboard.readText())).hash;
  await expect.poll(copied).toMatch(/^#v9\./);
  await cluster.open(await copied());
  await expect(cluster.result).toContainText(moved);
  // A bookmark has the keys too, also after the page has rewritten its address.
  const opened = page.url();
  await cluster.click('Pause');
  await expect(page).not.toHaveURL(opened);
  await expect(page).toHaveURL(/#v9\./);
  await cluster.open(without);
  await expect(page.getByRole('alert')).toContainText('This link uses 3 keys');
});

test('other pasted keys do not pass for those of a link', LONG, async ({ cluster, page }) => {
  await paste(cluster, 'apple\nguava\nlychee');
  await expect(page.locator(NAMES)).toHaveCount(3);
  await cluster.click('Add node');
  const link = await cluster.copyLink();
  await paste(cluster, 'ada\nben\ncy');
  await expect(page.locator(NAMES)).toHaveCount(3);
  await cluster.paste(link);
  await expect(page.getByRole('alert')).toContainText('those in this tab differ');
  await cluster.click('Load the keys');
  await cluster.role('textbox', 'Keys to load').fill('ada\nben\ncy');
  await cluster.click('Load pasted keys');
  await expect(page.getByRole('alert')).toContainText('they are as many, but other keys');
  await cluster.click('Load the keys');
  await cluster.role('textbox', 'Keys to load').fill('lychee\napple\nguava');
  await cluster.click('Load pasted keys');
  await expect(cluster.result).toContainText('guava and lychee moved from node4 to node5.');
  await expect(page.getByRole('alert')).toBeHidden();
});

test(
  'Undo returns to pasted keys through several loads, and says when it unloads them',
  LONG,
  async ({ cluster, page }) => {
    await paste(cluster, 'apple\nguava\nlychee');
    await expect(page.locator(NAMES)).toHaveCount(3);
    for (const name of ['12 words', '5,000 keys']) {
      await cluster.click(name);
      await expect(cluster.role('button', name)).toHaveAttribute('aria-pressed', 'true');
    }
    for (const names of [12, 3, 0]) {
      await cluster.click('Undo');
      await expect(page.locator(NAMES)).toHaveCount(names);
    }
    await expect(cluster.result).toContainText('Undo unloaded your 3 keys');
    await cluster.role('switch', 'Details').check();
    await cluster.click('Redo');
    await expect(page.locator(NAMES)).toHaveCount(3);
  },
);

test('after Undo, the columns to choose from are those of the keys in use', LONG, async ({ cluster, page }) => {
  await paste(cluster, 'key,city\nada,Rome\nben,Rome');
  await expect(page.locator(NAMES)).toHaveCount(2);
  await cluster.role('textbox', 'Keys to load').fill('apple\nguava\nlychee');
  await cluster.click('Load pasted keys');
  await expect(page.locator(NAMES)).toHaveCount(3);
  await cluster.click('Undo');
  await cluster.click('Use my keys');
  await cluster.choose('Key column', 'city');
  await expect(page.locator(NAMES)).toHaveText(['Rome']);
});

test("a link's fingerprint answers the questions about its file", LONG, async ({ cluster, page }) => {
  const table = 'id,name\n7,Ann\n8,Bo';
  // A link to the table's names that records no choice of column.
  await paste(cluster, 'Ann\nBo');
  await expect(page.locator(NAMES)).toHaveCount(2);
  const link = await cluster.copyLink();
  await cluster.forget();
  await cluster.open(link);
  await cluster.click('Load the keys');
  await cluster.role('textbox', 'Keys to load').fill(table);
  await cluster.click('Load pasted keys');
  await expect(page.locator(NAMES)).toHaveCount(2);
  await expect(page.getByRole('alert')).toBeHidden();
});

test('a list on one line asks how many keys it is', LONG, async ({ cluster, page }) => {
  await paste(cluster, 'key, 42, carol');
  await cluster.click('Yes, 3 keys');
  await expect(page.locator(NAMES)).toHaveCount(3);
  await cluster.click('Load pasted keys');
  await cluster.click('No, one key');
  await expect(page.locator(NAMES)).toHaveText(['key, 42, carol']);
});

test('two dozen odd names stay text and never overlap', LONG, async ({ cluster, page }) => {
  const kinds = ['<img src=x>', 'W'.repeat(60), '東京タワー', 'שלום', 'Щёлково', 'a\u202eb'];
  await paste(cluster, JSON.stringify(Array.from({ length: 24 }, (_, index) => kinds[index % 6] + index)));
  await expect(page.locator(NAMES)).toHaveCount(24);
  await cluster.click('Pause');
  for (const [index, window] of WINDOWS.slice(0, 4).entries()) {
    await page.setViewportSize(window);
    await cluster.role('slider', 'Copies of each key').fill(String(index % 3));
    await cluster.click('Add node');
    await cluster.finish();
    await expectLegible(page);
    await expect(page.locator(NAMES)).toHaveCount(24);
  }
  await expect(page.locator('#app img')).toHaveCount(0);
  await expectAccessible(page);
});

test('a reload asks for a file that was too large to keep', LONG, async ({ cluster, page }) => {
  const keys = Array.from({ length: 12_000 }, (_, index) => `k${index}`.padEnd(200, 'x'));
  await cluster.open('');
  await expect(page).toHaveURL(/#v3\./);
  const before = page.url();
  await cluster.click('Use my keys');
  await page
    .getByLabel('Choose a file')
    .setInputFiles({ name: 'big.txt', mimeType: 'text/plain', buffer: Buffer.from(keys.join('\n')) });
  await expect(page).not.toHaveURL(before);
  await cluster.copyLink();
  await expect(page.locator('.link-note')).toContainText('leaves out your 12,000 keys');
  await page.reload();
  await expect(page.getByRole('alert')).toContainText('12,000 keys from big.txt');
  await cluster.click('Load the keys');
  await expect(page.getByText('Choose a file')).toBeVisible();
});

test('keys that differ only in the middle keep that part', LONG, async ({ cluster, page }) => {
  const ids = Array.from({ length: 12 }, (_, index) => String(10 + index));
  await paste(cluster, ids.map((id) => `tenant/europe-west/customer/${id}/profile/settings.json`).join('\n'));
  for (const names of [page.locator(NAMES), page.locator('[data-layer=column-names] text')]) {
    await expect(names).toHaveCount(12);
    expect((await names.allTextContents()).map((name) => name.replace(/\D/g, '')).sort()).toEqual(ids);
  }
});
