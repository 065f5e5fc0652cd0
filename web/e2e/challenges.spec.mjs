// Challenges are played on the first screen, and their links are judged again, alone or as a class.

import { readFileSync } from 'node:fs';

import { Cluster } from './support/cluster.mjs';
import { Course, expect, test } from './support/course.mjs';
import { expectAccessible } from './support/test.mjs';

const RELEASED = readFileSync(
  new URL('../../crates/dev/ringlab-compat/fixtures/link-challenges/links.txt', import.meta.url),
  'utf8',
)
  .trim()
  .split('\n');

/** Solves the challenge `lost-write`. */
async function loseWrite(course) {
  await expect(course.challenge).toContainText('Not solved yet · 0 of 3 actions');
  const [, spared] = /without touching (node\d)/.exec(await course.challenge.textContent());
  await course.cluster.role('switch', 'Hold messages').check();
  await course.send('Put');
  await course.decide((text) => (text.includes(`→ ${spared}`) ? 'Drop' : 'Deliver'));
  for (const node of ['node1', 'node2', 'node3'].filter((other) => other !== spared))
    await course.act(node, 'Wipe disk');
  await expect(course.challenge).toContainText('Solved · 3 of 3 actions');
}

test('a reload before the verdict keeps the solution', { tag: ['@long', '@ci'] }, async ({ cluster, course, page }) => {
  await cluster.open('#challenge/lost-write');
  await loseWrite(course);
  await page.addInitScript(() => localStorage.removeItem('ringlab-solutions'));
  await cluster.reload();
  await expect(course.challenge).toContainText('Copy my solutions (1)');
});

test(
  'a student loses a write in their own variant, and a teacher marks the link',
  { tag: ['@long', '@ci'] },
  async ({ cluster, course, page }) => {
    const name = '=Zoë <i>Li</i>';
    await cluster.open('#challenge/lost-write');
    const field = course.challenge.getByRole('textbox');
    await field.fill(name);
    await field.press('Enter');
    await expect(cluster.role('textbox', 'Key')).not.toHaveValue('city');
    await loseWrite(course);
    await expect(cluster.summary).toContainText('1 key was lost.');
    await expect(cluster.role('button', 'Dismiss the loss')).toHaveCount(0);
    await expectAccessible(page);

    const link = await cluster.copyLink();
    await cluster.paste(link.slice(0, -20));
    await expect(course.challenge.getByRole('status')).toHaveText('Not judged: the link could not be opened');

    await cluster.role('link', 'Learn').click();
    await expect(page.locator('.chapters .badge')).toHaveCount(1);
    const lines = [`Li, Zoe\t${page.url().split('#')[0]}${link}`, `Ben, ${link}`, link.slice(0, -20), ...RELEASED];
    await cluster.role('textbox', 'Links to mark').fill(lines.join('\r\n'));
    await cluster.click('Mark links');
    const table = cluster.role('table', 'Verdicts');
    await expect(table.locator('.badge')).toHaveText([
      'Solved: same run as line 2',
      'Not counted: another name',
      'Not judged',
      ...RELEASED.map(() => 'Solved'),
    ]);
    await expect(table.getByRole('row').nth(2)).toContainText(`Ben${name}`);
    await expect(table.getByRole('row').nth(2)).toContainText('are those of line 1');
    await expect(page.getByText(`${1 + RELEASED.length} of ${lines.length} solved.`)).toBeVisible();
    const totals = cluster.role('table', 'Totals').getByRole('row');
    await expect(totals).toHaveText([/^Student/, /^Li, Zoe1/, /^Ben0/]);
    await expectAccessible(page);
    const download = page.waitForEvent('download');
    await cluster.click('Download CSV');
    expect(readFileSync(await (await download).path(), 'utf8')).toContain(
      `\r\n1,"Li, Zoe",'${name},Lose an acknowledged write,Solved: same run as line 2,3 of 3,`,
    );

    // Only the teacher knows that the first row is a student, and that an ID is a submission's.
    const form = ['1\tAda Byron\tabsent', `2\t=Zøe <i>Łi</i>\t${link}`, `3\t=Zøe <i>Łi</i>\t${link}`];
    await cluster.role('textbox', 'Links to mark').fill(form.join('\n'));
    await cluster.click('Mark links');
    await cluster.role('checkbox', 'Column 2').check();
    await expect(totals).toHaveCount(0);
    await expectAccessible(page);
    await cluster.choose('The first row is', 'A student');
    await expect(totals).toHaveText([/^Student/, /^Ada Byron0/, /^=Zøe <i>Łi<.i>1/]);
  },
);

