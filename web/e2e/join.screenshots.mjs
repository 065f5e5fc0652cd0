// Records the README's animation of a put and a join as docs/join.gif. It needs ImageMagick's `convert`.
// After `cargo xtask build`, run:
//   npx playwright test --config web/e2e/playwright.config.mjs --project=screenshots join
// Without `join`, that also saves every view in target/e2e/screenshots/.

import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

import { expect, test } from './support/cluster.mjs';

const OUTPUT = fileURLToPath(new URL('../../docs/join.gif', import.meta.url));
const FRAME_MS = 80;
const FRAMES_MAX = 120;

test.use({ viewport: { width: 1100, height: 760 } });

/** Lets time pass only when `clockMs` is raised, so that a slow machine records the same animation. */
function stopClock() {
  const request = requestAnimationFrame;
  globalThis.clockMs = 0;
  performance.now = () => globalThis.clockMs;
  globalThis.requestAnimationFrame = (callback) => request(() => callback(globalThis.clockMs));
  // The request is stepped by hand, and the change stays highlighted.
  const schedule = setTimeout;
  globalThis.setTimeout = (callback, ms) => (ms > 1_000 ? 0 : schedule(callback, ms));
}

/** Moves the CSS animations of a request's step to a time. */
function seekAnimations(ms) {
  for (const animation of document.getAnimations()) {
    animation.pause();
    animation.currentTime = ms;
  }
}

test('the animation of a put and a join', async ({ cluster, page }, testInfo) => {
  const picture = page.locator('#app .ownership-stage');
  /** @type {string[]} */
  const frames = [];
  /** @param {number} shownMs */
  const capture = async (shownMs) => {
    const path = testInfo.outputPath(`${frames.length}.png`);
    await page.screenshot({ path, clip: await page.locator('#app .cluster').boundingBox() });
    frames.push('-delay', String(shownMs / 10), path);
  };
  await page.addInitScript(stopClock);
  await cluster.open('');
  await capture(2_000);
  await cluster.click('Put');
  await expect(async () => {
    await page.evaluate((ms) => (globalThis.clockMs += ms), FRAME_MS);
    expect(await page.locator('.key-result').textContent()).toContain('of W');
  }).toPass({ intervals: [250] });
  const next = cluster.role('button', 'Next step of the request');
  for (let hasNext = true; hasNext; ) {
    for (const ms of [200, 400, 600, 2_000]) {
      await page.evaluate(seekAnimations, ms);
      await capture(ms < 2_000 ? 120 : 1_100);
    }
    hasNext = await next.isVisible();
    if (hasNext) await cluster.click('Next step of the request');
  }
  for (const button of ['Next', 'Under a third', 'Add a node']) await cluster.click(button);
  await capture(800);
  const onward = cluster.role('button', 'Next');
  const isOver = async () => (await onward.isVisible()) && !(await picture.locator('[data-moving=true]').count());
  for (let frame = 0; frame < FRAMES_MAX && !(await isOver()); frame += 1) {
    await page.evaluate((ms) => (globalThis.clockMs += ms), FRAME_MS);
    // The worker answers, and then the page draws.
    await page.waitForTimeout(250);
    await capture(FRAME_MS);
  }
  await capture(3_000);
  // One palette for all frames, so that only what moves is stored again.
  const palette = testInfo.outputPath('palette.png');
  execFileSync('convert', [frames[2], frames.at(-1), '-append', '+dither', '-colors', '128', palette]);
  execFileSync('convert', [...frames, '+dither', '-remap', palette, '-layers', 'optimize', '-loop', '0', OUTPUT]);
});
