// Writes a picture of every step of every lesson. Run it with `--project screenshots`.

import { LESSONS, test } from './support/learn.mjs';
import { picture } from './support/test.mjs';

for (const [suffix, colorScheme, width, height] of [
  ['light', 'light', 1440, 900],
  ['phone', 'dark', 390, 844],
]) {
  test(`every lesson, ${suffix}`, async ({ learn, page }) => {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height });
    await learn.open();
    for (const lesson of LESSONS) {
      for (let step = 0, isLast = false; !isLast; step += 1) {
        // Charts redraw once they have been measured.
        await page.waitForTimeout(200);
        await picture(page, `learn-${lesson}-${step}-${suffix}`, { fullPage: true });
        isLast = await learn.isComplete();
        if (!isLast || lesson !== LESSONS.at(-1)) await learn.press();
      }
    }
  });
}
