// The course: its steps, the cards on its picture, and held messages.

import { readFileSync } from 'node:fs';

import { BASE } from './support/address.mjs';
import { CHAPTERS, expect, test } from './support/course.mjs';
import { expectLegible } from './support/legible.mjs';
import { runLink } from './support/run-link.mjs';
import { expectAccessible } from './support/test.mjs';

/** What the page of 1.1.0 stored for a student who had solved a challenge, and was at step 2 of chapter 7. */
const RELEASED_STORAGE = JSON.parse(
  readFileSync(new URL('../../crates/dev/ringlab-compat/fixtures/1.1.0/local-storage.json', import.meta.url), 'utf8'),
);

const boxes = (locator) =>
  locator.evaluateAll((all) =>
    all.map((one) => {
      const { x, y, width } = one.getBoundingClientRect();
      return [x + scrollX, y + scrollY, width].map(Math.round);
    }),
  );

for (const [colorScheme, width, height] of [
  ['light', 1440, 900],
  ['dark', 390, 844],
]) {
  test(
    `the whole course can be followed, ${colorScheme} at ${width} px`,
    { tag: '@long' },
    async ({ cluster, course, page }) => {
      test.slow();
      const fixed = page.locator('#app :is(.guide-action, .key-form .button, .membership > .button)');
      const explained = [];
      await page.setViewportSize({ width, height });
      await page.emulateMedia({ colorScheme });
      await cluster.open('#start');
      for (const chapter of CHAPTERS) {
        while (await course.guide.isVisible()) {
          const before = await boxes(fixed);
          await course.doStep();
          expect(await boxes(fixed), `the controls stay put in ${chapter}`).toEqual(before);
          expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(width);
          const text = await course.guide.locator('.guide-text').innerText();
          const headline = await cluster.summary.innerText();
          expect(text.split(/(?<=\.)\s+/).filter((sentence) => headline.includes(sentence))).toEqual([]);
          await expectLegible(page, chapter);
          explained.push(text);
          if ((await course.action.textContent()) !== 'Next') await expectAccessible(page);
          await course.next();
        }
        await expect(course.challenge).toContainText('Not solved yet · 0 of');
        if (chapter !== CHAPTERS.at(-1)) await course.next();
      }
      for (const fact of ['That was a stale read.', 'That was a lost write', '“bread, milk” and “bread, tea”']) {
        expect(explained.join('\n')).toContain(fact);
      }
      await cluster.click('All chapters');
      await expect(cluster.role('link', 'Continue: Replacing nodes')).toBeVisible();
    },
  );
}

test('a put shows its result, its count and its copies only as its messages arrive', async ({
  cluster,
  course,
  page,
}) => {
  const step = () => cluster.click('Next step of the request');
  await cluster.open('#learn/quorums/2');
  await course.act('node2', 'Crash');
  await course.send('Put');
  await cluster.click('Previous step of the request');
  while (!(await page.locator('.narration').textContent()).includes('sends the write')) {
    await expect(course.cards).toHaveText(Array(3).fill('Porto v1'));
    await step();
  }
  await expect(course.cards).toHaveText(['Lisbon v2', 'Porto v1 stale', 'Porto v1 stale']);
  await step();
  await expect(course.result).toHaveText('Put city → waiting, 0 of W = 2');
  await step();
  await expect(page.locator('.o-counted')).toHaveCount(2);
  await expect(course.result).toContainText('waiting');
  await step();
  await expect(course.result).toHaveText('Put city → Stored');
  await expect(course.cards).toHaveText(['Lisbon v2', 'Porto v1 stale', 'Lisbon v2']);
  await expect(cluster.summary).not.toContainText('fair share');
});

test(
  'the keyboard makes a put fail and still take effect, and its link repeats that',
  { tag: '@long' },
  async ({ cluster, course }) => {
    const press = async (name) => {
      const button = cluster.role('button', name, course.held);
      await button.press('Enter');
      await cluster.idle();
      await expect(button).toBeFocused();
    };
    await cluster.open('#learn/lost-writes');
    await cluster.role('switch', 'Hold messages').press('Space');
    await cluster.role('textbox', 'Value').press('Enter');
    await expect(course.held).toContainText('1/1 Coordinator → node1: write');
    await press('Deliver');
    await press('Deliver');
    await expect(course.result).toContainText('1 of W = 2');
    await press('Next message');
    await expect(course.held).toContainText('2/2 Coordinator → node2: replicate');
    await press('Crash receiver');
    await press('Delay');
    await expect(course.held).toContainText('Coordinator → Client: failed');
    await press('Deliver');
    const outcome = async () => {
      await expect(course.result).toContainText('Failed: needed 2 answers, got 1');
      await expect(course.cards).toHaveText(['Lisbon v2', 'Porto v1 stale', 'Lisbon v2']);
    };
    await outcome();
    await expectAccessible(cluster.page);
    await cluster.open(await cluster.copyLink());
    await outcome();
  },
);

