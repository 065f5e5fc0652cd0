// Topologies, staged changes, exports and accessibility in Plan and Compare.

import { dots, landed } from '../support/dots.mjs';
import { expect, file, test } from '../support/plan.mjs';
import { expectAccessible } from '../support/test.mjs';
import { holdJobs } from '../support/workers.mjs';

const NGINX = `upstream one { hash $uri consistent; server a:80; server b:80; }
upstream two { hash $uri consistent; server c:80 weight=10; server d:80 weight=10; server e:80 weight=30; }`;

test.beforeEach(({ plan }) => plan.open());

test('every example is drawn, and takes two suggested nodes', { tag: '@long' }, async ({ plan }) => {
  for (const example of ['nginx', 'HAProxy', 'Envoy', 'twemproxy', 'Redis Cluster', 'Cassandra', 'Node list']) {
    await test.step(example, async () => {
      await plan.choose('Example', example);
      await plan.addNode();
      await plan.addNode();
      await plan.answered();
      await expect(plan.field('Added node')).toHaveCount(2);
      await expect(plan.results).toContainText(/changes the primary of [1-9]\d+ of 1,000 keys/);
      const moved = Number((await plan.results.textContent()).match(/the primary of (\d+) of/)[1]);
      const picture = plan.role('figure', 'Keys that change primary');
      await expect(picture).toContainText(`With a new primary: ${Math.round(moved * 0.6)} of 600 dots`);
    });
  }
});

test('work survives mistakes, other views and a look at an example', { tag: ['@long', '@ci'] }, async ({ plan }) => {
  await plan.text.fill(NGINX);
  await plan.addNode('z:80 weight=x');
  await expect(plan.changes.getByRole('alert')).toContainText('"x"');
  await plan.enter('Added node', 'z:80 weight=2');
  const original = await plan.json();
  await plan.text.fill(NGINX.slice(0, -1));
  await expect(plan.topology.getByRole('alert')).toContainText(/line 2/i);
  await expect(plan.results.locator('[inert]')).toContainText(original.summary);
  await plan.text.fill(NGINX);
  // Both views have these controls, and an action would keep waiting for one of the view that was left.
  await plan.role('link', 'Compare').click();
  await expect(plan.role('heading', 'Compare algorithms')).toBeVisible();
  await expect(plan.text).toHaveValue(NGINX);
  await plan.choose('Example', 'Envoy');
  await plan.role('link', 'Plan').click();
  await expect(plan.role('heading', 'Plan a change')).toBeVisible();
  await plan.click('Restore my topology');
  expect(await plan.json()).toEqual(original);
});

test('the nodes of a chosen pool can be simulated, and that can be undone', { tag: '@long' }, async ({ plan }) => {
  await plan.drop(plan.text, NGINX);
  await plan.choose('Pool', 'two');
  await plan.answered();
  await plan.click('Simulate these nodes');
  await expect.poll(() => plan.column('Keys')).toHaveLength(3);
  expect(Math.max(...(await plan.column('Keys'))), 'the heavy node').toBeGreaterThan(500);
  expect(await plan.total('Keys')).toBe(1_000);
  await plan.click('Undo');
  await expect.poll(() => plan.column('Keys')).toHaveLength(8);
});

test(
  'a double click adds one server, and keys dropped on the topology are keys',
  { tag: '@long' },
  async ({ plan }) => {
    await plan.text.fill(NGINX);
    await plan.answered();
    await plan.field('Node to add').fill('z:80');
    await plan.role('button', 'Add node').dblclick({ delay: 150 });
    await plan.drop(plan.text, 'user:1\nuser:2\nuser:3\n');
    await expect(plan.results).toContainText('Using 3 keys');
    await expect(plan.text).toHaveValue(NGINX);
    await expect(plan.field('Added node')).toHaveValue('z:80');
  },
);

test('staged suggestions have the promised peak in every tab, and in a link', { tag: '@long' }, async ({ plan }) => {
  await plan.choose('Example', 'twemproxy');
  for (const areEqual of [true, false]) {
    await plan.tab('Suggested weights');
    await plan.role('switch', 'All machines are the same size').setChecked(areEqual);
    await plan.enter('Move at most (% of keys)', '50');
    const promised = await plan.json();
    await plan.click('Stage these weights');
    await expect(plan.results).toContainText('Copies to transfer');
    const staged = await plan.json();
    expect(staged.peakBefore).toBeCloseTo(promised.peakBefore, 9);
    expect(staged.peakAfter).toBeCloseTo(promised.peakAfter, 9);
    await plan.role('link', 'Compare').click();
    await expect(plan.results).toContainText('The change under each algorithm');
    expect((await plan.json()).contenders[0].peakAfter).toBeCloseTo(promised.peakAfter, 9);
    await plan.role('link', 'Plan').click();
    await plan.tab('Suggested weights');
    await plan.follow(await plan.copyLink());
    expect((await plan.json()).peakBefore).toBeCloseTo(promised.peakAfter, 9);
    await plan.click('Clear all');
  }
});

