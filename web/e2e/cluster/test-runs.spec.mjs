// Failed runs of `ringlab/testing`, opened from their link or file. They are made with the built npm package.

import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { deflateSync, inflateSync } from 'node:zlib';

import { moveCard } from '../../../crates/ringlab-wasm/npm/test/move-card.mjs';
import { tutorialSteps } from '../../../crates/ringlab-wasm/npm/test/tutorial-steps.mjs';
import { root, staged } from '../../../crates/ringlab-wasm/npm/paths.mjs';
import { expect, test } from '../support/cluster.mjs';
import { runLink } from '../support/run-link.mjs';
import { expectAccessible } from '../support/test.mjs';

/** Gives the error of a failing test. `cargo xtask e2e` builds the package. */
function failure(body, options) {
  const { simulate } = createRequire(import.meta.url)(`${staged}/dist/testing.cjs`);
  return simulate(body, { seed: 1, ...options }).catch((error) => error);
}

async function lostUpdate(sim) {
  const [phone, laptop] = [sim.connect({ name: 'phone' }), sim.connect({ name: 'laptop' })];
  await laptop.get('cart');
  await phone.put('cart', 'tea');
  await laptop.put('cart', 'milk');
  await phone.put('theme', 'dark');
  throw new Error(`the cart holds only ${(await phone.get('cart')).text()}`);
}

const rows = (cluster) => cluster.role('table', 'Requests on the key').locator('tbody tr');

