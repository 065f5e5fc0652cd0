// The course fits its window: nothing scrolls, overlaps or moves, before an action, while it plays and after it.

import { expect, STEPS, test } from './support/course.mjs';
import { expectLegible, outOfView } from './support/legible.mjs';
import { seededSample } from './support/sample.mjs';

const CI = { tag: ['@long', '@ci'] };
const PHONE = { width: 390, height: 664 };
const WINDOWS = [{ width: 360, height: 640 }, PHONE, { width: 1366, height: 650 }, { width: 1920, height: 1080 }];
const CHALLENGES = ['next-node', 'balance', 'stale-read', 'lost-write', 'siblings', 'hint', 'zone', 'replace-all'];
/** CI runs this many of the steps, each in one window. */
const SAMPLE_SIZE = 4;

const places = Object.entries(STEPS).flatMap(([chapter, steps]) =>
  Array.from({ length: steps }, (_, index) => `${chapter}/${index + 1}`),
);
const cases = places.flatMap((place) => WINDOWS.map((viewport) => ({ place, viewport })));
const sample = seededSample(cases, SAMPLE_SIZE);

async function expectFit(page, moment) {
  await expectLegible(page, moment);
  expect(await page.evaluate(outOfView), moment).toEqual([]);
  const pictures = page.locator('#app :is(.ownership-surface, .mechanism, .side-by-side)');
  await expect(pictures.filter({ visible: true }), moment).toHaveCount(1);
}

const buttonPlaces = (page) =>
  page
    .locator('#app :is(.guide-action, .key-form .button, .membership > .button, .picture-switch)')
    .evaluateAll((all) => all.map((one) => one.getBoundingClientRect()).map(({ x, y }) => [x, y].map(Math.round)));

for (const one of cases) {
  const { place, viewport } = one;
  const options = sample.includes(one) ? CI : { tag: '@long' };
  test(`step ${place} fits a window of ${viewport.width} px`, options, async ({ cluster, course, page }) => {
    await page.setViewportSize(viewport);
    await cluster.open(`#learn/${place}`);
    await expectFit(page, 'before the action');
    await expect(course.result.filter({ hasText: '→' })).toHaveCount(0);
    const before = await buttonPlaces(page);
    await course.doStep(async () => {
      // A request is played once it has its answer.
      if (await course.result.getByText('waiting').isVisible())
        await expect(page.locator('#app :is(.narration, .held)')).toBeVisible();
      await expectFit(page, 'while it plays');
      const next = cluster.role('button', 'Next step of the request');
      while (await next.isVisible()) {
        // The request also plays by itself, and may have reached its end.
        await next.evaluateAll((all) => all[0]?.click());
        await expectFit(page, 'at a step of the request');
      }
    });
    await expectFit(page, 'after it');
    expect(await buttonPlaces(page)).toEqual(before);
    if (await course.pictures.isVisible()) {
      await course.pictures.getByRole('button', { pressed: false }).click();
      await expectFit(page, 'with the other picture');
    }
    if ((await course.action.textContent()) === 'Sum up') {
      await course.action.click();
      await expectFit(page, 'with the summary');
    }
  });
}

for (const viewport of WINDOWS) {
  test(`the challenges suit a window of ${viewport.width} px`, { tag: '@long' }, async ({ cluster, course, page }) => {
    await page.setViewportSize(viewport);
    for (const challenge of CHALLENGES) {
      await cluster.open(`#challenge/${challenge}`);
      await expect(course.challenge).toContainText('Not solved yet');
      for (const controls of await page.locator('#app :is(.membership > .button, .slider, .key-form .button)').all())
        await expect(controls).toBeInViewport({ ratio: 1 });
      await course.challenge.getByText('Hint', { exact: true }).click();
      await (viewport.width <= PHONE.width ? expectLegible : expectFit)(page, challenge);
    }
  });
}

