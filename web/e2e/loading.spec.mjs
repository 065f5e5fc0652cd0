// The page shows its progress, keeps early input, and says why a file or a feature is missing.

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { BUILD } from './support/host.mjs';
import { expect, file, Plan, test as base } from './support/plan.mjs';
import { runLink } from './support/run-link.mjs';
import { expectAccessible } from './support/test.mjs';

// Chromium logs each failed request as an error, so only uncaught errors fail these tests.
const test = base.extend({
  plan: async ({ context }, use) => {
    const [page, errors] = [await context.newPage(), []];
    page.on('pageerror', (error) => errors.push(error.message));
    await use(new Plan(page));
    expect(errors).toEqual([]);
  },
});

const LONG = { tag: '@long' };
const read = (name) => readFileSync(join(BUILD, name));
const FILES = readdirSync(BUILD, { recursive: true }).filter(
  (name) => /\.\w+$/.test(name) && !/\.(br|html|txt)$/.test(name),
);

/** The ways in which a file fails, by the cause that the page must give. */
const FAILURES = {
  'the server answered with status 404': () => ({ status: 404 }),
  'it was cut short': (name) => ({ body: read(name).subarray(0, 100) }),
  'the server sent a web page in its place': () => ({
    contentType: 'text/html',
    body: '<!doctype html><h1>Sign in</h1>',
  }),
};

const alertOf = (plan) => plan.page.getByRole('alert');
const retry = (plan) => plan.role('button', 'Retry').click();

/** Fails `name` in each way in turn, first for `open` and then for Retry. Ends with a Retry that succeeds. */
async function failInTurn(plan, name, open, whileFailed = async () => {}) {
  let act = open;
  for (const [cause, response] of Object.entries(FAILURES)) {
    await plan.page.route(`**/${name}`, (route) => route.fulfill(response(name)));
    await act();
    await expect(alertOf(plan)).toContainText(`${name} could not be downloaded: ${cause}.`);
    act = () => retry(plan);
  }
  await whileFailed();
  await plan.page.unrouteAll();
  await retry(plan);
  await expect(alertOf(plan)).toHaveCount(0);
}

const CRASHED = { actions: [{ at: 0, action: { Command: { Fault: { Crash: 3 } } } }], seconds: 1 };

const expectRunKept = async (plan) => {
  await plan.role('link', 'Cluster').click();
  await expect(plan.summary).toContainText('node-3 is down.');
};

/** What each file is needed for. The first pattern that matches its name applies. */
const USES = [
  [
    /^(planner|views)/,
    async (plan, name) => {
      await plan.page.goto(`./${runLink(CRASHED)}`);
      await plan.idle();
      await failInTurn(
        plan,
        name,
        () => plan.role('link', 'Plan').click(),
        async () => {
          await expect(plan.results.getByRole('progressbar')).toHaveCount(0);
          await expectRunKept(plan);
          await plan.role('link', 'Plan').click();
          await expect(alertOf(plan)).toBeVisible();
        },
      );
      await plan.answered();
      await expectRunKept(plan);
    },
  ],
  [
    /^reader/,
    async (plan, name) => {
      await plan.open();
      const keys = file('keys.txt', 'a\nb\n');
      for (const [cause, response] of Object.entries(FAILURES)) {
        await plan.page.route(`**/${name}`, (route) => route.fulfill(response(name)));
        await plan.load(keys);
        await expect(plan.keys.getByRole('alert')).toContainText(`${name} could not be downloaded: ${cause}; load`);
      }
      await plan.page.unrouteAll();
      await plan.use(keys);
    },
  ],
  [
    /-5k\.csv$/,
    async (plan, name) => {
      await plan.page.emulateMedia({ reducedMotion: 'reduce' });
      await failInTurn(
        plan,
        name,
        () => plan.page.goto('./'),
        async () => {
          await plan.click('Put');
          await expect(plan.page.locator('.key-result')).toContainText('Stored');
          await expectAccessible(plan.page);
        },
      );
      await plan.role('link', 'Plan').click();
      await expect(plan.results).toContainText('Using 5,000 keys from the sample');
      await plan.role('link', 'Cluster').click();
      await plan.click('Get');
      await expect(plan.page.locator('.key-result')).toContainText('Lisbon');
    },
  ],
  [
    /\.csv$/,
    async (plan, name) => {
      await plan.page.goto(`./${runLink(CRASHED)}`);
      await plan.idle();
      await failInTurn(
        plan,
        name,
        () => plan.paste(runLink({ nodes: 3, keys: 'sample' })),
        () => expectRunKept(plan),
      );
      await expect(plan.summary).toContainText('All 3 nodes are up.');
      expect(await plan.total('Keys')).toBe(50_000);
    },
  ],
  [
    /^fonts/,
    async (plan, name) => {
      for (const response of Object.values(FAILURES)) {
        await plan.page.route(`**/${name}`, (route) => route.fulfill(response(name)));
        await plan.page.goto('./');
        await plan.idle();
        await expect(alertOf(plan)).toHaveCount(0);
      }
    },
  ],
  [
    /./,
    async (plan, name) => {
      await failInTurn(
        plan,
        name,
        () => plan.page.goto(`./${runLink(CRASHED)}`),
        async () => {
          await expect(plan.page.getByText(/Loading|Starting/).filter({ visible: true })).toHaveCount(0);
        },
      );
      await expectRunKept(plan);
    },
  ],
];