test("the tutorial's failing test gets the explanation that the tutorial quotes", async ({ cluster }, info) => {
  const { files, command } = tutorialSteps().find(({ passes }) => !passes);
  mkdirSync(info.outputPath('node_modules'));
  symlinkSync(staged, info.outputPath('node_modules/ringlab'), 'junction');
  // Without a manifest of its own, the folder would resolve `ringlab` to the repository's root package.
  for (const [name, text] of Object.entries({ ...files, 'package.json': '{}' }))
    writeFileSync(info.outputPath(name), text);
  const { stdout } = spawnSync(process.execPath, command.split(' ').slice(1), {
    cwd: info.outputDir,
    encoding: 'utf8',
  });
  await cluster.open(/#v\d+\.[\w-]+/.exec(stdout)[0]);
  const quoted = readFileSync(`${root}/docs/start/tutorial.md`, 'utf8').match(/(?<=^> \d\. ).*/gm);
  await expect(cluster.role('region', 'Probable lost update').getByRole('listitem')).toHaveText(
    quoted.map((line) => line.replace(/`(.*?)`/g, '‘$1’')),
  );
});

/** Checks that the page has not scrolled, and that nothing hides any part of these elements. */
async function expectInFirstView(page, ...locators) {
  for (const locator of locators) await expect(locator).toBeInViewport({ ratio: 0.99 });
  expect(await page.evaluate(() => scrollY)).toBe(0);
}

test('the first view of a move that lost its card has the removal, the crash and the missing insertion', async ({
  cluster,
  page,
}) => {
  const { link } = await failure(moveCard, { seed: undefined, faults: ['clientCrash'] });
  await page.setViewportSize({ width: 1366, height: 650 });
  await cluster.open(new URL(link).hash);
  const finding = cluster.role('region', 'Last write before a crash');
  await expect(finding).toContainText('mover wrote ‘[]’ to "todo" (#3).mover crashed at');
  await expect(finding).toContainText('board found ‘[]’ from #2 in "done"');
  const [mover, board] = ['mover', 'board'].map((name) => cluster.role('group', name));
  const events = [mover.getByText('put todo ‘[]’'), mover.getByText('Crash mover'), board.getByText('get done → ‘[]’')];
  await expectInFirstView(page, finding, ...events);
  await expectAccessible(page);
});

test('ten clients and 10,000 requests fit on a laptop', { tag: '@long' }, async ({ cluster, page }, info) => {
  test.slow();
  const { file } = await failure(
    async (sim) => {
      const count = async (db, client) => {
        for (let round = 0; round < 999; round += 1) await db.put(`key-${client}`, `${round}`);
      };
      await Promise.all(Array.from({ length: 10 }, (_, client) => count(sim.connect(), client)));
      throw new Error('the end');
    },
    { faults: [], directory: info.outputPath() },
  );
  await page.setViewportSize({ width: 1366, height: 650 });
  await cluster.open();
  await cluster.tab('Keys');
  await cluster.controls.locator('input[type=file]').setInputFiles(file);
  const timeline = cluster.role('region', 'Requests of all clients');
  // The replay can take longer than an assertion waits.
  await timeline.waitFor();
  await expect(timeline).toContainText('9,990 requests by 10 clients');
  const selected = timeline.getByRole('button', { pressed: true });
  await expectInFirstView(page, selected, ...(await timeline.locator('.test-name').all()));
  expect(await timeline.getByRole('button').count()).toBeLessThan(300);
  await timeline.locator('.test-lanes').press('Home');
  await expect(selected).toHaveText('put key-0 ‘0’');
  await expectInFirstView(page, selected, page.locator('.test-selected'));
});

test('a link opens at the lost update and explains it', { tag: '@long' }, async ({ cluster, page }) => {
  const { link, digest } = await failure(lostUpdate);
  await cluster.open(new URL(link).hash);
  await expect(cluster.role('region', 'Failure')).toContainText('the cart holds only milk');
  await expect(cluster.role('region', 'Failure')).toContainText('after request #5');
  await expect(cluster.role('region', 'Probable lost update').getByRole('listitem')).toHaveText([
    'laptop read no value (#1).',
    'phone wrote ‘tea’ (#2), which that read did not include.',
    'laptop wrote ‘milk’ (#3), which replaced #2.',
  ]);
  await expect(rows(cluster)).toHaveText([
    /laptop get/,
    /phone put ‘tea’/,
    /replacing #2 without having read it/,
    /Read ‘milk’ from #3/,
  ]);
  await expect(cluster.role('button', '#3')).toHaveAttribute('aria-pressed', 'true');
  await expect(cluster.controls).not.toContainText('differs');
  await expectAccessible(page);

  await expect(cluster.controls).toContainText('Request #3 in the cluster');
  await expect(cluster.controls.locator('.request-diagram')).toContainText('replicate');
  await expect(page.locator('[data-actor]').first()).toHaveText('laptop');
  await cluster.choose('Key', '"theme"');
  await expect(rows(cluster)).toHaveText([/phone put ‘dark’/]);
  await cluster.reload();
  await expect(rows(cluster)).toHaveText([/phone put ‘dark’/]);
  await cluster.click('request #5');
  await expect(rows(cluster)).toHaveCount(4);
  expect(await cluster.total('Keys')).toBe(2);
  expect(await cluster.digest()).toBe(digest);

  await cluster.tab('Test');
  await cluster.paste(runLink({ nodes: 3 }));
  await expect(cluster.role('tab', 'Test')).toBeHidden();
  await expect(cluster.table).toBeVisible();
});

test(
  'an expired lease is shown as such, and the timeline leads to the other keys',
  { tag: '@long' },
  async ({ cluster, page }) => {
    const { link } = await failure(async (sim) => {
      const [ada, ben] = [sim.connect({ name: 'ada' }), sim.connect({ name: 'ben' })];
      const { etag } = await ada.put('lease', 'ada', { ifAbsent: true, ttl: 1 });
      await ada.put('report', 'draft');
      await sim.sleep(2_000);
      await ben.put('lease', 'ben', { ifAbsent: true });
      await ada.put('lease', 'ada', { ifMatch: etag });
    });
    await cluster.open(new URL(link).hash);
    const lease = [
      /ada put ‘ada’ with ifAbsent and ttl 1.s.*deadline/,
      /‘ada’ from #1 expired/,
      /ben put ‘ben’ with ifAbsent/,
      /with ifMatch.*412/,
    ];
    await expect(rows(cluster)).toHaveText(lease);
    await cluster.click('put report ‘draft’');
    await expect(rows(cluster)).toHaveText([/ada put ‘draft’/]);
    await expectAccessible(page);
    await page.keyboard.press('ArrowRight');
    await expect(rows(cluster)).toHaveText(lease);
  },
);

test('a file replays what the clients saw under faults', { tag: ['@long', '@ci'] }, async ({ cluster }, testInfo) => {
  const seen = [];
  const { file, digest } = await failure(
    async (sim) => {
      const db = sim.connect({ retries: 0 });
      for (let count = 0; count < 80; count += 1) {
        const noise = Uint8Array.from({ length: 1_000 }, () => 256 * sim.random());
        const outcome = db.put('noise', noise).then(
          () => /Stored[^.]*\.$/,
          (error) => new RegExp(error.status ? error.code : 'lost|refused'),
        );
        seen.push(await outcome);
      }
      throw new Error('the end');
    },
    { faults: 'all', directory: testInfo.outputPath() },
  );
  expect(new Set(seen.map(String)).size).toBeGreaterThan(1);

  await cluster.open();
  await cluster.tab('Keys');
  await cluster.controls.locator('input[type=file]').setInputFiles(file);
  await expect(cluster.role('region', 'Failure')).toContainText('the end');
  await expect(rows(cluster)).toHaveText(seen);
  expect(await cluster.digest()).toBe(digest);

  await cluster.tab('Test');
  await expect(rows(cluster)).toHaveCount(seen.length);
  const early = seen.findIndex((outcome) => outcome.test('Stored.')) + 1;
  await cluster.click(`#${early}`);
  await cluster.click('Rewind to it');
  await expect(cluster.controls.locator('.request-diagram')).toContainText('stored');
  await expect(cluster.role('region', 'Failure')).toBeHidden();
});

test('the ring plays a request only on the nodes that it met', { tag: '@long' }, async ({ cluster, page }) => {
  const { link } = await failure(lostUpdate);
  const [user, changes] = [page.locator('[data-actor=laptop]'), page.locator('.history-step[role]')];
  await cluster.open(new URL(link).hash);
  await expect(user).toBeVisible();
  await cluster.click('Add node');
  await expect(changes).toHaveCount(1);
  await expect(cluster.controls).toContainText('The cluster has changed since');
  await expect(user).toBeHidden();
  await cluster.click('Rewind to it');
  await expect(user).toBeVisible();
  await expect(changes).toHaveCount(0);
});

test('a replay has the faults that the test chose', { tag: '@long' }, async ({ cluster }) => {
  const { link, digest } = await failure(async (sim) => {
    sim.addNode();
    sim.removeNode('node-1');
    await sim.heal();
    sim.cut('node-2', 'node-6');
    await lostUpdate(sim);
  });
  await cluster.open(new URL(link).hash);
  await expect(cluster.role('region', 'Failure')).toContainText('the cart holds only milk');
  await expect(cluster.summary).toContainText('All 5 nodes are up, but messages from node-2 to node-6 are lost.');
  expect(await cluster.digest()).toBe(digest);
  await cluster.click('Heal all');
  await expect(cluster.summary).toContainText('All 5 nodes are up.');
});

test('a replay that differs says so, and a damaged file is refused', { tag: '@long' }, async ({ cluster, page }) => {
  const { recording } = await failure(lostUpdate);
  const json = inflateSync(Buffer.from(recording.slice('v4.'.length), 'base64url')).toString();
  await cluster.open(`#v4.${deflateSync(json.replace('"seed":1', '"seed":2')).toString('base64url')}`);
  await expect(cluster.controls).toContainText("This replay differs from the test's run.");

  await cluster.tab('Keys');
  const damaged = { name: 'cut.ringlab', mimeType: 'text/plain', buffer: Buffer.from(recording.slice(0, -9)) };
  await cluster.controls.locator('input[type=file]').setInputFiles(damaged);
  await expect(page.getByRole('alert')).toContainText(
    'cut.ringlab is incomplete or has been changed. Nothing has changed.',
  );
});
