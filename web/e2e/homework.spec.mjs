// A student solves every challenge in a course that is embedded on another origin, and a teacher marks them.

import { ADDRESS } from './support/address.mjs';
import { Cluster } from './support/cluster.mjs';
import { Course, expect, test } from './support/course.mjs';
import { Plan } from './support/plan.mjs';
import { runLink } from './support/run-link.mjs';

const NAME = 'ศรีสุดา วงศ์สวัสดิ์ชัยมงคล';
const THREE = ['node1', 'node2', 'node3'];

async function answered(course, operation, value) {
  await course.send(operation, value);
  await expect(course.result).not.toContainText('waiting');
}

const settled = ({ page }) => expect(page.locator('#app :is(.transfer, [data-moving=true])')).toHaveCount(0);

/** Each solution uses only what the page shows. `nodes` are those that the goal names, in its order. */
const SOLUTIONS = {
  async 'next-node'({ course }) {
    const holder = course.page.locator('#app [data-card]', { hasText: 'Lisbon' });
    for (let removal = 0; removal < 3; removal += 1) {
      await expect(holder).toHaveCount(1);
      const node = await holder.getAttribute('data-card');
      await course.act(node, 'Remove');
      await expect(holder.filter({ hasText: node })).toHaveCount(0);
      await settled(course);
    }
  },
  async balance({ cluster, course, goal, nodes }) {
    const share = Number(/Give it (\d+)/.exec(goal)[1]) / 100 + 0.03;
    await cluster.role('slider', 'Virtual nodes per node').fill('7');
    await cluster.idle();
    await course.select(nodes[0]);
    await cluster.role('textbox', 'Weight').fill(((4 * share) / (1 - share)).toFixed(1));
    await cluster.role('textbox', 'Weight').press('Enter');
  },
  async 'stale-read'({ cluster, course, nodes: [behind] }) {
    await answered(course, 'Put', 'old');
    await cluster.role('switch', 'Hold messages').check();
    await course.send('Put', 'new');
    await course.decide((text) => (text.includes(`→ ${behind}`) ? 'Drop' : 'Deliver'));
    await course.send('Get');
    await course.decide((text) => (text.includes('→ node') && !text.includes(behind) ? 'Drop' : 'Deliver'));
  },
  async 'lost-write'({ cluster, course, nodes: [spared] }) {
    await cluster.role('switch', 'Hold messages').check();
    await course.send('Put');
    await course.decide((text) => (text.includes(`→ ${spared}`) ? 'Drop' : 'Deliver'));
    for (const node of THREE.filter((other) => other !== spared)) await course.act(node, 'Wipe disk');
  },
  async siblings({ cluster, course, goal }) {
    const [, hers, his] = /Ada add (\w+) and Ben add (\w+)/.exec(goal);
    for (const [user, items] of [['Ben'], ['Ada', hers], ['Ben', his], ['Ada'], ['Ada', `${hers}, ${his}`]]) {
      await cluster.click(user);
      await answered(course, items ? 'Put' : 'Get', items && `bread, ${items}`);
    }
  },
  async hint({ course, nodes: [absent, first, second] }) {
    await course.act(absent, 'Crash');
    await answered(course, 'Put', 'new');
    await expect(course.cards.filter({ hasText: 'hint' })).toHaveCount(1);
    await course.act(first, 'Wipe disk');
    await course.act(second, 'Wipe disk');
    await course.act(absent, 'Restart');
  },
  async zone({ cluster, course, goal }) {
    const [doomed] = /Zone \w/.exec(goal);
    const [inside, outside] = [[], []];
    for (const node of await course.nodes()) {
      await course.select(node);
      ((await cluster.role('button', doomed).getAttribute('aria-pressed')) === 'true' ? inside : outside).push(node);
    }
    await cluster.role('switch', 'Spread copies over zones').click();
    await cluster.idle();
    await settled(course);
    await course.act(outside[0], 'Zone c');
    await settled(course);
    for (const node of inside) await course.act(node, 'Crash');
  },
  async 'replace-all'({ cluster, course, nodes: [dead] }) {
    const others = (await course.nodes()).filter((node) => node !== dead);
    await course.act(dead, 'Replace');
    for (const node of others) {
      await settled(course);
      await cluster.click('Add node');
      await settled(course);
      await course.act(node, 'Remove');
    }
  },
};