test('on a phone, the answer is in view after Add node', { tag: '@long' }, async ({ page, plan }) => {
  await page.setViewportSize({ width: 390, height: 664 });
  await plan.click('Add node');
  await expect(plan.changes.getByText('This changes the primary of')).toBeInViewport({ ratio: 1 });
  await expect(plan.role('button', 'Add node')).toBeInViewport();
  await plan.click('Go to the results');
  await expect(plan.results.locator('.plan-summary')).toBeInViewport();
});

test('a config file may be UTF-16 or long, but not oversized', { tag: '@long' }, async ({ plan }) => {
  const open = (contents) => plan.topology.getByLabel('Open a config').setInputFiles(file('a.conf', contents));
  await open(Buffer.from(`\ufeff${NGINX}`, 'utf16le'));
  await expect(plan.text).toHaveValue(NGINX);
  await open(Buffer.alloc(17 << 20, 'x'));
  await expect(plan.topology).toContainText('at most 16 MiB');
  await expect(plan.text).toHaveValue(NGINX);
  await open('# comment\n'.repeat(30_000) + NGINX.replace('server a:80;', ''));
  await expect(plan.topology).toContainText('1 node,');
  await expect(plan.text).toHaveAttribute('placeholder', /30,002 lines/);
});

test('names stay text in the page and in exports', { tag: ['@long', '@ci'] }, async ({ plan }) => {
  await plan.use(file('keys.csv', 'key,requests\n=1+1,90\nplain,1\n'));
  await plan.text.fill('["<b>old</b>"]');
  await plan.addNode('@new');
  await plan.click('Remove <b>old</b>');
  expect(await plan.download('Keys to migrate (CSV)')).toContain("'=1+1,<b>old</b>,'@new");
  expect(await plan.download('CSV')).toContain("<b>old</b>,'@new,2,");
  expect(await plan.download('Report')).not.toContain('<b>');
  expect(await plan.download(/SVG/, plan.role('figure', 'Transfers, in keys'))).toContain('&lt;b&gt;old');
  await expect(plan.results.locator('b')).toHaveCount(0);
});

test('a long comparison can be cancelled and started again', { tag: '@long' }, async ({ page, plan }) => {
  const release = await holdJobs(page);
  await plan.role('link', 'Compare').click();
  await expect(plan.results.getByRole('progressbar')).toHaveAttribute('value');
  await plan.click('Cancel');
  await expect(plan.role('button', 'Run again')).toBeVisible();
  await release();
  await plan.click('Run again');
  await plan.choose('Example', 'nginx');
  expect((await plan.json()).placement).toContain('nginx');
});

for (const [width, colorScheme] of [
  [1440, 'light'],
  [390, 'dark'],
]) {
  test(`every result fits and passes axe at ${width} px, ${colorScheme}`, { tag: '@long' }, async ({ page, plan }) => {
    test.slow();
    await page.setViewportSize({ width, height: 900 });
    await page.emulateMedia({ colorScheme });
    await plan.use(file('keys.csv', 'key,hits,note\na,1,x\nb,9,y\nc,bad,z\n'));
    await plan.addNode();
    await plan.click('Remove node-2');
    for (const name of ['Migration', 'Failure impact', 'Suggested weights', 'Compare']) {
      await plan.role(name === 'Compare' ? 'link' : 'tab', name).click();
      await plan.answered();
      await page.evaluate(() => window.scrollTo(0, 0));
      await expectAccessible(page);
      expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBeLessThanOrEqual(width);
    }
  });
}

test('Compare gives each algorithm its catch and its code', { tag: '@long' }, async ({ plan }) => {
  await plan.role('link', 'Compare').click();
  await expect(plan.results).toContainText('The catch with');
  await plan.results.getByRole('radio', { name: /^jump .*Only the last node can leave/ }).check();
  await expect(plan.role('figure', 'jump in Rust')).toContainText('"jump".parse()');
  await expect(plan.role('figure', 'jump in JavaScript')).toContainText("new Placement('jump'");
});

test('Compare draws each algorithm’s change under the share that it moves', { tag: '@long' }, async ({ plan }) => {
  await plan.open({ view: 'compare' });
  const { contenders } = await plan.json();
  for (const { name, isCurrent, movedShare } of contenders) {
    const figure = plan.role('figure', isCurrent ? 'current ring (256 virtual nodes)' : name);
    await expect(figure.locator('strong')).toHaveText(`${(movedShare * 100).toFixed(1)}%`);
    await landed(figure);
    const [moved, all] = [await dots(figure, 'column', 'moved'), await dots(figure, 'column')];
    expect(Math.abs(moved.length / all.length - movedShare), name).toBeLessThan(0.01);
  }
});

test(
  'Plan calls a node’s replicas copies, and shows no earlier answer under an error',
  { tag: '@long' },
  async ({ plan }) => {
    await plan.open();
    await expect(plan.results).toContainText(/with a copy of [\d.]+% of the keys/);
    await expect(plan.role('figure', 'Copies per node')).toBeVisible();
    await expect(plan.role('columnheader', 'Copies')).toBeVisible();

    await plan.tab('Failure impact');
    await plan.answered();
    await plan.choose('Example', 'Kafka');
    await plan.addNode();
    await expect(plan.changes.getByRole('alert')).toContainText('The brokers of partition 8 are unknown');
    await expect(plan.results.locator('.plan-answer')).toHaveCount(0);
  },
);
