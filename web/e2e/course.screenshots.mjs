// Writes a picture of every step and challenge of the course. Run it with `--project=screenshots`.

import { CHAPTERS, expect, test } from './support/course.mjs';
import { picture } from './support/test.mjs';

for (const [width, height] of [
  [1440, 900],
  [390, 844],
]) {
  test(`the course at ${width} px`, async ({ cluster, course, page }) => {
    const capture = async (name) => {
      for (const colorScheme of ['light', 'dark']) {
        await page.emulateMedia({ colorScheme });
        await picture(page, `course-${name}-${width}-${colorScheme}`);
      }
    };
    await page.setViewportSize({ width, height });
    await cluster.open('#learn/ring');
    for (const chapter of CHAPTERS) {
      for (let step = 1; await course.guide.isVisible(); step += 1) {
        await capture(`${chapter}-${step}a`);
        await course.doStep(() => capture(`${chapter}-${step}b`));
        await capture(`${chapter}-${step}c`);
        await course.next();
      }
      await expect(course.challenge).toContainText('Not solved yet');
      await capture(`${chapter}-challenge`);
      if (chapter !== CHAPTERS.at(-1)) await course.next();
    }
    await course.action.click();
    await capture('contents');
  });
}
