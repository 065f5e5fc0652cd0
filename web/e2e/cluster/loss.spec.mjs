// Lost data and wrong reads.

import { expect, test } from '../support/cluster.mjs';
import { countKeys, equalNodes, place } from '../support/oracle.mjs';
import { expectAccessible } from '../support/test.mjs';
import { expectTruthful } from '../support/truth.mjs';

/**
 * @param {import('../support/cluster.mjs').Cluster} cluster
 * @param {string} node
 * @param {string} button
 */
async function act(cluster, node, button) {
  await cluster.select(node);
  await cluster.click(button, cluster.selected);
  await cluster.click('All nodes');
}

test(
  'wiping every disk loses every key, and the headline says so until it is dismissed',
  { tag: '@long' },
  async ({ cluster, page }) => {
    await cluster.open({ nodes: 3 });
    for (const node of ['node-1', 'node-2', 'node-3']) await act(cluster, node, 'Wipe disk');
    await cluster.click('Heal all');
    await cluster.playUntil(cluster.summary, 'All 3 nodes are up. 1,000 keys were lost.');
    expect(await expectTruthful(cluster)).toEqual({ keys: 0, lost: 1_000 });
    expect(await cluster.total('Copies')).toBe(0);
    await cluster.click('Add node');
    await cluster.finish();
    await expect(cluster.summary).toContainText('1,000 keys were lost.');
    await cluster.click('Dismiss the loss');
    await cluster.open(await cluster.copyLink());
    await expect(page.locator('.summary-text.good')).toContainText('All 4 nodes are up.');
  },
);

test('a link records a dismissed loss', { tag: '@long' }, async ({ cluster }) => {
  const actions = [{ Command: { Fault: { Wipe: 1 } } }, 'AcceptLoss'].map((action) => ({ at: 0, action }));
  await cluster.open({ nodes: 1, actions });
  expect(await expectTruthful(cluster)).toEqual({ keys: 0, lost: 0 });
});

test(
  'random wipes and repairs lose exactly the keys whose replicas were all empty',
  { tag: '@long' },
  async ({ cluster }) => {
    test.slow();
    const placed = place(equalNodes(5));
    /** @type {Set<string>} */
    const wiped = new Set();
    /** @type {Set<number>} */
    const lost = new Set();
    let seed = Number(process.env.RINGLAB_SEED ?? 31);
    await cluster.open({ nodes: 5, keys: 'sample' });
    for (let step = 1; step <= 12; step += 1) {
      seed = (seed * 48_271) % 2_147_483_647;
      if (step % 4 > 0) {
        const intact = Object.keys(equalNodes(5)).filter((node) => !wiped.has(node));
        const node = intact[seed % intact.length];
        await act(cluster, node, 'Wipe disk');
        wiped.add(node);
      } else if (step % 8 > 0) {
        await cluster.click('Heal all');
        await cluster.playUntil(cluster.summary, 'All 5 nodes are up.');
        wiped.clear();
      } else {
        await cluster.select([...wiped][0]);
        await cluster.click('Replace 3 nodes');
        await cluster.finish();
        wiped.clear();
      }
      placed.forEach(({ replicas }, index) => replicas.every((node) => wiped.has(node)) && lost.add(index));
      expect(await expectTruthful(cluster)).toEqual({ keys: 50_000 - lost.size, lost: lost.size });
      for (const { Node, Copies } of await cluster.rows()) {
        const holds = (/** @type {string[]} */ replicas, /** @type {number} */ index) =>
          replicas.includes(Node) && !lost.has(index);
        expect(Copies, Node).toBe(wiped.has(Node) ? '0' : countKeys(placed, holds));
      }
    }
    expect(lost.size).toBeGreaterThan(0);
  },
);

test('with R and W of 1, a stale read is counted and explained', { tag: '@long' }, async ({ cluster, page }) => {
  // The link fixes the time, because the last wrong read depends on it.
  const actions = [{ at: 0, action: { PacketLoss: 10 } }];
  await cluster.open({ rate: 50, keys: 10, seconds: 20, settings: { R: 1, W: 1 }, actions });
  await cluster.click('Explain the last wrong read');
  const explanation = cluster.role('region', 'Wrong read');
  await expect(explanation).toContainText(
    /a write was acknowledged by node-\d.* R \+ W = 2 does not exceed N = 3|sloppy quorum/,
  );
  // The last wrong read may have been answered by a stale replica or by an empty fallback.
  await expect(cluster.role('figure', 'Messages', explanation)).toContainText(/old version|not found/);
  await expectAccessible(page);
  await cluster.click('Close');
  await expect(cluster.field('Key')).toBeVisible();
});
