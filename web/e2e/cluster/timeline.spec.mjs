// Playback, rewinding and branches.
/* global ringlabLoader */

import { expect, test } from '../support/cluster.mjs';
import { expectLegible } from '../support/legible.mjs';
import { linkText } from '../support/run-link.mjs';
import { expectDrawn, expectTruthful } from '../support/truth.mjs';

test('acting in the past starts a branch and keeps the original', { tag: '@long' }, async ({ cluster }) => {
  await cluster.open({ rate: 20, seconds: 4 });
  await cluster.click('Crash node-3');
  await cluster.click('Step');
  const original = await cluster.digest();
  await cluster.role('slider', 'Time').fill('500');
  await expect(cluster.clock).toContainText(/^2\.0/);
  await expect(cluster.summary).toContainText('All 8 nodes are up.');
  await cluster.tab('Nodes');
  await cluster.click('Crash node-5');
  await expect(cluster.summary).toContainText('node-5 is down.');
  await expect(cluster.role('combobox', 'Overlay on the charts')).toHaveValue('vs 1. Original');
  await cluster.choose('Branch', '1. Original');
  await expect(cluster.summary).toContainText('node-3 is down.');
  expect(await cluster.digest()).toBe(original);
  await cluster.click('Clear history');
  await expect(cluster.clock).toHaveText('0.000 s');
});

test('a reload keeps every branch, and a link holds one', { tag: ['@long', '@ci'] }, async ({ cluster, page }) => {
  const crash = (seconds, node) => ({ at: seconds * 1e6, action: { Command: { Fault: { Crash: node } } } });
  await cluster.open({ rate: 20, seconds: 4, actions: [crash(3, 3)] });
  const original = await cluster.digest();
  await cluster.role('slider', 'Time').fill('500');
  await cluster.tab('Nodes');
  await cluster.click('Crash node-5');
  const branched = await cluster.digest();
  await cluster.role('slider', 'Time').fill('500');
  await expect.poll(() => JSON.parse(linkText(page.url())).at).toBe(1e6);
  await page.reload();
  await cluster.idle();
  await expect(cluster.clock).toHaveText('1.000 s');
  await expect(page.locator('.scrubber-marks span')).toHaveCount(1);
  await cluster.copyLink();
  await expect(page.locator('.link-note')).toContainText('The link holds one branch of 2');
  await cluster.click('Go to latest');
  expect(await cluster.digest()).toBe(branched);
  await cluster.choose('Branch', '1. Original');
  expect(await cluster.digest()).toBe(original);

  // The course sets the run aside.
  await cluster.paste('#learn/ring');
  await expect(cluster.role('region', 'Next step')).toBeVisible();
  await cluster.role('link', 'Cluster').click();
  await cluster.choose('Branch', '2. Crash node-5');
  await expect(cluster.summary).toContainText('node-5 is down.');
});

test(
  'a timeline that the tab cannot keep, or another release kept, is not lost in silence',
  { tag: '@long' },
  async ({ cluster, page }) => {
    await cluster.open({ rate: 20, seconds: 4 });
    await cluster.role('slider', 'Time').fill('500');
    await expect.poll(() => JSON.parse(linkText(page.url())).at).toBe(2e6);
    await page.evaluate(() => {
      const { get, set } = ringlabLoader.session;
      set('runs', get('runs').replace(/ \d+\.\d+\.\S+ /, ' 0.0.1 '));
    });
    await page.reload();
    await expect(page.getByRole('alert')).toContainText('Ringlab was updated');
    await cluster.idle();
    await expect(cluster.clock).toHaveText('2.000 s');
    await cluster.saved();

    await page.evaluate(() => {
      for (let size = 1 << 22, index = 0; size > 0; index += 1) {
        try {
          sessionStorage.setItem(`filler-${index}`, 'x'.repeat(size));
        } catch {
          size >>= 1;
        }
      }
    });
    await cluster.role('slider', 'Time').fill('200');
    await expect(page.getByRole('alert')).toContainText('no room for all your work');
    await cluster.click('Go to latest');
    await expect(page.getByRole('alert')).toBeHidden();
  },
);

test('typing and dragging are not disturbed while time runs', { tag: '@long' }, async ({ cluster, page }) => {
  const drag = async (name, fraction) => {
    const { x, y, width, height } = await cluster.role('slider', name).boundingBox();
    await page.mouse.move(x + width / 2, y + height / 2);
    await page.mouse.down();
    await page.mouse.move(x + width * fraction, y + height / 2, { steps: 5 });
    await page.waitForTimeout(400);
    await page.mouse.up();
  };
  await cluster.open({ rate: 5, seconds: 2, paused: false });
  await cluster.click('Add with options');
  await cluster.field('Name').pressSequentially('spare\n', { delay: 100 });
  await expect(cluster.result).toContainText('Adding spare changed');
  await cluster.tab('Traffic');
  await drag('Request rate', 0);
  await expect(cluster.summary).toContainText('Requests/s0');
  await drag('Time', 0);
  await expect(cluster.clock).toHaveText('0.000 s');
  await expect(cluster.summary).toContainText('All 8 nodes are up.');
});