test(
  'a request brings up the ring, where siblings stack, unless the user has chosen',
  CI,
  async ({ cluster, course, page }) => {
    const shown = course.pictures.getByRole('button', { pressed: true });
    await page.setViewportSize(PHONE);
    await cluster.open('#learn/siblings/2');
    await expect(shown).toHaveText('Version graph');
    await course.doStep(() =>
      cluster.click('Previous step of the request').then(() => expect(shown).toHaveText('Ring')),
    );
    await expect(shown).toHaveText('Version graph');
    await cluster.click('Ring');
    await expectFit(page, 'with siblings');
    const [upper, lower] = await Promise.all([0, 1].map((index) => page.locator('.version').nth(index).boundingBox()));
    expect(lower.y).toBeGreaterThan(upper.y + 10);

    await cluster.click('Version graph');
    await cluster.click('Previous step of the request');
    await expect(shown).toHaveText('Version graph');
    await expect(page.locator('.narration')).toBeInViewport({ ratio: 1 });
  },
);

/** Returns the text of those elements that hide a part of it. */
const cut = (locator) =>
  locator.evaluateAll((all) =>
    all
      .filter((it) => it.scrollHeight > it.clientHeight + 1 || it.scrollWidth > it.clientWidth + 1)
      .map((it) => it.textContent),
  );

test('a phone shows all of a challenge’s text and siblings, and of a change', CI, async ({ cluster, course, page }) => {
  await page.setViewportSize(PHONE);
  await cluster.open('#challenge/siblings');
  await expect(course.challenge.getByText('Hint', { exact: true })).toBeInViewport({ ratio: 1 });
  for (const [user, cart] of [['Ben'], ['Ada', 'bread, jam'], ['Ben', 'bread, eggs']]) {
    await cluster.click(user);
    await course.send(cart ? 'Put' : 'Get', cart);
    await cluster.click('Skip to the result');
  }
  await expect(course.cards.first()).toContainText('2 siblings');
  expect(await cut(page.locator('#challenge-text, .version'))).toEqual([]);
  await expect(page.locator('.verdict')).toBeInViewport({ ratio: 1 });
  const layers = await page.locator('.o-hop, [data-marker]').evaluateAll((all) => all.map((it) => it.dataset.marker));
  expect(layers.at(-1), 'markers are drawn over arrows').toBeDefined();

  await cluster.paste('learn/ring/3');
  await expect(page.locator('[data-count=node5]')).toBeVisible();
  await expect(page.locator('[data-card]').filter({ visible: true })).toHaveCount(0);
});

test('a phone shows the buttons of a node that is selected in a challenge', CI, async ({ cluster, course, page }) => {
  await page.setViewportSize(WINDOWS[0]);
  await cluster.open('#challenge/next-node');
  await course.select('node4');
  await expect(cluster.selected).toBeInViewport({ ratio: 1 });
});

test('a low window shows the sentences of a request and of the versions', CI, async ({ cluster, course, page }) => {
  await page.setViewportSize({ width: 683, height: 325 });
  await cluster.open('#learn/siblings/2');
  await course.doStep();
  await page.evaluate(() => scrollTo(0, 150));
  await expect(page.locator('.narration p')).toBeInViewport({ ratio: 1 });
  expect(await cut(page.locator('.version-graph li > *'))).toEqual([]);
});

test('a smaller window scrolls, but never by itself, and clips nothing', CI, async ({ cluster, course, page }) => {
  await page.setViewportSize({ width: 683, height: 325 });
  await cluster.open('#learn/quorums/2');
  await cluster.click('Yes');
  await course.action.scrollIntoViewIfNeeded();
  const scrolled = await page.evaluate(() => scrollY);
  await course.action.click();
  await expect(page.locator('.narration')).toBeVisible();
  expect(await page.evaluate(() => scrollY)).toBe(scrolled);
  for (const viewport of [
    { width: 683, height: 325 },
    { width: 320, height: 500 },
  ]) {
    await page.setViewportSize(viewport);
    await expectLegible(page);
    const hidden = await page.locator('.explanation').evaluate((it) => it.scrollHeight - it.clientHeight);
    expect(hidden).toBeLessThanOrEqual(1);
  }
});

test('the primary button of Learn starts or continues the course', CI, async ({ cluster, page }) => {
  const primary = page.locator('#view-learn .primary');
  await cluster.open('#learn');
  await expect(primary).toHaveText(['Start']);
  await primary.click();
  await expect(page.locator('.guide')).toBeVisible();
  await cluster.role('link', 'Learn').click();
  await expect(primary).toHaveText(['Continue']);
});
