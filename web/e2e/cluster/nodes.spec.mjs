// The node table, membership changes and undo.

import { expect, test } from '../support/cluster.mjs';
import { countKeys, equalNodes, place } from '../support/oracle.mjs';
import { expectWrong } from '../support/test.mjs';

async function expectCounts(cluster, weights) {
  const placed = place(weights);
  const expected = Object.keys(weights).map((name) => ({
    Node: name,
    Keys: countKeys(placed, ([primary]) => primary === name),
    Copies: countKeys(placed, (replicas) => replicas.includes(name)),
  }));
  expect((await cluster.rows()).filter((row) => row.Status !== 'removed')).toMatchObject(expected);
  return placed;
}

test('keys, copies and moves match an independent count', async ({ cluster }) => {
  await cluster.open({ keys: 'sample' });
  const before = await expectCounts(cluster, equalNodes(8));
  const excess = (Math.max(...(await cluster.column('Copies'))) / 18_750 - 1) * 100;
  await expect(cluster.summary).toContainText(`${excess.toFixed(1)}% over its fair share`);

  await cluster.add({ name: 'big', weight: '2.5' });
  await expect(cluster.row('big')).toContainText('joining');
  await cluster.finish();
  const weights = { ...equalNodes(8), big: 2.5 };
  const after = await expectCounts(cluster, weights);
  const moved = countKeys(after, ([primary], index) => primary !== before[index].replicas[0]);
  await expect(cluster.result).toContainText(`changed the primary of ${moved} keys`);
  await expect(cluster.result).toContainText(`${countKeys(after, (nodes) => nodes.includes('big'))} copies moved`);
  expect(await cluster.total('Change')).toBe(0);

  await cluster.click('Remove node-3');
  await expect(cluster.row('node-3')).toContainText('leaving');
  await cluster.finish();
  delete weights['node-3'];
  await expectCounts(cluster, weights);
  await expect(cluster.summary).toContainText(/big is the primary for the most requests .* its weight is 2\.5/);
});

test('changes queue, finish in order, and can be undone and redone', async ({ cluster }) => {
  await cluster.open();
  const original = await cluster.column('Keys');
  await cluster.click('Add with options');
  await cluster.enter('Number of nodes', '2');
  await cluster.select('node-2');
  await cluster.enter('Weight', '2');
  await cluster.enter('Zone', 'east');
  await expect(cluster.summary).toContainText('Queued: Reweight node-2 to 2, and 1 more.');
  await expect(cluster.selected.getByTitle('Queued behind')).toHaveCount(2);
  await cluster.finish();
  await expect(cluster.result).toContainText('Changing the zone of node-2 copied nothing');
  await cluster.click('All nodes');
  await cluster.click('Layout');
  expect((await cluster.rows())[1]).toMatchObject({ Zone: 'east', Weight: '2', 'Virtual nodes': '512' });
  await cluster.click('Load');
  for (let step = 0; step < 3; step += 1) await cluster.click('Undo');
  expect(await cluster.column('Keys')).toEqual(original);
  await expect(cluster.role('button', 'Undo')).toBeDisabled();
  await cluster.click('Redo');
  await expect(cluster.report).toContainText('10 nodes');
});

test('sorting and removal leave every node its colour', { tag: '@long' }, async ({ cluster }) => {
  await cluster.open();
  const colour = await cluster.row('node-5').getAttribute('style');
  const ascending = (await cluster.column('Keys')).sort((one, other) => one - other);
  await cluster.click('Keys', cluster.table);
  expect(await cluster.column('Keys')).toEqual(ascending.toReversed());
  await cluster.click('Keys', cluster.table);
  expect(await cluster.column('Keys')).toEqual(ascending);
  await cluster.select('node-4');
  await cluster.click('Remove');
  await cluster.finish();
  await expect(cluster.row('node-5')).toHaveAttribute('style', colour);
});

test('invalid edits are refused beside their field, and names stay text', { tag: '@long' }, async ({ cluster }) => {
  await cluster.open({ nodes: 1 });
  for (const [label, node, reason] of [
    ['Name', { name: 'node-1' }, /already exists/],
    ['Name', { name: 'n'.repeat(129) }, /the limit is 128/],
    ['Name', { name: 'a\u0007b' }, /control character/],
    ['Weight', { weight: 'NaN' }, /a number from 0/],
    ['Zone', { zone: 'z'.repeat(65) }, /the limit is 64/],
  ]) {
    await cluster.add(node);
    await expectWrong(cluster.field(label), reason);
  }
  await cluster.click('Remove node-1');
  await expect(cluster.controls.getByRole('alert')).toContainText('The last storage node, node-1');
  await cluster.select('node-1');
  await cluster.enter('Weight', '-1');
  await expectWrong(cluster.field('Weight'), /a number from 0/);
  await cluster.enter('Weight', '0');
  await expectWrong(cluster.field('Weight'), /The last storage node/);
  await cluster.field('Weight').press('Escape');
  await expect(cluster.field('Weight')).toHaveValue('1');
  await cluster.click('All nodes');
  await cluster.add({ name: '<b>bold</b>' });
  await expect(cluster.result).toContainText('Adding <b>bold</b>');
});

test('the table scrolls through 1,000 nodes, and one more is refused', { tag: '@long' }, async ({ cluster, page }) => {
  await cluster.open({ nodes: 1_000, virtualNodes: 3 });
  await expect(cluster.table).toHaveAttribute('aria-rowcount', '1001');
  await page.locator('#node-table').evaluate((list) => list.scrollTo(0, list.scrollHeight));
  await expect(cluster.row('node-1000')).toBeInViewport();
  expect((await cluster.rows()).length).toBeLessThan(50);
  await cluster.click('Add node');
  await expect(cluster.controls.getByRole('alert')).toContainText('expected 1 to 1000');
});

test('a full queue of changes is explained', { tag: '@long' }, async ({ cluster, page }) => {
  await cluster.open({ virtualNodes: 3 });
  await page.keyboard.type('a'.repeat(65));
  await expect(cluster.controls.getByRole('alert')).toContainText('64 changes are already queued');
  await expect(cluster.role('button', 'Add node')).toBeDisabled();
});

test('a double click adds one node', { tag: ['@long', '@ci'] }, async ({ cluster }) => {
  await cluster.open({ nodes: 3 });
  await cluster.role('button', 'Add node').dblclick({ delay: 100 });
  await cluster.finish();
  await expect(cluster.summary).toContainText('All 4 nodes');
});
