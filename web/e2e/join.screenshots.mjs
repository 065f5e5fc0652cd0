// Records the README's animation of five changes as docs/join.gif. It needs ImageMagick's `convert`.
// After `cargo xtask build`, run:
//   npx playwright test --config web/e2e/playwright.config.mjs --project=screenshots join
// Without `join`, that also saves every view in target/e2e/screenshots/.

import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

import { test } from './support/cluster.mjs';

const OUTPUT = fileURLToPath(new URL('../../docs/join.gif', import.meta.url));
const FRAME_MS = 100;
const FRAMES_MAX = 120;

test.use({ viewport: { width: 1200, height: 680 } });

/** Lets time pass only when `clockMs` is raised, so that a slow machine records the same animation. */
function stopClock() {
  const request = requestAnimationFrame;
  globalThis.clockMs = 0;
  performance.now = () => globalThis.clockMs;
  globalThis.requestAnimationFrame = (callback) => request(() => callback(globalThis.clockMs));
  // A change stays highlighted.
  const schedule = setTimeout;
  globalThis.setTimeout = (callback, ms) => (ms > 1_000 ? 0 : schedule(callback, ms));
}

test('the animation of five changes', async ({ cluster, page }, testInfo) => {
  const picture = page.locator('#app .ownership-stage');
  /** @type {string[]} */
  const frames = [];
  /** @param {number} shownMs */
  const capture = async (shownMs) => {
    const path = testInfo.outputPath(`${frames.length}.png`);
    await page.screenshot({ path, clip: { x: 0, y: 48, width: 1200, height: 592 } });
    frames.push('-delay', String(shownMs / 10), path);
  };
  await page.addInitScript(stopClock);
  await cluster.open('');
  await capture(2_000);
  const isOver = async () =>
    (await cluster.result.textContent()).includes('moved') &&
    !(await cluster.role('button', 'Finish now').isVisible()) &&
    !(await picture.locator('[data-moving=true]').count());
  const add = () => cluster.click('Add node');
  for (const change of [
    add,
    add,
    () => cluster.role('slider', 'Virtual nodes per node').fill('7'),
    add,
    () => cluster.click('Remove node'),
  ]) {
    await change();
    await cluster.idle();
    for (let frame = 0; frame < FRAMES_MAX && !(await isOver()); frame += 1) {
      await page.evaluate((ms) => (globalThis.clockMs += ms), FRAME_MS);
      // The worker answers, and then the page draws.
      await page.waitForTimeout(100);
      if (await picture.locator('[data-look=flying]').count()) await capture(FRAME_MS);
    }
    await capture(1_500);
  }
  await capture(3_000);
  // One palette for all frames, so that only what moves is stored again.
  const palette = testInfo.outputPath('palette.png');
  execFileSync('convert', [frames[2], frames.at(-1), '-append', '+dither', '-colors', '128', palette]);
  execFileSync('convert', [...frames, '+dither', '-remap', palette, '-layers', 'optimize', '-loop', '0', OUTPUT]);
});
