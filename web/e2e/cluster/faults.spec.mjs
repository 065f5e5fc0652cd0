// Faults, what they cost, and recovery.

import { expect, test } from '../support/cluster.mjs';
import { countKeys, equalNodes, place } from '../support/oracle.mjs';

test('the cost of a crash matches an independent count', { tag: ['@long', '@ci'] }, async ({ cluster }) => {
  const placed = place(equalNodes(8));
  const keysOn = (...nodes) => countKeys(placed, (replicas) => nodes.every((node) => replicas.includes(node)));
  await cluster.open({ keys: 'sample' });
  const before = await cluster.rows();
  // The second click lands on Restart, and must be ignored.
  await cluster.role('button', 'Crash node-3').dblclick({ delay: 100 });
  await expect(cluster.summary).toContainText('node-3 is down. Every key still has a quorum.');
  await expect(cluster.summary).toContainText(`${keysOn('node-3')} keys`);
  await cluster.click('Crash node-5');
  await expect(cluster.summary).toContainText(`2 of 8 nodes are down. ${keysOn('node-3', 'node-5')} keys`);
  await cluster.click('Heal all');
  await expect(cluster.summary).toContainText('All 8 nodes are up, but 2 are still starting.');
  await cluster.playUntil(cluster.summary, 'All 8 nodes are up.');
  expect(await cluster.rows()).toEqual(before);
});

test('each fault shows in the headline and has a button that ends it', async ({ cluster }) => {
  await cluster.open();
  await cluster.select('node-3');
  for (const [fault, status, remedy] of [
    ['Pause', 'node-3 is paused', 'Resume'],
    ['Slow', 'node-3 is slow', 'Full speed'],
    ['Partition', 'node-3 is partitioned', 'Reconnect'],
  ]) {
    await cluster.click(fault, cluster.selected);
    await expect(cluster.summary).toContainText(status);
    await cluster.click(remedy);
    await expect(cluster.summary).toContainText('All 8 nodes are up.');
  }
});

test('peers detect a crash, keep hints and hand them back', { tag: '@long' }, async ({ cluster }) => {
  await cluster.open({ rate: 20 });
  await cluster.select('node-3');
  await cluster.click('Crash');
  await cluster.playUntil(cluster.selected, 'Down7');
  await cluster.tab('Hints');
  await expect(cluster.selected).toContainText(/hold [1-9]\d* hints? for this one/);
  await cluster.click('Restart');
  await cluster.tab('Merkle');
  await expect(cluster.role('table', 'Merkle differences').getByText(/^[1-9]\d* of/)).not.toHaveCount(0);
  await cluster.tab('Hints');
  await cluster.playUntil(cluster.selected, 'hold 0 hints');
  await cluster.tab('Log');
  await expect(cluster.role('table', 'Write-ahead log')).toBeVisible();
  await cluster.tab('SSTables');
  await expect(cluster.selected).toContainText(/Memtable[1-9]|#\d/);
});

test('a blocked change names the node and offers the remedy', { tag: '@long' }, async ({ cluster }) => {
  await cluster.open();
  await cluster.click('Crash node-3');
  await cluster.click('Add node');
  await cluster.playUntil(cluster.summary, 'The change is waiting for node-3.');
  await expect(cluster.summary).toContainText('node-3 is down.');
  expect((await cluster.rows()).at(-1)).toMatchObject({
    Node: 'node-9',
    Keys: '0',
    Planned: expect.stringMatching(/^\+3\d\d$/),
  });
  await expect(cluster.report).toContainText('Data to transfer');
  await cluster.click('Restart node-3', cluster.summary);
  await cluster.playUntil(cluster.summary, 'All 9 nodes are up. The fullest');
  await expect(cluster.result).toContainText('Adding node-9 changed');
});

test(
  'a node that is removed while down is dead until the blocked change commits',
  { tag: '@long' },
  async ({ cluster, page }) => {
    await cluster.open();
    for (const button of ['Crash node-3', 'Crash node-5', 'Remove node-5']) await cluster.click(button);
    await cluster.playUntil(cluster.summary, 'The change is waiting for node-3.');
    await expect(cluster.summary).toContainText('2 of 8 nodes are down.');
    await expect(cluster.row('node-5')).toContainText('dead');
    await expect(page.locator('[data-node=node-5]')).toHaveAttribute('data-status', 'dead');
    await cluster.click('Restart node-3', cluster.summary);
    await cluster.playUntil(cluster.summary, 'All 7 nodes are up. The fullest');
    await expect(cluster.row('node-5')).toContainText('removed');
  },
);

test(
  'the virtual nodes can neither refill a wiped disk nor complete a blocked join',
  { tag: '@long' },
  async ({ cluster }) => {
    const slider = cluster.role('slider', 'Virtual nodes per node');
    const actions = [1, 2, 3].map((node) => ({ at: 0, action: { Command: { Fault: { Wipe: node } } } }));
    await cluster.open({ actions });
    await cluster.slide('Virtual nodes per node', 'ArrowLeft');
    await expect(cluster.summary).toContainText('restart or replace the wiped nodes first');
    await expect(slider).toHaveAttribute('aria-valuetext', '256');
    expect((await cluster.column('Copies')).slice(0, 3)).toEqual([0, 0, 0]);

    await cluster.open();
    await cluster.click('Crash node-3');
    await cluster.click('Add node');
    await cluster.click('Add node');
    await expect(cluster.summary).toContainText('Queued: Add 1 node.');
    await cluster.slide('Virtual nodes per node', 'ArrowLeft');
    await expect(cluster.summary).toContainText('Queued: Add 1 node, and 1 more.');
    await expect(cluster.row('node-9')).toContainText('joining');
  },
);

test('replacement refills a wiped node, and reports possible loss', { tag: '@long' }, async ({ cluster }) => {
  await cluster.open();
  await cluster.select('node-3');
  await cluster.click('Wipe disk');
  await cluster.click('Restart');
  await expect(cluster.summary).toContainText('node-3 is refilling.');
  await cluster.click('Replace');
  await cluster.finish();
  await expect(cluster.summary).toContainText('No data was lost.');
  expect(await cluster.total('Copies')).toBe(3 * 1_000);
  await cluster.click('Crash node-1');
  await cluster.select('node-2');
  await cluster.click('Replace 2 nodes');
  await cluster.finish();
  await expect(cluster.summary).toContainText('Recent writes may be lost');
});

test('the workload and network controls change what clients see', { tag: '@long' }, async ({ cluster }) => {
  await cluster.open();
  await cluster.tab('Traffic');
  await cluster.slide('Request rate', 'ArrowRight');
  await expect(cluster.summary).toContainText('Requests/s5');
  await cluster.click('Hot key');
  await cluster.slide("Hot key's share", 'End');
  await cluster.playUntil(cluster.summary, /busiest replica, with 33\./);
  await cluster.tab('Nodes');
  expect((await cluster.rows()).filter((row) => row.Requests !== '0.0%' && row.Requests !== '0%')).toHaveLength(3);
  await cluster.tab('Traffic');
  await cluster.slide('Extra delay', 'ArrowRight');
  await expect(cluster.summary).toContainText('messages take 1 ms longer');
  await cluster.slide('Packet loss', 'End');
  await cluster.playUntil(cluster.summary, 'of recent requests failed');
  await cluster.click('Heal all');
  await expect(cluster.role('slider', 'Packet loss')).toHaveValue('0');
});