test.describe('on a phone', () => {
  test.use({ viewport: { width: 390, height: 844 }, hasTouch: true });

  test(
    'a tap picks a message, and the controls below the ring are whole',
    { tag: '@long' },
    async ({ cluster, course, page }) => {
      const expectWhole = async (strip) => {
        const coordinator = await page.locator('[data-actor=Coordinator]').boundingBox();
        expect((await strip.boundingBox()).y).toBeGreaterThan(coordinator.y + coordinator.height);
        const cut = await strip
          .locator('.button')
          .evaluateAll((all) =>
            all
              .filter((one) => one.scrollWidth > one.clientWidth || one.getBoundingClientRect().right > innerWidth)
              .map((one) => one.textContent),
          );
        expect(cut).toEqual([]);
      };
      await cluster.open('#learn/siblings');
      await cluster.role('button', 'Two').tap();
      await course.action.tap();
      await page.locator('.envelope', { hasText: '2' }).tap();
      await expect(course.held).toContainText('2/2');
      await expect(course.held).toContainText('Ben’s put');
      await expectWhole(course.held);
      await cluster.role('button', 'Deliver all').tap();
      await expect(course.guide).toContainText('As you predicted.');
      await expect(course.cards).toHaveText(Array(3).fill(/bread, \w+ by \w+ bread, \w+ by \w+ 2 siblings/));
      await course.act('node1', 'Partition');
      await expectWhole(cluster.selected);
    },
  );
});

test('progress survives closing the tab', { tag: ['@long', '@ci'] }, async ({ cluster, course }) => {
  await cluster.open('#learn/quorums');
  await course.doStep();
  await course.next();
  await cluster.forget();
  await cluster.open('');
  await expect(course.heading).toHaveText('Chapter 3 of 8, step 2 of 4');
});

test(
  'Learn shows what is done, and revising keeps every place, also one of 1.1.0',
  { tag: ['@long', '@ci'] },
  async ({ cluster, course, page }) => {
    const link = (name) => cluster.role('link', name);
    await cluster.open('#learn');
    await page.evaluate((entries) => void Object.assign(localStorage, entries), RELEASED_STORAGE);
    await link('Start: Copies and quorums').click();
    await expect(course.heading).toContainText('step 1 of 4');
    await cluster.idle();
    await course.doStep();
    await course.next();
    await link('Learn').click();
    await link('Start: Copies and quorums').click();
    await expect(course.heading).toContainText('step 1 of 4');
    await cluster.open('#learn');
    await expect(page.locator('.chapters .badge')).toHaveText(['1 of 4 steps done', 'Solved']);
    await expect(page.locator('.chapters .primary')).toHaveAttribute('href', '#resume/learn/quorums/2');
    await expect(page.locator('.chapters [href="#resume/learn/zones/2"]')).toHaveText('Continue');
    await expect(cluster.role('button', 'Copy my solutions (1)')).toBeEnabled();
    await link('Open the solution: Lose an acknowledged write').click();
    await expect(course.challenge).toContainText('Solved · 3 of 3 actions');
    await expect(course.challenge.getByRole('textbox')).toHaveValue('Zoë Li');
  },
);

test(
  'further puts leave the other user’s sibling in the graph',
  { tag: '@long' },
  async ({ cluster, course, page }) => {
    await cluster.open('#learn/siblings/2');
    await course.doStep();
    for (const value of ['figs', 'kale']) {
      await course.send('Put', value);
      await cluster.click('Skip to the result');
    }
    await expect(page.locator('.mechanism')).toContainText('4 siblings, of which 3 are drawn');
    const drawn = await page.locator('.version-graph .current strong').allTextContents();
    expect(drawn.toSorted()).toEqual(['“bread, tea”', '“figs”', '“kale”']);
  },
);

test('the first prediction counts', { tag: ['@long', '@ci'] }, async ({ cluster, course }) => {
  await cluster.open('#learn/quorums/3');
  await cluster.click('Porto');
  await course.action.click();
  await cluster.click('Previous step of the request');
  await cluster.role('button', 'Lisbon').click({ force: true });
  await cluster.click('Skip to the result');
  await expect(course.guide).toContainText('Not what you predicted');
});

test(
  'a finding waits for the Merkle trees, whose keys are named in full',
  { tag: '@long' },
  async ({ cluster, course, page }) => {
    const figure = page.locator('.mechanism');
    await cluster.open('#learn/repair/4');
    await cluster.click('Yes');
    await course.action.click();
    await expect(course.guide).toContainText('Follow the comparison');
    await expect(course.guide).toContainText('As you predicted');
    expect(await figure.textContent()).toMatch(/^[^…]*The trees then agreed/);
  },
);

