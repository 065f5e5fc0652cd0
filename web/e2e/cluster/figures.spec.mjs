// Compare and Details give each figure once, in words that a newcomer knows, and cut nothing off.

import { expect, test } from '../support/cluster.mjs';

const CI = { tag: ['@long', '@ci'] };

test.use({ viewport: { width: 1366, height: 650 } });

test('Compare sets the default ring beside a ring of one virtual node', CI, async ({ cluster, page }) => {
  await cluster.open({ view: 'compare', nodes: 4, virtualNodes: 1, keys: 'first' });
  const view = page.locator('#view-compare');
  await expect(view.locator('.plan-summary')).toContainText('More virtual nodes are enough', { timeout: 90_000 });
  const titles = await view.locator('.thumbnail .chart-title').allTextContents();
  expect(titles.slice(0, 2)).toEqual(['current ring (1 virtual node)', 'ring (160 virtual nodes)']);
  // One for each algorithm, the ideal, and what more virtual nodes move.
  expect((await view.innerText()).match(/\d\.\d%/g)).toHaveLength(titles.length + 2);
});

test('Details gives what a join moved once, and Find shows a key’s owner', CI, async ({ cluster, page }) => {
  await cluster.open({ nodes: 4, virtualNodes: 1, keys: 'first', settings: { N: 1, R: 1, W: 1 } });
  await cluster.click('Add node');
  await cluster.finish();
  const [moved] = (await cluster.result.locator('.result-figure').textContent()).split(' ');
  for (const [part, times] of [
    [cluster.summary, 0],
    [cluster.result, 1],
    [cluster.report, 0],
    // What the new node holds, and what it gained.
    [cluster.row('node-5'), 2],
  ]) {
    expect((await part.innerText()).split(moved)).toHaveLength(times + 1);
  }
  await expect(cluster.role('figure', 'Latency').locator('.time-readout span')).toHaveText(['median', 'p99']);

  await cluster.role('textbox', 'Find a key').fill('react');
  await cluster.click('Find');
  const owner = await cluster.role('list', 'Replicas').locator('bdi').textContent();
  await expect(page.locator('[data-layer=owner]')).toHaveAttribute('data-marker', owner);
  await expect.poll(() => page.locator('[data-layer=keys] [data-key]').count()).toBeGreaterThan(3);
});

test('the longest legend of Details is whole and in view', CI, async ({ cluster }) => {
  await cluster.open({ nodes: 5, virtualNodes: 4, settings: { N: 3, R: 2, W: 3, Strictness: 0 } });
  await cluster.click('Add node');
  await cluster.finish();
  for (const node of ['node-1', 'node-2']) await cluster.click(`Crash ${node}`);
  await cluster.role('switch', 'Show the last change').check();
  const legend = cluster.role('list', 'Legend');
  await expect(legend).toContainText(/Before the change.*Unreadable.*Unwritable.*Gossip/);
  await expect(legend).toBeInViewport({ ratio: 1 });
});
