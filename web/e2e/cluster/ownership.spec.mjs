// The ring, checked against an independent ring.

import { expect, test } from '../support/cluster.mjs';
import { equalNodes, place } from '../support/oracle.mjs';
import { expectAccessible } from '../support/test.mjs';

const part = (page, selector) => page.locator('.ownership').locator(selector);
const surface = (page) => part(page, '.ownership-surface');
const zoom = (page) => part(page, 'output');
const data = (locator, name) => locator.evaluateAll((all, name) => all.map((one) => one.dataset[name]), name);

async function centreOf(locator) {
  const { x, y, width, height } = await locator.boundingBox();
  return [x + width / 2, y + height / 2];
}

async function find(cluster, text) {
  await cluster.role('textbox', 'Find a key').fill(text);
  await cluster.click('Find');
}

test('finding a key shows its replicas and exactly its neighbours', { tag: '@long' }, async ({ page, cluster }) => {
  const placed = place(equalNodes(8));
  await cluster.open({ keys: 'sample' });
  await find(cluster, 'react');
  const replicas = cluster.role('list', 'Replicas').locator('bdi');
  await expect(replicas).toHaveText(placed.find(({ key }) => key === 'react').replicas);
  await expect(part(page, '[data-key=react]')).toBeVisible();

  const drawn = await data(part(page, '[data-key]'), 'key');
  const first = placed.findIndex(({ key }) => drawn.includes(key));
  const neighbours = placed.slice(first, first + drawn.length);
  expect(drawn.toSorted()).toEqual(neighbours.map(({ key }) => key).sort());

  await page.mouse.click(...(await centreOf(part(page, `[data-key="${neighbours[0].key}"]`))));
  await expect(replicas).toHaveText(neighbours[0].replicas);
  await expectAccessible(page);

  await find(cluster, '<b>absent</b>');
  await expect(part(page, '[role=status]')).toContainText('<b>absent</b> is not stored.');
  await find(cluster, '0xffffffffffffffff');
  for (const { key } of [placed[0], placed.at(-1)]) await expect(part(page, `[data-key="${key}"]`)).toBeVisible();
});

test('a change highlights only the ranges that moved', { tag: '@long' }, async ({ page, cluster }) => {
  await cluster.open({ keys: 'sample', nodes: 3 });
  const highlighted = part(page, '[data-layer=highlight] [data-owner]');
  await expect(highlighted).toHaveCount(0);
  await cluster.click('Add node');
  await expect(highlighted).toHaveAttribute('data-owner', '4');
  await page.getByRole('switch', { name: 'Show the last change' }).uncheck();
  await expect(highlighted).toHaveCount(0);
});

for (const [nodes, name] of [
  [3, 'node-2'],
  [50, 'node-10'],
]) {
  test(
    `one of ${nodes} nodes can be selected, and shows its fault in words`,
    { tag: '@long' },
    async ({ page, cluster }) => {
      await cluster.open({ nodes });
      const node = part(page, `[data-node=${name}]`);
      await page.mouse.click(...(await centreOf(node)));
      await cluster.click('Crash', cluster.selected);
      await expect(node).toContainText('crashed');
    },
  );
}

test('the keyboard zooms, pans and selects', { tag: '@long' }, async ({ page, cluster }) => {
  await cluster.open();
  await surface(page).press('+');
  await expect(zoom(page)).toHaveText('Zoom 4× at 0x800');
  await surface(page).press('ArrowRight');
  await expect(zoom(page)).toHaveText('Zoom 4× at 0x900');
  await surface(page).press('Enter');
  await expect(part(page, '[role=status]')).toContainText('Token 0x9000000000000000. It belongs to the next 3 nodes');
  const bounds = part(page, '.ownership-range code');
  const [, end] = (await bounds.textContent()).match(/0x\w+/g);
  await cluster.click('Next range');
  await expect(bounds).toContainText(`(${end},`);
  for (const key of ['0', 'ArrowDown', 'ArrowDown', 'Enter']) await surface(page).press(key);
  await expect(zoom(page)).toBeHidden();
  await expect(cluster.selected).toContainText('node-2');
});

test(
  'the wheel zooms at the pointer, dragging pans and pinching zooms',
  { tag: '@long' },
  async ({ page, cluster }) => {
    await cluster.open();
    const [x, y] = await centreOf(surface(page));
    await page.mouse.move(x + 170, y);
    await page.mouse.wheel(0, -240);
    await expect(zoom(page)).toHaveText(/Zoom 4× at 0x(4f|50)/);
    await page.mouse.down();
    await page.mouse.move(x, y + 170, { steps: 3 });
    await page.mouse.up();
    await expect(zoom(page)).toHaveText(/Zoom 4× at 0x3[ef]/);
    await expect(part(page, '[data-layer=pin]')).toHaveCount(0);

    await cluster.click('Whole ring');
    const session = await page.context().newCDPSession(page);
    for (const [type, reach] of [
      ['touchStart', 40],
      ['touchMove', 80],
      ['touchMove', 120],
    ]) {
      const touchPoints = [x - reach, x + reach].map((x, id) => ({ x, y: y + 100, id }));
      await session.send('Input.dispatchTouchEvent', { type, touchPoints });
    }
    await expect(zoom(page)).toContainText('Zoom 3×');
  },
);

test('traffic moves unless motion is reduced', { tag: '@long' }, async ({ page, cluster }) => {
  const isPainted = () =>
    part(page, 'canvas').evaluate((canvas) =>
      canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height).data.some(Boolean),
    );
  await cluster.open({ rate: 50, paused: false });
  await expect.poll(isPainted).toBe(true);
  await page.emulateMedia({ reducedMotion: 'reduce' });
  await expect.poll(isPainted).toBe(false);
});