for (const name of FILES) {
  const [, check] = USES.find(([pattern]) => pattern.test(name));
  const title = name.replace(/-[\da-f]{8,}/, '');
  test(`the page copes when ${title} is missing, cut short or replaced by a web page`, LONG, ({ plan }) =>
    check(plan, name),
  );
}

test('a tab that outlives its release says so, and a reload keeps the run', LONG, async ({ plan }) => {
  const { page } = plan;
  await page.goto(`./${runLink(CRASHED)}`);
  await plan.idle();
  // The file keeps its length, so only its digest gives it away.
  const changed = read('planner.js').toString().replace('function', 'FUNCTION');
  await page.route('**/planner.js', (route) => route.fulfill({ body: changed }));
  await plan.role('link', 'Plan').click();
  await expect(alertOf(plan)).toContainText('it differs from the file that this page was built with');

  const newer = read('index.html')
    .toString()
    .replace(/"sha256":"\w+"/, '"sha256":"0"');
  await page.route('**/ringlab/', (route) => route.fulfill({ body: newer }));
  await retry(plan);
  await expect(alertOf(plan)).toContainText('the server now has another release of Ringlab');
  await page.unrouteAll();
  await expectRunKept(plan);
  await page.route('**/planner.js', (route) => route.abort());
  await plan.role('link', 'Plan').click();
  await expect(alertOf(plan)).toContainText('the server could not be reached');

  await page.route('**/planner.js', (route) => route.fulfill({ status: 404 }));
  await page.route('**/ringlab/', (route) => route.fulfill({ body: newer }));
  await retry(plan);
  await plan.role('button', 'Reload').waitFor();
  await page.unrouteAll();
  await plan.role('button', 'Reload').click();
  await expect(alertOf(plan)).toHaveCount(0);
  await plan.idle();
  await expectRunKept(plan);
});

test('a trap in the page is reported, and a reload keeps the run', LONG, async ({ context }) => {
  const plan = new Plan(await context.newPage());
  await plan.page.goto(`./${runLink(CRASHED)}`);
  await plan.idle();
  await plan.page.evaluate(() => {
    // The app calls this when it renders, and catches nothing from it.
    document.createTextNode = () => {
      throw new WebAssembly.RuntimeError('out of bounds');
    };
  });
  await plan.page.locator('#app header [type=checkbox]').dispatchEvent('click');
  await expect(alertOf(plan)).toContainText('The page crashed. Its WebAssembly failed: out of bounds.');
  await expect(plan.page.locator('#app')).toBeHidden();
  await plan.role('button', 'Reload').click();
  await expect(alertOf(plan)).toHaveCount(0);
  await plan.idle();
  await expectRunKept(plan);
});

test('a server that stops responding is reported', LONG, async ({ plan }) => {
  const { page } = plan;
  await page.clock.install();
  await page.route(/\.(wasm|js|csv)$/, () => {});
  await page.goto('./');
  await page.clock.fastForward(31_000);
  await expect(alertOf(plan)).toContainText('the server stopped responding');
});

test('a browser that lacks a feature is told which', LONG, async ({ plan }) => {
  await plan.page.addInitScript(() => {
    delete globalThis.WebAssembly;
    globalThis.Worker = class {};
  });
  await plan.page.goto('./');
  await expect(alertOf(plan)).toContainText('lacks, or has turned off: WebAssembly, module workers.');
  await expect(plan.page.getByText('Loading')).toHaveCount(0);
});

test(
  'the download shows its progress, and early input takes effect in order',
  { tag: ['@long', '@ci'] },
  async ({ plan }) => {
    const { page } = plan;
    let release;
    const held = new Promise((resolve) => (release = resolve));
    await page.route('**/worker_bg.wasm', (route) => held.then(() => route.continue()));
    await page.emulateMedia({ reducedMotion: 'reduce' });
    await page.goto('./');
    const bar = plan.role('progressbar', 'Download');
    await expect.poll(() => bar.evaluate((element) => element.position)).toBeGreaterThan(0.2);
    expect(await bar.evaluate((element) => element.position)).toBeLessThan(0.9);

    await plan.role('button', 'Start over').click();
    await plan.role('button', 'Add node').click();
    await page.locator('.prerendered-wide [data-marker=node2]').click({ force: true });
    for (const name of ['Remove node', 'Add node', 'Put']) await plan.role('button', name).click();
    await plan.field('Key').fill('<b>alice</b>');
    await plan.field('Value').press('Enter');
    await expect(page.locator('#load-progress')).toContainText('“Add node”, “Put”, “Put” will take effect');
    release();
    await expect(page.locator('#app .key-result')).toContainText('Put <b>alice</b> → Stored');
    await expect(page.locator('.history-label')).toHaveText(['Start', 'Add node5', 'Remove node2', 'Add node6']);
    await expect(page.locator('[data-user-key=city]')).toHaveCount(1);
    await expect(plan.summary).toContainText('All 5 nodes are up.');
    await expect(plan.field('Value')).toBeFocused();
    await expect(bar).toHaveCount(0);
  },
);
