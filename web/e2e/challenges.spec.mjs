// Challenges are played on the first screen, and their links are judged again, alone or as a class.

import { readFileSync } from 'node:fs';

import { ADDRESS } from './support/address.mjs';
import { expect, test } from './support/course.mjs';
import { expectAccessible } from './support/test.mjs';

const RELEASED = readFileSync(new URL('../../crates/ringlab-compat/fixtures/link-challenges/links.txt', import.meta.url), 'utf8').trim().split('\n');

test('a student loses a write in their own variant, and a teacher marks the link', async ({ cluster, course, page }) => {
  const name = '=Zoë <i>Li</i>';
  await cluster.open('#challenge/lost-write');
  const field = course.challenge.getByRole('textbox');
  await field.fill(name);
  await field.press('Enter');
  await expect(cluster.role('textbox', 'Key')).not.toHaveValue('city');
  await expect(course.challenge).toContainText('Not solved yet · 0 of 3 actions');
  const [, spared] = /without touching (node\d)/.exec(await course.challenge.textContent());
  await cluster.role('switch', 'Hold messages').check();
  await course.send('Put');
  await course.decide((text) => (text.includes(`→ ${spared}`) ? 'Drop' : 'Deliver'));
  for (const node of ['node1', 'node2', 'node3'].filter((other) => other !== spared)) await course.act(node, 'Wipe disk');
  await expect(course.challenge).toContainText('Solved · 3 of 3 actions');
  await expect(cluster.summary).toContainText('1 key was lost.');
  await expect(cluster.role('button', 'Dismiss the loss')).toHaveCount(0);
  await expectAccessible(page);

  const link = await cluster.copyLink();
  await cluster.paste(link.slice(0, -20));
  await expect(course.challenge.getByRole('status')).toHaveText('Not judged: the link could not be opened');

  await cluster.role('link', 'Learn').click();
  await expect(page.locator('.chapters .badge')).toHaveCount(1);
  const lines = [`Zoë\t${page.url().split('#')[0]}${link}`, `Ben, ${link}`, link.slice(0, -20), ...RELEASED];
  await cluster.role('textbox', 'Links to mark').fill(lines.join('\r\n'));
  await cluster.click('Mark links');
  const table = cluster.role('table', 'Verdicts');
  await expect(table.locator('.badge')).toHaveText(['Solved: same run as line 2', 'Solved: same run as line 1', 'Not judged', ...RELEASED.map(() => 'Solved')]);
  await expect(table.getByRole('row').nth(2)).toContainText(`Ben${name}`);
  await expect(table.getByRole('row').nth(2)).toContainText('are those of line 1');
  await expectAccessible(page);
  const download = page.waitForEvent('download');
  await cluster.click('Download CSV');
  expect(readFileSync(await (await download).path(), 'utf8')).toContain(`\r\n1,Zoë,'${name},Lose an acknowledged write,Solved: same run as line 2,3 of 3,`);
});

test('a solution made in a frame on another origin is kept, handed in and marked with its row', { tag: '@long' }, async ({ cluster, page }) => {
  const name = 'ศรีสุดา วงศ์สวัสดิ์ชัยมงคล';
  // Any file of the host gives a document with the other origin, once its policy no longer forbids frames.
  const context = await page.context().browser().newContext({ bypassCSP: true });
  const site = await context.newPage();
  await site.goto(`${ADDRESS.replace('127.0.0.1', 'localhost')}worker_loader.js`);
  await site.evaluate((src) => document.body.replaceChildren(Object.assign(document.createElement('iframe'), { src, width: 1200, height: 700 })), `${ADDRESS}#challenge/siblings?name=${name}`);
  const frame = site.frameLocator('iframe');
  const press = (label) => cluster.role('button', label, frame).click();
  const card = cluster.role('region', 'Challenge', frame);
  await expect(card).toContainText('0 of 6 actions');
  const [, hers, his] = /Ada add (\w+) and Ben add (\w+)/.exec(await card.textContent());
  await site.emulateMedia({ reducedMotion: 'reduce' });
  for (const [index, [user, items]] of [['Ben'], ['Ada', hers], ['Ben', his], ['Ada'], ['Ada', `${hers}, ${his}`]].entries()) {
    await press(user);
    await cluster.role('textbox', 'Value', frame).fill(`bread, ${items}`);
    await press(items ? 'Put' : 'Get');
    await expect(card).toContainText(`${index + 1} of 6 actions`);
    await expect(frame.locator('.key-result')).not.toContainText('waiting');
  }
  await expect(card).toContainText('Solved');
  await press('Start over');
  await expect(card).toContainText('0 of 6 actions');
  await press('Copy my solutions (1)');
  const handedIn = await cluster.role('textbox', 'Text to copy', frame).inputValue();
  await context.close();

  const cells = ['2026/11/03 17:01:22', 'a.long.address@students.example.edu', 'Wong, Srisuda'];
  await cluster.open('#learn');
  await cluster.role('textbox', 'Links to mark').fill([...cells, handedIn].map((cell) => `"${cell}"`).join(','));
  await cluster.click('Mark links');
  await expect(cluster.role('table', 'Verdicts').getByRole('cell')).toContainText([...cells, name, 'Solved']);
  const [run] = await Promise.all([page.context().waitForEvent('page'), cluster.role('link', 'Open the run of line 1').click()]);
  await expect(run.locator('#app .verdict')).toContainText('Solved · 5 of 6');
});

test('shortcuts and arrow keys obey the rules and cost what the pointer does', { tag: '@long' }, async ({ cluster, course, page }) => {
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
});

test('a released solution is judged by its own rules', { tag: '@long' }, async ({ cluster, course }) => {
  await cluster.open(`#${RELEASED[0]}`);
  await expect(course.challenge).toContainText('rules of Ringlab 0.3.0');
  await expect(course.challenge).toContainText('Solved');
  await cluster.click('Start over');
  await expect(course.challenge).toContainText('Not solved yet · 0 of');
});