test(
  'the Time slider stays in place and stops the clock, also when the machine falls behind',
  { tag: '@long' },
  async ({ cluster, page }) => {
    await cluster.open({ rate: 5_000 });
    const slider = cluster.role('slider', 'Time');
    const { x, width } = await slider.boundingBox();
    await cluster.choose('Speed', '60×');
    await cluster.click('Play');
    await expect(page.locator('.speed-reached')).toBeVisible();
    expect(await slider.boundingBox()).toMatchObject({ x, width });
    await slider.press('Home');
    await expect(cluster.clock).toHaveText('0.000 s');
  },
);

test('a long replay can be cancelled', { tag: '@long' }, async ({ cluster }) => {
  const opened = cluster.open({ rate: 5_000, seconds: 3_000 });
  await cluster.click('Cancel', cluster.timeline);
  await opened;
  await expect(cluster.clock).toHaveText(/^\d{1,3}\./);
});

test('time stands still in another view and without animation frames', { tag: '@long' }, async ({ cluster, page }) => {
  const expectStill = () =>
    expect(async () => {
      const before = await page.locator('.playback .clock').textContent();
      await page.waitForTimeout(400);
      expect(await page.locator('.playback .clock').textContent()).toBe(before);
    }).toPass();
  await cluster.open({ paused: false });
  await cluster.role('link', 'Learn').click();
  await expectStill();
  await cluster.role('link', 'Cluster').click();
  await expect(cluster.clock).not.toHaveText(await cluster.clock.textContent());
  // Headless tabs are never hidden, so withhold the frames as a hidden tab does.
  await page.evaluate(() => void (window.requestAnimationFrame = () => 0));
  await expectStill();
});

test(
  'seeded random actions keep the drawing true, and leave a run that its link reproduces',
  { tag: '@long' },
  async ({ cluster, page }) => {
    test.setTimeout(900_000);
    let seed = Number(process.env.RINGLAB_SEED ?? 31);
    const random = (bound) => (seed = (seed * 48_271) % 2_147_483_647) % bound;
    const pointAt = async (locator) => {
      const { x, y, width, height } = await locator.boundingBox();
      await page.mouse.move(x + (width * random(100)) / 100, y + (height * random(100)) / 100);
    };
    const drag = async (locator) => {
      await pointAt(locator);
      await page.mouse.down();
      await cluster.idle();
      await pointAt(locator);
      await cluster.idle();
      await page.mouse.up();
    };
    // Few enough keys for a dot each, and no flights to wait for.
    await page.emulateMedia({ reducedMotion: 'reduce' });
    await cluster.open({ keys: 500, rate: 5, seconds: 2, virtualNodes: 8 });
    const surface = page.locator('.ownership-surface');
    // Loading other keys takes too long, and so may playing.
    const buttons = page
      .locator('.cluster button:visible:enabled:not([role=tab]:text-is("Keys"), .play)')
      .filter({ hasNotText: /^(SVG|PNG)$/ });
    // The check needs the whole ring, and the table's key counts.
    const showKeys = async () => {
      await surface.press('0');
      await cluster.tab('Nodes');
      await cluster.idle();
      if (await cluster.selected.isVisible()) await cluster.click('All nodes');
      await cluster.click('Load');
    };
    const inTable = cluster.table.locator('tbody button:visible');
    let checked = 0;
    for (let step = 1; step <= 100; step += 1) {
      const kind = random(12);
      if (kind === 0) await pointAt(surface);
      else if (kind === 1) await drag(surface);
      else if (kind === 2) await drag(cluster.role('slider', 'Virtual nodes per node'));
      else
        await (kind < 5 && (await inTable.count()) ? inTable : buttons).evaluateAll(
          (all, pick) => all[pick % all.length].click(),
          random(1e6),
        );
      await cluster.idle();
      if (step % 30 === 0) await cluster.slide('Time', 'PageDown');
      if (step % 4 === 0) await showKeys();
      await expectTruthful(cluster);
      await expectLegible(page, `step ${step}`);
      if (await expectDrawn(cluster)) checked += 1;
    }
    expect(checked).toBeGreaterThan(15);
    const digest = await cluster.digest();
    await cluster.open(await cluster.copyLink());
    expect(await cluster.digest()).toBe(digest);
  },
);

test('a rewound run says so without Details', { tag: ['@long', '@ci'] }, async ({ cluster }) => {
  await cluster.open({ seconds: 2 });
  await cluster.role('slider', 'Time').fill('100');
  await cluster.role('switch', 'Details').uncheck();
  await cluster.click('Go to latest', cluster.result);
  await expect(cluster.result).not.toContainText('in the past');
});
