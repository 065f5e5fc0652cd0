// Challenges are played on the first screen, and their links are judged again.

import { deflateSync } from 'node:zlib';

import { expect, test } from './support/cluster.mjs';
import { linkText } from './support/run-link.mjs';
import { expectAccessible } from './support/test.mjs';

test('a solved challenge does not offer the dismissal that would fail it', { tag: '@long' }, async ({ cluster, page }) => {
  const act = async (node, fault) => {
    await page.locator(`#app [data-marker=${node}]`).click({ force: true });
    await cluster.click(fault, cluster.selected);
  };
  await cluster.open('#challenge/lost-write');
  await act('node3', 'Crash');
  await cluster.click('Put');
  await expect(page.locator('.key-result')).toContainText('Stored');
  await act('node1', 'Wipe disk');
  await act('node2', 'Wipe disk');
  await expect(cluster.role('region', 'Challenge')).toContainText('Solved · 3 of 3 actions');
  await expect(cluster.summary).toContainText('1 key was lost.');
  await expect(cluster.role('button', 'Dismiss the loss')).toHaveCount(0);
});

test('a solution is judged again when its link is opened, and an edited one fails', async ({ cluster, page }) => {
  const card = cluster.role('region', 'Challenge');
  const send = async (user, operation, value) => {
    await cluster.click(user);
    if (value) await cluster.role('textbox', 'Value').fill(value);
    await cluster.click(operation);
    await expect(page.locator('.key-result')).toContainText(new RegExp(`^${operation} city → (?!waiting)`));
  };
  await cluster.open({ view: 'learn/challenges' });
  await expectAccessible(page);
  await cluster.role('link', 'Start: Create siblings and merge them').click();
  await expect(card).toContainText('Not solved yet · 0 of 6 actions');
  await send('Ben', 'Get');
  await send('Ada', 'Put', 'Lisbon');
  await send('Ben', 'Put', 'Porto');
  await send('Ada', 'Get');
  await expect(card).toContainText('Now merge them.');
  await send('Ada', 'Put', 'Lisbon and Porto');
  await expect(card).toContainText('Solved · 5 of 6 actions');
  await expectAccessible(page);

  const link = await cluster.copyLink();
  await cluster.open(link);
  await expect(card).toContainText('Solved · 5 of 6 actions');
  const edited = JSON.parse(linkText(link));
  edited.spec.seed += 1;
  await cluster.open(`#v3.${deflateSync(JSON.stringify(edited)).toString('base64url')}`);
  await expect(card).toContainText('did not begin with the challenge’s cluster');
  await cluster.click('Start over');
  await expect(card).toContainText('Not solved yet · 0 of 6 actions');
});
