// Single requests: quorums, siblings and invalid input.

import { expect, test } from '../support/cluster.mjs';
import { replicasOf } from '../support/oracle.mjs';
import { expectWrong } from '../support/test.mjs';

test(
  'a request asks the preference list and needs a quorum or fallbacks',
  { tag: '@long' },
  async ({ cluster, page }) => {
    const replicas = replicasOf('semver');
    await cluster.open({ keys: 'sample' });
    await cluster.request('Get', 'semver');
    await expect(cluster.answer).toHaveText('Get semver → 2399072936');
    await expect(page.locator('.trace-steps')).toContainText(`${replicas.join(', ')} (needs 2)`);
    await expect(page.locator('.trace-steps')).toContainText(/1 of the 2 needed.*2 of the 2 needed.*Quorum.*Answer/);
    await expect(page.locator('.narration')).toBeVisible();
    await cluster.tab('Nodes');
    for (const node of replicas.slice(1)) await cluster.click(`Crash ${node}`);
    await cluster.request('Put', 'semver', 'new');
    await expect(cluster.answer).toHaveText('Put semver → Stored');
    await expect(cluster.controls).toContainText('Sloppy quorum, with node-');
    await cluster.tab('Settings');
    await cluster.choose('strictness', 'strict');
    await cluster.request('Get', 'semver');
    await expect(cluster.answer).toHaveText(/Failed: needed 2 answers, got 1|Refused: too few/);
  },
);

test('a failure names a slow node when a crash does not explain it', { tag: '@long' }, async ({ cluster, page }) => {
  const get = { Request: ['Ada', { Get: { key: [...Buffer.from('cart')] } }] };
  const actions = [{ Command: { Fault: { Crash: 1 } } }, { Slow: [2, 2_000] }, { Command: get }];
  await cluster.open({ nodes: 3, keys: 'none', seconds: 3, actions: actions.map((action) => ({ at: 1e6, action })) });
  await cluster.tab('Request');
  await expect(page.locator('.narration')).toContainText('node-1 is down, and none came from node-2 in time');
});

test('a value survives a removal, and its deletion can be undone', { tag: ['@long', '@ci'] }, async ({ cluster }) => {
  await cluster.open();
  await cluster.request('Put', 'semver', '<i>blue</i>');
  await cluster.tab('Nodes');
  await cluster.click(`Remove ${replicasOf('semver')[0]}`);
  await cluster.finish();
  await cluster.tab('Request');
  await expect(cluster.controls).toContainText('The ring has changed since this request.');
  await expect(cluster.field('Value')).toHaveValue('<i>blue</i>');
  await cluster.request('Get', 'semver');
  await expect(cluster.answer).toHaveText('Get semver → <i>blue</i>');
  await cluster.request('Delete', 'semver');
  await cluster.request('Get', 'semver');
  await expect(cluster.answer).toHaveText('Get semver → Not found');
  // The get, and then the delete.
  await cluster.click('Undo');
  await cluster.click('Undo');
  await cluster.request('Get', 'semver');
  await expect(cluster.answer).toHaveText('Get semver → <i>blue</i>');
  await cluster.enter('Key', '');
  await expectWrong(cluster.field('Key'), /empty/);
});

for (const [button, result] of [
  ['Keep bread', /→ bread$/],
  ['Put merged', /→ milk, bread$/],
]) {
  test(`concurrent writes leave siblings, which "${button}" resolves`, { tag: '@long' }, async ({ cluster }) => {
    await cluster.open();
    await cluster.request('Get', 'cart');
    await cluster.click('Ben');
    await cluster.request('Put', 'cart', 'milk');
    await cluster.click('Ada');
    await cluster.request('Put', 'cart', 'bread');
    await expect(cluster.answer).toContainText('alongside 1 sibling');
    await cluster.request('Get', 'cart');
    await expect(cluster.answer).toHaveText('Get cart → milk | bread');
    await cluster.click(button);
    await cluster.playUntil(cluster.answer, result);
  });
}
