// The user's work survives Back, a reload and sharing.

import { createHash } from 'node:crypto';
import { inflateSync } from 'node:zlib';

import { expect, file, test } from './support/plan.mjs';
import { runLink } from './support/run-link.mjs';

const TWEMPROXY = `# owner: alice
cache:
  redis_auth: hunter2
  hash: murmur
  servers:
    - 10.0.0.1:6379:1 one
    - 10.0.0.2:6379:2 two
    - 10.0.0.3:6379:1 three
`;

/** Returns the JSON of the plan in an address, if it has one. */
function planIn(url) {
  const packed = url.match(/#plan\d\.([^.]+)/)?.[1];
  return packed ? inflateSync(Buffer.from(packed, 'base64url')).toString() : '';
}

test('Back and Forward move between views and keep the run', { tag: '@long' }, async ({ cluster, page }) => {
  await cluster.open();
  await cluster.role('link', 'Plan').click();
  await cluster.role('link', 'Cluster').click();
  await cluster.click('Crash node-3');
  await page.goBack();
  await expect(page.locator('#view-plan')).toBeVisible();
  await page.goBack();
  await expect(cluster.summary).toContainText('node-3 is down.');
  await page.goForward();
  await expect(page.locator('#view-plan')).toBeVisible();

  // Back from another link returns to the earlier run.
  await page.goBack();
  await expect(cluster.summary).toBeVisible();
  await page.waitForTimeout(1_000);
  await cluster.paste(runLink({ nodes: 3 }));
  await expect(cluster.summary).toContainText('All 3 nodes');
  await page.goBack();
  await expect(cluster.summary).toContainText('node-3 is down.');
});

test('a reload keeps the plan', { tag: ['@long', '@ci'] }, async ({ plan, page }) => {
  await plan.open();
  await plan.text.fill(TWEMPROXY);
  await plan.addNode();
  const before = await plan.json();
  await expect.poll(() => planIn(page.url())).toContain('"Add"');
  expect(planIn(page.url())).not.toMatch(/hunter2|alice/);
  await page.reload();
  await expect(plan.text).toHaveValue(TWEMPROXY);
  expect(await plan.json()).toEqual(before);
});

test('the address of an opened plan keeps it, with later changes', { tag: '@long' }, async ({ plan, page }) => {
  await plan.open();
  await plan.text.fill(TWEMPROXY);
  await plan.addNode();
  await plan.follow(await plan.copyLink());
  await plan.click('Remove two');
  const before = await plan.json();
  await expect.poll(() => planIn(page.url())).toContain('"Remove"');
  await plan.follow(new URL(page.url()).hash);
  expect(await plan.json()).toEqual(before);
  await plan.role('link', 'Cluster').click();
  await expect(page).toHaveURL(/#v3\./);
});

test('a plan that is too large for a link says so, until it is smaller', { tag: '@long' }, async ({ plan, page }) => {
  const name = (index) => createHash('sha384').update(`${index}`).digest('hex');
  await plan.open();
  await plan.text.fill(Array.from({ length: 1_000 }, (_, index) => `n${name(index)}`).join('\n'));
  await expect(page.getByRole('alert')).toContainText('The address does not save this plan');
  await plan.click('Copy link');
  await expect(page.getByRole('alert')).toContainText('No link was copied');
  await plan.text.fill('a\nb');
  await expect(page.getByRole('alert')).toBeHidden();
});

test('a link reads its key file as before, and says when keys differ', { tag: '@long' }, async ({ plan, page }) => {
  const rows = Array.from({ length: 300 }, (_, index) => `u${index},${index}@example.org,${(index * 7) % 40}`);
  const users = ['user_id,email,hits', ...rows].join('\n');
  await plan.open();
  await plan.load(file('users.csv', users));
  await plan.choose('Key column', 'email');
  await plan.addNode('extra');
  await expect(plan.results).toContainText('@example.org');
  await plan.role('link', 'Cluster').click();
  await plan.tab('Nodes');
  await plan.click('Add node');
  await plan.finish();
  await plan.click('Crash node-3');
  const digest = await plan.digest();
  await plan.role('link', 'Plan').click();
  await plan.answered();
  const planned = await plan.json();

  await plan.follow(await plan.copyLink());
  const notice = page.getByRole('alert');
  await expect(notice).toContainText('300 keys from users.csv');
  await plan.load(file('users.csv', users.replace(',7\n', ',8\n')));
  await expect(notice).toContainText('Yours differ in their request counts');
  await plan.load(file('other.txt', 'ada\nben'));
  await expect(notice).toContainText('Yours differ: you have 2');
  await plan.use(file('users (1).csv', users));
  await expect(notice).toBeHidden();
  expect(await plan.json()).toEqual(planned);
  await plan.role('link', 'Cluster').click();
  expect(await plan.digest()).toBe(digest);
});

test('a link carries the step of a chapter, and the prediction', { tag: '@long' }, async ({ cluster }) => {
  await cluster.open('#learn/quorums/3');
  await cluster.click('Porto');
  await cluster.click('Get');
  await cluster.open(await cluster.copyLink());
  await expect(cluster.role('region', 'Next step')).toContainText('Not what you predicted. The get heard from');
});

test('a reload keeps the time', { tag: ['@long', '@ci'] }, async ({ cluster, page }) => {
  const seconds = async () => Number.parseFloat((await cluster.clock.textContent()) ?? '');
  await cluster.open({ paused: false });
  await cluster.choose('Speed', '60×');
  await expect.poll(seconds).toBeGreaterThan(150);
  await page.reload();
  await cluster.idle();
  // The saved time is that of the panels, which trail the clock by a fraction of a real second.
  expect(await seconds()).toBeGreaterThan(100);
});

test(
  'a link to a plan holds the topology and the changes, but not the pasted text',
  { tag: '@long' },
  async ({ plan, page }) => {
    await plan.open();
    await plan.text.fill(TWEMPROXY);
    await plan.addNode();
    await plan.click('Remove two');
    const before = await plan.json();
    const link = await plan.copyLink();
    const [, shared, , run] = link.split('.');
    for (const part of [shared, run]) {
      expect(inflateSync(Buffer.from(part, 'base64url')).toString()).not.toMatch(/hunter2|alice/);
    }
    await plan.choose('Example', 'nginx');
    await page.goto('about:blank');
    await page.goto(`./${link}`);
    await expect(plan.text).toHaveValue(/murmur/);
    expect(await plan.json()).toEqual(before);
  },
);

test(
  'a pasted link shows its plan, also right after another was chosen',
  { tag: ['@long', '@ci'] },
  async ({ plan, page }) => {
    await plan.open();
    await plan.text.fill(TWEMPROXY);
    await plan.addNode();
    await plan.answered();
    const link = await plan.copyLink();
    await expect(page).toHaveURL((url) => url.hash.split('.')[1] === link.split('.')[1]);
    // The page saves a changed plan after 250 ms. Drop those timers, as if the paste came sooner.
    await page.evaluate(() => {
      const start = setTimeout;
      window.setTimeout = (callback, delay) => (delay === 250 ? 0 : start(callback, delay));
      history.replaceState(history.state, '', '#plan');
    });
    await plan.choose('Example', 'nginx');
    await plan.paste(link);
    await expect(plan.text).toHaveValue(/murmur/);
  },
);

test('a topology dropped on Cluster opens in Plan', { tag: '@long' }, async ({ plan }) => {
  await plan.open();
  await plan.role('link', 'Cluster').click();
  await plan.drop(plan.summary, TWEMPROXY);
  await expect(plan.text).toHaveValue(TWEMPROXY);
  await expect(plan.results).toContainText('Using 1,000 keys');
});

test('the focus stays in the table when a node leaves', { tag: '@long' }, async ({ cluster, page }) => {
  await cluster.open({ paused: false });
  await cluster.role('button', 'Remove node-3').press('Enter');
  await expect(cluster.row('node-3')).toContainText('removed');
  await expect(page.locator('#node-table')).toBeFocused();
});

test('a speed that is not reached is reported', { tag: '@long' }, async ({ cluster }) => {
  await cluster.open({ rate: 10_000, paused: false });
  await cluster.choose('Speed', '60×');
  await expect(cluster.timeline).toContainText(/reaching [\d.]+×/);
  await cluster.click('Pause');
  await expect(cluster.timeline).not.toContainText('reaching');
});

test('a long replay can stop at the last action', { tag: '@long' }, async ({ cluster }) => {
  const actions = [{ at: 200_000, action: { Command: { Fault: { Crash: 3 } } } }];
  const opened = cluster.open({ rate: 1_000, seconds: 30_000, actions });
  await cluster.click('Stop at the last action');
  await opened;
  await expect(cluster.clock).toHaveText('0.200 s');
  await expect(cluster.summary).toContainText('node-3 is down.');
});

test(
  'a replay shows its progress on the first screen, and can be cancelled',
  { tag: '@long' },
  async ({ cluster, page }) => {
    const actions = [{ at: 29_999e6, action: { Command: { Fault: { Crash: 3 } } } }];
    await page.goto(`./${runLink({ rate: 1_000, seconds: 30_000, actions })}`);
    await cluster.role('progressbar', 'Replaying the run').waitFor();
    await cluster.role('switch', 'Details').uncheck();
    await expect(cluster.result).toContainText(/Replaying [\d.,]+\ss of 30,000/);
    await cluster.click('Cancel', cluster.result);
    await expect(cluster.result).not.toContainText('Replaying');
    await expect(cluster.summary).toContainText('All 8 nodes are up.');
  },
);

test(
  'the other views, the planner and the large sample are downloaded on demand',
  { tag: '@long' },
  async ({ plan, page }) => {
    /** @type {string[]} */
    const urls = [];
    page.context().on('request', (request) => urls.push(request.url()));
    await page.goto('./');
    await plan.idle();
    await plan.click('Put');
    await plan.click('Skip to the result');
    await expect(page.locator('.key-result')).toContainText('Stored');
    expect(urls.join(' ')).toContain('npm-downloads-5k.csv');
    expect(urls.join(' ')).not.toMatch(/planner|views|50k/);
    await plan.role('link', 'Plan').click();
    await expect(plan.results).toContainText('Using 5,000 keys from the sample');
    await plan.answered();
  },
);
