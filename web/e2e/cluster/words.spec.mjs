// The twelve built-in words: their switch, their links, and what the picture says about each.

import { expect, test } from '../support/course.mjs';
import { expectLegible } from '../support/legible.mjs';
import { seahash } from '../support/oracle.mjs';
import { expectAccessible } from '../support/test.mjs';

const LONG = { tag: '@long' };

test.use({ viewport: { width: 1366, height: 650 }, contextOptions: { reducedMotion: 'reduce' } });

const names = (page, state = '') => page.locator(`[data-layer=ring-names] ${state && `[data-state=${state}]`} text`);

test.beforeEach(async ({ cluster, page }) => {
  await cluster.open('');
  await cluster.click('12 words');
  await expect(names(page)).toHaveCount(12);
});

test('the switch keeps the run and can be undone, and a link has the words', async ({ cluster, page }) => {
  await cluster.click('Add node');
  await expect(cluster.result).toContainText('2 keys moved');
  await cluster.click('5,000 keys');
  await expect(page.locator('[data-layer=centre]')).toHaveText('5,000keys on 5 nodes');
  await expect(cluster.result).toContainText('778 keys moved');
  await cluster.click('Undo');
  await expect(cluster.role('button', '12 words')).toHaveAttribute('aria-pressed', 'true');
  await cluster.click('Redo');
  await expect(cluster.result).toContainText('778 keys moved');
  await expect(cluster.role('button', 'Redo')).toHaveCount(0);
  await cluster.click('Undo');
  await cluster.open(await cluster.copyLink());
  await names(page).getByText('guava').click({ force: true });
  const strip = cluster.role('region', 'Selected key');
  await expect(strip).toContainText(/^guava is on node5\./);
  await expect(strip).toContainText('so it moved from node4 to node5.');
  await expect(strip).toBeInViewport({ ratio: 1 });
  await expectLegible(page);
});

test(
  'the comparison shows how a removal renumbers the nodes, and explains a selected word',
  { tag: ['@long', '@ci'] },
  async ({ cluster, course, page }) => {
    await expect(page.locator('[data-ring-share]')).toHaveCount(4);
    await cluster.click('Add node');
    await course.act('node2', 'Remove');
    await expect(cluster.result).toContainText('Removing node2 moved no other key');
    await cluster.role('switch', 'Compare with hash mod n').check();
    await expect(page.locator('[data-remainders=before] text')).toHaveText(['Hash mod 5, before', ...'01234']);
    await expect(page.locator('[data-remainders=after] text')).toHaveText(['Hash mod 4, after', ...'0–123']);
    const modulo = cluster.role('figure', 'hash mod n');
    const tiles = modulo.locator('.o-tile:not([data-look=vacated]) text');
    await expect(tiles).toHaveCount(12);
    for (const word of await tiles.allTextContents()) {
      await tiles.getByText(word, { exact: true }).click({ force: true });
      const [old, now] = [5n, 4n].map((nodes) => Number(seahash(word) % nodes));
      const [from, to] = [old + 1, [1, 3, 4, 5][now]];
      await expect(page.locator('.comparison-caption')).toHaveText(
        `${word} ${from === to ? 'stays' : 'moves'} under hash mod n: ` +
          `its hash mod 5 = ${old} meant node${from}, and mod 4 = ${now} means node${to}.`,
      );
    }
  },
);

test('a comparison with nothing to show says so, and a request ends it', LONG, async ({ cluster, page }) => {
  const compare = cluster.role('switch', 'Compare with hash mod n');
  await cluster.slide('Virtual nodes per node', 'ArrowRight');
  await compare.check();
  await expect(page.getByText('Nothing to compare until you add or remove a node.')).toBeInViewport();
  await cluster.click('Add node');
  await expect(cluster.role('figure', 'hash mod n')).toBeVisible();
  await cluster.click('Put');
  await expect(page.locator('.narration')).toContainText('The put succeeded');
  await compare.check();
  await expect(cluster.role('figure', 'hash mod n')).toBeVisible();
});

test('unreadable and unwritable words differ, and the legend is in view', LONG, async ({ cluster, course, page }) => {
  await cluster.role('slider', 'Copies of each key').fill('1');
  await expect(cluster.result).toContainText('12 copies made');
  for (const node of ['node2', 'node3']) await course.act(node, 'Crash');
  await expect(names(page, 'no-quorum')).toHaveText(['apple', 'plum']);
  await expect(names(page, 'read-only')).toHaveCount(6);
  await expect(cluster.role('list', 'Legend')).toContainText(/Unreadable.*Unwritable/);
  await expect(cluster.role('list', 'Legend')).toBeInViewport({ ratio: 1 });
  await expectLegible(page);
});

test('waiting and lost words are drawn as the result names them', LONG, async ({ cluster, course, page }) => {
  await course.act('node3', 'Crash');
  await page.keyboard.press('Escape');
  const slider = cluster.role('slider', 'Copies of each key');
  const place = await slider.boundingBox();
  await cluster.click('Add node');
  await expect(cluster.result).toContainText('guava and lychee will move');
  await expect(page.locator('.o-tile[data-look=waiting]')).toHaveText(['lychee', 'guava']);
  await expect(page.locator('[data-look=moved]')).toHaveCount(0);
  expect((await slider.boundingBox()).y, 'the notice moves no slider').toBeCloseTo(place.y, 0);
  await cluster.click('Undo', page.locator('.membership'));
  await course.act('node3', 'Wipe disk');
  await expect(cluster.result).toContainText('apple and plum are gone.');
  await expect(names(page, 'lost')).toHaveText(['apple', 'plum']);
  await names(page).getByText('plum').click({ force: true });
  await expect(cluster.role('region', 'Selected key')).toContainText('plum is lost.');
  await expectAccessible(page);
});

test('writes that reach a joining node move no word while its join waits', LONG, async ({ cluster, page }) => {
  const commands = [{ Fault: { Crash: 1 } }, { Add: [{ name: null, weight: 1_000, zone: null }] }];
  const actions = commands.map((Command) => ({ at: 0, action: { Command } }));
  await cluster.open({ view: 'cluster?simple', keys: 'words', nodes: 4, rate: 50, seconds: 15, actions });
  await expect(cluster.result).toContainText('is waiting');
  await expect(page.locator('.o-tile[data-look=waiting]')).toHaveCount(parseInt(await cluster.result.textContent()));
  await expect(page.locator('[data-look=moved], [data-look=vacated]')).toHaveCount(0);
  await expect(page.locator('[data-count=node-5]')).toHaveText('0');
});

test('Compare recommends nothing from twelve keys', LONG, async ({ cluster, page }) => {
  await cluster.role('link', 'Compare').click();
  await expect(page.locator('#view-compare')).toContainText('With so few keys, chance decides');
  await expect(page.locator('#view-compare')).not.toContainText(
    /which this system offers|that this system offers|The catch with/,
  );
});

test('the legend does not deny the sloppy quorum that serves a word', LONG, async ({ cluster }) => {
  const actions = [1, 2].map((Crash) => ({ at: 0, action: { Command: { Fault: { Crash } } } }));
  await cluster.open({ view: 'cluster?simple', keys: 'words', nodes: 5, seconds: 2, actions });
  await expect(cluster.result).toContainText('other nodes serve their reads and writes');
  await expect(cluster.role('list', 'Legend')).toContainText('No strict quorum for reads');
});