test(
  'the course can be left for one’s own cluster, resumed, and gone back in',
  { tag: '@long' },
  async ({ cluster, course }) => {
    await cluster.open('');
    await cluster.click('Add node');
    await cluster.paste('learn/lost-writes');
    await expect(cluster.role('link', 'Learn')).toHaveAttribute('aria-current', 'page');
    await cluster.click('No');
    await course.action.click();
    await cluster.click('Deliver all');
    await expect(course.guide).toContainText('Will the put succeed?This run did not follow the task');
    await cluster.click('Leave the course');
    await expect(cluster.result).toContainText('Adding node5');
    await cluster.role('link', 'Continue the course').click();
    await expect(course.action).toHaveText('Start over');
    await cluster.click('Back');
    await expect(course.heading).toHaveText('Chapter 3 of 8, step 4 of 4');
    await cluster.role('link', 'Cluster').click();
    await cluster.open('');
    await expect(cluster.role('link', 'Continue the course')).toHaveAttribute('href', '#resume/learn/quorums/4');
  },
);

test(
  'four steps draw their mechanisms, and a picture follows rewinding',
  { tag: '@long' },
  async ({ cluster, course, page }) => {
    const figure = page.locator('.mechanism');
    const follow = async (place) => {
      await cluster.open(`#learn/${place}`);
      await course.doStep();
      await expect(figure).toBeInViewport({ ratio: 1 });
    };
    await page.setViewportSize({ width: 1366, height: 650 });
    await page.emulateMedia({ reducedMotion: 'reduce' });
    await follow('virtual-nodes/2');
    const [, busiest] = /(node\d) served/.exec(await course.guide.textContent());
    await expect(figure.getByRole('row', { name: busiest }).getByRole('cell')).toHaveText([/^2\d\./, /^[5-7]\d\./]);
    await follow('siblings/3');
    await expect(figure.locator('li > span')).toHaveText([
      'Ada had seen nothing',
      'Ada had seen “bread”',
      'Ben had seen “bread”',
      'Ada had seen 2 siblings',
    ]);
    await expect(figure.locator('.current strong')).toHaveText('“bread, milk, tea”');
    await follow('repair/4');
    await expect(figure).toContainText(/sent 4\d hashes and [1-9] keys?, of 1,000 keys held/);
    await expect(figure).toContainText('The trees then agreed.');
    await expect(figure.locator('.m-differs')).toHaveCount(0);
    await cluster.click('Up the trees');
    await expect(figure.locator('.m-differs')).toHaveCount(8);
    await cluster.click('Up the trees');
    await expect(figure.locator('.m-differs')).toHaveCount(6);
    await follow('repair');
    await expect(figure.locator('[data-belief=down]')).toHaveCount(4);

    await cluster.role('switch', 'Details').check();
    await cluster.select('node3');
    await cluster.choose('Picture', 'Gossip');
    await expect(figure).toContainText('0 up, 0 suspect, 4 down');
    await cluster.slide('Time', 'Home');
    await expect(figure).toContainText('4 up, 0 suspect, 0 down');
  },
);

test('released addresses lead to their subject', { tag: ['@long', '@ci'] }, async ({ cluster, course, page }) => {
  await cluster.open('#learn/merkle-repair');
  await expect(course.guide).toContainText('Merkle trees');
  for (const [address, subject] of [
    ['learn/hot-key', 'half of all requests'],
    ['learn/gossip', 'gossip'],
    ['challenge/zone', 'Outlive a zone'],
  ]) {
    await cluster.paste(address);
    await expect(page.locator('.guide')).toContainText(subject);
  }
  await expect(page.locator('[data-zone]')).toHaveText(['zone a', 'zone b']);
  await cluster.open(runLink({ view: 'learn/hinted-handoff?steps=1' }));
  await expect(cluster.role('link', 'Continue: Catching up')).toHaveAttribute('href', '#resume/learn/repair/2');
});

test('a chapter in a frame has no header', { tag: '@long' }, async ({ page }) => {
  const frames = ['#challenge/siblings', '#plan'].map(
    (address) => `<iframe src="${BASE}${address}" width="1000" height="700"></iframe>`,
  );
  await page.route('**/course-site.html', (route) =>
    route.fulfill({ contentType: 'text/html', body: frames.join('') }),
  );
  await page.goto('./course-site.html');
  const [chapter, plan] = [0, 1].map((index) => page.locator('iframe').nth(index).contentFrame());
  await expect(chapter.getByRole('status').filter({ hasText: 'Not solved yet' })).toBeVisible();
  await expect(chapter.getByRole('button', { name: 'Copy link' })).toBeVisible();
  await expect(chapter.getByRole('banner')).toHaveCount(0);
  await expect(plan.locator('#app').getByRole('banner')).toBeVisible();
});
