// Plays each lesson and checks its numbers against a ring that shares no code with the product.

import { LESSONS, test } from './support/learn.mjs';
import { seahash, splitMix } from './support/oracle.mjs';
import { expect, expectAccessible } from './support/test.mjs';

const range = (length, item) => Array.from({ length }, (_, index) => item(index));
const numberedKeys = (count) => range(count, (index) => `key-${index}`);
const names = (letters) => [...letters].map((letter) => `node-${letter}`);

/** Returns a function from a key to its first `count` distinct nodes, clockwise. */
function ring(letters, pointsPerNode) {
  const points = names(letters)
    .flatMap((name) => range(pointsPerNode, (index) => ({ name, token: splitMix(seahash(name), index) })))
    .sort((one, other) => (one.token < other.token ? -1 : 1));
  return (key, count = 1) => {
    const token = seahash(key);
    const first = points.findIndex((point) => point.token >= token);
    const nodes = new Set();
    for (let next = Math.max(first, 0); nodes.size < count; next += 1) nodes.add(points[next % points.length].name);
    return [...nodes];
  };
}

function busiest(letters, pointsPerNode, keys, unit) {
  const nodesOf = ring(letters, pointsPerNode);
  const owners = keys.flatMap((key) => nodesOf(key));
  const most = Math.max(...names(letters).map((name) => owners.filter((owner) => owner === name).length));
  const factor = ((most * letters.length) / keys.length).toFixed(2);
  return `${most.toLocaleString('en')} of ${keys.length.toLocaleString('en')} ${unit}, ${factor}×`;
}

test('modulo moves more keys than a ring', async ({ learn }) => {
  const keys = 'banana cherry date fig grape guava kiwi lemon lime mango olive plum'.split(' ');
  const byModulo = (letters, key) => names(letters)[Number(seahash(key) % BigInt(letters.length))];
  const byRing = (letters, key) => ring(letters, 1)(key)[0];
  await learn.open('ring');
  for (const [action, before, after] of [
    ['Add a fourth node', 'abc', 'abcd'],
    ['Remove node-b', 'abcd', 'acd'],
  ]) {
    await learn.press(action);
    const moved = (owner) => keys.filter((key) => owner(before, key) !== owner(after, key)).length;
    await expect(learn.result).toContainText(`moved ${moved(byModulo)} of 12 keys. The ring moved ${moved(byRing)}.`);
    await expect(learn.view.locator('[data-moved=true]')).toHaveCount(moved(byRing));
    for (const key of keys) {
      await expect(learn.itemsOn(byModulo(after, key))).toContainText([key]);
      await expect(learn.view.locator(`[data-key=${key}]`)).toHaveAttribute('data-moved', String(byRing(before, key) !== byRing(after, key)));
    }
  }
});

test('virtual nodes even out the keys', async ({ learn }) => {
  await learn.open('virtual-nodes');
  for (const points of [1, 16, 256]) {
    if (points > 1) await learn.press(`Use ${points} points`);
    await expect(learn.result).toContainText(busiest('abcde', points, numberedKeys(10_000), 'keys'));
  }
});

test('the dials run the store again', { tag: '@long' }, async ({ learn, page }) => {
  const dials = page.getByRole('region', { name: 'Experiment' });
  const turn = (name, stop) => dials.getByRole('slider', { name }).fill(String(stop));
  await learn.open('virtual-nodes');
  await turn('Points per node', 8);
  const factor = busiest('abcde', 256, numberedKeys(10_000), 'keys').split(' ').at(-1);
  await expect(dials).toContainText(`The fullest node holds ${factor}`);

  await page.getByRole('link', { name: 'Quorums' }).click();
  await expect(dials.getByRole('status')).toHaveText(/^[1-9]\d* of \d+ reads were stale.*R \+ W ≤ N/);
  await turn('Read quorum, R', 2);
  await expect(dials.getByRole('status')).toHaveText(/^0 of [1-9]\d* reads were stale.*R \+ W > N/);
});

test('a quorum survives the loss of the primary, but not of two replicas', async ({ learn }) => {
  const [first, second, third] = ring('abc', 1)('colour', 3);
  await learn.open('quorums');
  await learn.press(`Crash ${first}`);
  await learn.press('Write “blue”');
  await expect(learn.result).toContainText('succeeded. 2 of 3 replicas');
  await expect(learn.view.locator('.narration')).toContainText('1/');
  await learn.press(`Crash ${second}`);
  await expect(learn.itemsOn(first)).toHaveText(['red stale']);
  await learn.press('Read the key');
  await expect(learn.result).toHaveText(`The read returned “blue”. It also repaired ${first}.`);
  await expect(learn.itemsOn(first)).toHaveText(['blue']);
  await learn.press(`Crash ${third} and read`);
  await expect(learn.result).toContainText('failed: it needed 2 replies');
});

test('concurrent writes become siblings until they are merged', async ({ learn }) => {
  await learn.open('siblings');
  for (const action of ['Ada adds milk', 'Ben adds tea', 'Ada reads the cart']) await learn.press(action);
  for (const node of names('abc')) {
    await expect(learn.itemsOn(node)).toHaveText(['bread, milk sibling', 'bread, tea sibling']);
  }
  await learn.press('Ada merges the carts');
  await expect(learn.result).toHaveText('Ben’s read returned “bread, milk, tea”.');
  for (const node of names('abc')) await expect(learn.itemsOn(node)).toHaveText(['bread, milk, tea']);
});