test(
  'shortcuts and arrow keys obey the rules and cost what the pointer does',
  { tag: '@long' },
  async ({ cluster, course, page }) => {
    await cluster.open('#challenge/balance');
    await page.keyboard.press('a');
    await expect(course.challenge.getByRole('alert')).toContainText('do not allow that');
    for (let stop = 0; stop < 7; stop += 1) await cluster.slide('Virtual nodes per node', 'ArrowRight');
    await expect(course.challenge).toContainText('0 of 2 actions');
    await page.locator('#app [data-node=node2] circle').last().click({ force: true });
    const weight = cluster.role('textbox', 'Weight');
    await weight.fill('4');
    await weight.press('Enter');
    await expect(course.challenge).toContainText('Solved · 1 of 2 actions');
  },
);

test(
  'a verdict waits for its request, and a solution stays with its name',
  { tag: ['@long', '@ci'] },
  async ({ cluster, course, page }) => {
    const verdict = course.challenge.getByRole('status');
    const skip = () => cluster.click('Skip to the result');
    await cluster.open('#challenge/stale-read?name=Zoë');
    const [, behind] = /Make (node\d)/.exec(await course.challenge.getByText('Make node').textContent());
    const others = ['node1', 'node2', 'node3'].filter((node) => node !== behind);
    await course.send('Put', 'old');
    await skip();
    await course.act(behind, 'Crash');
    await course.send('Put', 'new');
    await skip();
    await course.act(behind, 'Restart');
    for (const node of others) await course.act(node, 'Partition');
    await course.send('Get');
    await cluster.click('Previous step of the request');
    await page.waitForFunction(() => localStorage.getItem('ringlab-solutions'));
    await expect(verdict).toContainText('Not solved yet');
    await skip();
    await expect(verdict).toContainText('Solved · 4 of 5');

    await cluster.open('#challenge/stale-read?name=Zoë');
    await expect(verdict).toContainText('Solved before');
    await expect(cluster.role('button', 'Copy my solutions (1)')).toBeEnabled();
    await course.challenge.getByRole('textbox').fill('Cy');
    await page.keyboard.press('Tab');
    await expect(cluster.role('button', 'Copy my solutions (0)')).toBeDisabled();
    await expect(course.challenge.getByText('go back to the name “Zoë”')).toBeInViewport();
    await expect(verdict).toContainText('Not solved yet');
  },
);

test('a solution reaches the tabs that are already open', { tag: ['@long', '@ci'] }, async ({ context, cluster }) => {
  const tabs = [];
  for (const fragment of ['#challenge/zone?name=Zoë', '#learn']) {
    const tab = new Cluster(await context.newPage());
    await tab.open(fragment);
    await expect(tab.role('button', 'Copy my solutions (0)')).toBeVisible();
    if (fragment !== '#learn') await tab.page.keyboard.press('Space');
    tabs.push(tab);
  }
  await cluster.open('#challenge/lost-write?name=Zoë');
  await loseWrite(new Course(cluster));
  for (const tab of tabs) await expect(tab.role('button', 'Copy my solutions (1)')).toBeEnabled();
  await expect(tabs[1].page.locator('.chapters .badge')).toHaveText(['Solved']);
});

test('a released solution is judged by its own rules', { tag: ['@long', '@ci'] }, async ({ cluster, course }) => {
  await cluster.open(`#${RELEASED[0]}`);
  await expect(course.challenge).toContainText('rules of Ringlab 0.3.0');
  await expect(course.challenge).toContainText('Solved');
  await cluster.click('Start over');
  await expect(course.challenge).toContainText('Not solved yet · 0 of');
});

test(
  'Start over works before the address has caught up with the run',
  { tag: '@long' },
  async ({ cluster, course }) => {
    const fragment = '#challenge/lost-write';
    await cluster.open(fragment);
    await course.act('node1', 'Wipe disk');
    await expect(course.challenge).toContainText('1 of 3 actions');
    await cluster.role('button', 'Start over').evaluate((button, fragment) => {
      history.replaceState(history.state, '', fragment);
      button.click();
    }, fragment);
    await expect(course.challenge).toContainText('Not solved yet · 0 of 3 actions');
  },
);

test('with Details, a challenge’s ring stays above the timeline', { tag: '@long' }, async ({ cluster, page }) => {
  await page.setViewportSize({ width: 1366, height: 650 });
  await cluster.open('#challenge/zone');
  await cluster.role('switch', 'Details').check();
  await expect(cluster.timeline).toBeVisible();
  const gap = async () => {
    const ring = await page.locator('#app .cluster-ring').boundingBox();
    return (await cluster.timeline.boundingBox()).y - (ring.y + ring.height);
  };
  await expect.poll(gap).toBeGreaterThan(0);
});
