// Changing settings on a running cluster.

import { expect, test } from '../support/cluster.mjs';
import { expectWrong } from '../support/test.mjs';

test.beforeEach(async ({ cluster }) => {
  await cluster.open({ nodes: 5 });
  await cluster.tab('Settings');
});

test('raising N makes copies, up to the number of nodes', async ({ cluster }) => {
  await cluster.enter('n', '8');
  await expect(cluster.role('group', 'n')).toContainText('still 3');
  await cluster.finish();
  await expect(cluster.result).toContainText('2,000 copies made');
  await expect(cluster.role('group', 'n')).toContainText('5 in effect');
  await expect(cluster.controls).toContainText('R + W = 4 ≤ N = 5: a read may miss the latest write');
  expect(await cluster.total('Copies')).toBe(5_000);
});

test('a rebuild is not reported as a move', { tag: '@long' }, async ({ cluster }) => {
  const field = cluster.role('textbox', 'Virtual nodes per node');
  await field.fill('1025');
  await field.press('Enter');
  await expectWrong(field, /from 1 to 1,024/);
  await field.fill('150');
  await field.press('Enter');
  await cluster.tab('Nodes');
  await expect(cluster.report).toContainText('750 virtual nodes');
  await expect(cluster.summary).toContainText('over its fair share');
});

test('a setting reaches a crashed node after its restart, and can be undone', { tag: '@long' }, async ({ cluster }) => {
  await cluster.tab('Nodes');
  await cluster.click('Crash node-3');
  await cluster.tab('Settings');
  await cluster.choose('merge', 'last-writer-wins');
  await cluster.playUntil(cluster.controls, 'epoch 1 has reached 4 of 5 nodes');
  await cluster.click('Heal all');
  await cluster.playUntil(cluster.controls, 'epoch 1 has reached 5 of 5 nodes');
  await cluster.click('Undo');
  await expect(cluster.controls).toContainText('epoch 1 has reached 4 of 5 nodes');
  await cluster.click('Undo');
  await expect(cluster.role('combobox', 'merge')).toHaveValue('siblings');
});

test('a setting above level 1 can be changed, and a link keeps it', { tag: '@long' }, async ({ cluster }) => {
  await cluster.enter('sibling-bytes-max', '2 MiB');
  await cluster.playUntil(cluster.controls, 'epoch 1 has reached 5 of 5 nodes');
  const link = await cluster.copyLink();
  expect(link).toContain('#v5.');
  await cluster.click('Undo');
  await expect(cluster.field('sibling-bytes-max')).toHaveValue('8 MiB');
  await cluster.open(link);
  await cluster.tab('Settings');
  await expect(cluster.field('sibling-bytes-max')).toHaveValue('2 MiB');
});

test('a cluster with fewer nodes than N says how many copies it keeps', { tag: '@long' }, async ({ cluster }) => {
  await cluster.enter('n', '8');
  await cluster.finish();
  await expect(cluster.summary).toContainText('each key has at most 5 copies.');
});

test('settings state their bounds and refuse other values', { tag: '@long' }, async ({ cluster, page }) => {
  await expect(page.locator('.setting')).toHaveCount(31);
  await expect(cluster.role('group', 'hint-lifetime')).toContainText('1 ms – 365 d. Default: 3 h (Cassandra');
  for (const [name, value, reason] of [
    ['Seed', '1.5', /whole number/],
    ['n', '9', /from 1 to 8/],
    ['r', '4', /at most 3, which is n/],
    ['request-deadline', '3 parsecs', /cannot parse "3 parsecs"/],
    ['bucket-count', '1000', /power of two/],
    ['hint-lifetime', '10 d', /tombstone-grace/],
  ]) {
    await cluster.enter(name, value);
    await expectWrong(cluster.field(name), reason);
    await cluster.field(name).press('Escape');
    await expect(cluster.controls.getByRole('alert')).toBeHidden();
  }
  await expect(cluster.role('button', 'Undo')).toBeDisabled();
});