test('hints wait on the next node and are handed off', async ({ learn }) => {
  const nodesOf = ring('abcde', 16);
  const keys = ['cherry', 'fig', 'grape', 'kiwi', 'lemon', 'plum'];
  const missed = keys.filter((key) => nodesOf(key, 3).includes('node-b'));
  await learn.open('hinted-handoff');
  await learn.press('Crash node-b');
  await learn.press('Write six keys');
  await expect(learn.result).toContainText(`6 of 6 writes succeeded. Other nodes hold ${missed.length} hints`);
  for (const key of missed) await expect(learn.itemsOn(nodesOf(key, 4)[3])).toContainText([`${key} hint for node-b`]);
  await learn.press('Restart node-b');
  await expect(learn.result).toContainText(`${missed.length} keys it missed, leaving 0 hints`);
  await expect(learn.itemsOn('node-b')).toHaveText(missed);
  await expect(learn.view.locator('.lesson-node li')).toHaveCount(3 * keys.length);
});

test('gossip takes every peer from up to suspect to down and back', { tag: '@long' }, async ({ learn }) => {
  const beliefs = learn.view.locator('.peer-row .badge');
  await learn.open('gossip');
  await learn.press('Crash node-h');
  await expect(learn.result).toContainText(`by ${await beliefs.getByText('Suspect').count()} of 7`);
  const suspected = parseFloat(await learn.result.textContent());
  expect(suspected, 'a ping takes 0.5 s to time out').toBeGreaterThan(0.5);
  await learn.press('Let the news spread');
  await expect(beliefs).toHaveText(Array(7).fill('Suspect'));
  await learn.press('Wait for the timeout');
  await expect(beliefs).toHaveText(Array(7).fill('Down'));
  const declared = parseFloat(await learn.result.textContent());
  expect(declared - suspected, 'a suspicion lasts at least four rounds').toBeGreaterThan(4);
  await learn.press('Restart node-h');
  await expect(beliefs).toHaveText(Array(7).fill('Up'));
});

test('Merkle repair descends only into the branches that differ', { tag: '@long' }, async ({ learn }) => {
  await learn.open('merkle-repair');
  for (const writes of [3, 20]) {
    const prefixes = (bits) => new Set(numberedKeys(writes).map((key) => Number(seahash(key) >> (64n - bits))));
    const [branches, leaves] = [prefixes(3n), prefixes(8n)];
    await learn.press('Crash node-b');
    await learn.press(`Change ${writes} keys`);
    await expect(learn.result).toContainText(`${leaves.size} of 256 leaves`);
    await expect(learn.view.locator('.hash-leaves i')).toHaveClass(
      range(256, (leaf) => (leaves.has(leaf) ? 'bad' : 'good')),
    );
    await learn.press('Restart node-b and repair');
    await expect(learn.result).toContainText(`${1 + 8 + 32 * branches.size} tree hashes and copied ${writes} of`);
    await expect(learn.view.locator('.hash-tree .bad')).toHaveCount(0);
    await learn.press('Start over');
  }
});

test('splitting a hot key helps where more nodes do not', { tag: '@long' }, async ({ learn }) => {
  const reads = (hotKey) => [...range(200, hotKey), ...numberedKeys(200)];
  await learn.open('hot-key');
  await expect(learn.result).toContainText(busiest('abcd', 64, numberedKeys(400), 'reads'));
  for (const [action, nodes, keys] of [
    ['Send half the reads to one key', 'abcd', reads(() => 'video')],
    ['Double the cluster', 'abcdefgh', reads(() => 'video')],
    ['Split it into 32 keys', 'abcdefgh', reads((index) => `video#${index % 32}`)],
  ]) {
    await learn.press(action);
    await expect(learn.result).toContainText(busiest(nodes, 64, keys, 'reads'));
  }
});

test('lessons keep their place and leave the user’s cluster alone', { tag: '@long' }, async ({ learn, page }) => {
  const follow = (name) => page.getByRole('navigation').getByRole('link', { name }).click();
  const nodes = page.getByRole('table', { name: 'Nodes', exact: true });
  await learn.open('no-such-lesson');
  await follow('Cluster');
  await expect(nodes).toContainText('node-8');
  const before = await nodes.textContent();
  await follow('Learn');
  await learn.press('Add a fourth node');
  await follow('Quorums');
  await expect(learn.position).toHaveText('Step 1 of 5');
  await learn.press('Crash node-c');
  await expect(learn.guide.getByRole('button', { name: 'Write “blue”' })).toBeFocused();
  await follow('Cluster');
  await expect(nodes).toHaveText(before);
  await follow('Learn');
  await expect(learn.position).toHaveText('Step 2 of 5');
  await follow('Modulo or a ring');
  await expect(learn.position).toHaveText('Step 2 of 2');
  await learn.press('Back');
  await expect(learn.itemsOn('node-d')).toHaveCount(0);
});

for (const [colorScheme, width] of [
  ['light', 390],
  ['dark', 1440],
]) {
  test(`the Enter key completes every lesson accessibly, ${colorScheme} at ${width} px`, { tag: '@long' }, async ({ learn, page }) => {
    test.slow();
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height: 844 });
    await learn.open();
    await learn.guide.getByRole('button').focus();
    for (const lesson of LESSONS) {
      await expect(learn.position, lesson).toContainText('Step 1');
      const steps = Number((await learn.position.textContent()).split(' ').at(-1));
      for (let step = 1; step <= steps; step += 1) {
        await expect(learn.position).toHaveText(`Step ${step} of ${steps}`);
        await expect.poll(() => page.evaluate(() => document.documentElement.scrollWidth)).toBeLessThanOrEqual(width);
        if (step === steps) await expectAccessible(page);
        await page.keyboard.press('Enter');
      }
      await expect(learn.position).toHaveText('Lesson complete');
      await page.keyboard.press('Enter');
    }
    await expect(learn.view.locator('.completed')).toHaveCount(LESSONS.length);
    await expect(page.locator('#view-cluster')).toBeVisible();
  });
}