test(
  'eight solutions made in a frame are kept, handed in and marked with their rows',
  { tag: '@long' },
  async ({ browser, cluster: teacher, page }) => {
    test.slow();
    // Any file of the host gives a document with the other origin, once its policy no longer forbids frames.
    const site = await browser.newPage({ bypassCSP: true, reducedMotion: 'reduce' });
    site.setDefaultTimeout(40_000);
    // A browser that blocks third-party cookies denies storage to the frame. The headless shell has no such setting.
    await site.addInitScript(() => {
      const get = () => {
        throw new DOMException('Access is denied for this document.', 'SecurityError');
      };
      Object.defineProperties(window, { localStorage: { get }, sessionStorage: { get } });
    });
    await site.goto(`${ADDRESS.replace('127.0.0.1', 'localhost')}worker_loader.js`);
    const frame = { src: `${ADDRESS}#learn/ring`, width: 1200, height: 700 };
    await site.evaluate(
      (frame) => document.body.replaceChildren(Object.assign(document.createElement('iframe'), frame)),
      frame,
    );
    await expect(site.frameLocator('iframe').locator('#app .guide')).toBeVisible();
    const cluster = new Cluster(site.frames()[1]);
    const course = new Course(cluster);
    await cluster.idle();
    for (const [index, [challenge, solve]] of Object.entries(SOLUTIONS).entries()) {
      await test.step(challenge, async () => {
        // The name carries over from the first challenge.
        await cluster.paste(`#challenge/${challenge}${index === 0 ? `?name=${NAME}` : ''}`);
        await expect(course.heading).toHaveText(`Chapter ${index + 1} of 8, challenge`);
        await expect(course.challenge).toContainText('Not solved yet');
        await cluster.idle();
        const goal = await course.challenge.textContent();
        await solve({ cluster, course, goal, nodes: goal.match(/node\d/g) });
        await expect(course.challenge).toContainText(/Solved.*copy them before you close the page/);
        await cluster.click('Start over');
        await expect(course.challenge).toContainText('Solved before');
      });
    }
    await cluster.click('Copy my solutions (8)');
    const handedIn = await cluster.role('textbox', 'Text to copy').inputValue();
    await site.close();

    const cells = ['2026/11/03 17:01:22', 'a.long.address@students.example.edu', NAME.split(' ').reverse().join(', ')];
    await teacher.open('#learn');
    await teacher.role('textbox', 'Links to mark').fill([...cells, handedIn].map((cell) => `"${cell}"`).join(','));
    await teacher.click('Mark links');
    const table = teacher.role('table', 'Verdicts');
    await expect(table.locator('.badge')).toHaveText(Array(8).fill('Solved'));
    await expect(table.getByRole('row').last().getByRole('cell')).toContainText([...cells, NAME, 'Solved']);
    await teacher.role('checkbox', 'Column 3').check();
    await expect(teacher.role('table', 'Totals')).toContainText(`${cells[2]}8`);
    const [run] = await Promise.all([page.context().waitForEvent('page'), table.getByRole('link').nth(4).click()]);
    await expect(run.locator('#app .verdict')).toContainText('Solved · 5 of 6');
  },
);

test('a dropped sheet joins the links to mark, which a reload keeps', { tag: '@long' }, async ({ cluster, page }) => {
  const links = cluster.role('textbox', 'Links to mark');
  await cluster.open('#learn');
  await links.fill('Ada\tabsent');
  await new Plan(page).drop(cluster.role('button', 'Mark links'), 'Ben\tabsent');
  await expect(links).toHaveValue('Ada\tabsent\nBen\tabsent');
  await cluster.reload();
  await expect(links).toHaveValue('Ada\tabsent\nBen\tabsent');
});

test(
  'a file dropped anywhere in Learn is homework only if it has links',
  { tag: '@long' },
  async ({ cluster, page }) => {
    const [plan, row] = [new Plan(page), `Ada\t${ADDRESS}${runLink({ keys: 20 })}`];
    const [chapters, links] = [cluster.role('list', 'Chapters'), cluster.role('textbox', 'Links to mark')];
    await cluster.open('#learn');
    await plan.drop(chapters, row);
    await expect(links).toHaveValue(row);
    await expect(links).toBeInViewport();
    await plan.drop(chapters, 'apple\npear\nplum');
    await expect(page.locator('#view-cluster')).toContainText('3 keys from dropped.txt');
  },
);

test('a reload keeps the marks, and how the teacher reads the rows', { tag: '@long' }, async ({ cluster }) => {
  await cluster.open('#learn');
  await cluster.role('textbox', 'Links to mark').fill(`1\tAda\tabsent\n2\tBen\t${ADDRESS}${runLink({ keys: 20 })}`);
  await cluster.click('Mark links');
  await cluster.role('checkbox', 'Column 2').check();
  await cluster.choose('The first row is', 'A student');
  const totals = cluster.role('table', 'Totals');
  await expect(totals).toContainText('Ada0Ben0');
  await cluster.reload();
  await expect(totals).toContainText('Ada0Ben0');
});

test('a name counts without its accents', { tag: '@long' }, async ({ cluster, course }) => {
  await cluster.open('#challenge/next-node?name=Lukasz Nowak');
  await SOLUTIONS['next-node']({ course });
  await expect(course.challenge).toContainText('Solved');
  const link = await cluster.copyLink();
  await cluster.open('#learn');
  await cluster.role('textbox', 'Links to mark').fill(`Łukasz Nowak\t${ADDRESS}${link}`);
  await cluster.click('Mark links');
  await expect(cluster.role('table', 'Totals')).toContainText('Łukasz Nowak1');
});
