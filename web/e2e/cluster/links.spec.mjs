// Links: what they carry, older versions, and broken ones.

import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { expect, test } from '../support/cluster.mjs';
import { firstFragment, fragment, packed } from '../support/link.mjs';
import { linkText, runLink } from '../support/run-link.mjs';

// `cargo xtask e2e` builds it, as does `cargo build`.
const SIMULATOR = fileURLToPath(new URL('../../../target/optimized/sim', import.meta.url));

test(
  'a link replays to the same digest in the browser and natively',
  { tag: ['@long', '@ci'] },
  async ({ cluster, page }) => {
    test.slow();
    await cluster.open({ rate: 20, seconds: 1 });
    await cluster.click('Add node');
    await cluster.finish();
    await cluster.click('Crash node-3');
    await cluster.request('Put', 'colour', 'blue');
    await cluster.tab('Traffic');
    await cluster.slide('Packet loss', 'ArrowRight');
    await cluster.click('Zipf');
    await cluster.playUntil(cluster.summary, 'hinted handoff');
    await cluster.click('Step');
    const digest = await cluster.digest();
    await cluster.role('link', 'Learn').click();
    const link = await cluster.copyLink();

    await cluster.open(link);
    await expect(page.locator('#view-learn')).toBeVisible();
    await cluster.role('link', 'Cluster').click();
    await expect(cluster.summary).toContainText('node-3 is down.');
    expect(await cluster.digest()).toBe(digest);

    const { stdout } = await promisify(execFile)(SIMULATOR, ['--link', link]);
    expect(stdout).toContain(`digest ${digest}`);
  },
);

test('a link replays natively on its own key file, and on no other', { tag: '@long' }, async ({ cluster }, info) => {
  const [same, other] = ['ada', 'ben'].map((name) => {
    writeFileSync(info.outputPath(name), `user_id,email,hits\nu1,${name}@example.org,5\nu2,cy@example.org,7\n`);
    return info.outputPath(name);
  });
  await cluster.open();
  await cluster.tab('Keys');
  await cluster.controls.locator('input[type=file]').setInputFiles(same);
  await cluster.choose('Key column', 'email');
  await expect(cluster.controls.locator('th.used').first()).toHaveText('email');
  await cluster.click('Add node');
  await cluster.finish();
  const link = await cluster.copyLink();
  const replay = (keys) => promisify(execFile)(SIMULATOR, ['--link', link, '--keys', keys]);
  expect((await replay(same)).stdout).toContain(`digest ${await cluster.digest()}`);
  await expect(replay(other)).rejects.toThrow('has other keys');
});

test('a paused link stays at its time while the page renders slowly', { tag: '@long' }, async ({ cluster, page }) => {
  const link = { rate: 1_000, seconds: 1 };
  await cluster.open(link);
  const digest = await cluster.digest();
  await cluster.open({ nodes: 3, paused: false });
  // Yew leaves the rest of its work to a timer whenever the clock has advanced by 16 ms.
  await page.evaluate(() => {
    const [{ now }, wait] = [Date, setTimeout];
    let skipped = 0;
    Date.now = () => now() + (skipped += 20);
    window.setTimeout = (run, ms) => wait(run, ms || 100);
    window.restoreTimers = () => ([Date.now, window.setTimeout] = [now, wait]);
  });
  await cluster.paste(runLink(link));
  await expect(cluster.role('button', 'Play')).toBeVisible();
  await page.waitForTimeout(2_000);
  await page.evaluate(() => window.restoreTimers());
  await cluster.idle();
  expect(await cluster.digest()).toBe(digest);
});

for (const [version, encode] of Object.entries({ v1: firstFragment, v2: fragment })) {
  test(`a ${version} link still opens`, { tag: ['@long', '@ci'] }, async ({ cluster }) => {
    await cluster.open(encode({ nodes: 5, keys: 500, settings: { virtual: 64, n: 4 } }));
    await expect(cluster.report).toContainText('5 nodes · 320 virtual nodes');
    await expect(cluster.summary).toContainText('Requests/s0');
    expect(await cluster.total('Copies')).toBe(4 * 500);
  });
}

test('a broken link is explained and keeps the open cluster', { tag: ['@long', '@ci'] }, async ({ cluster, page }) => {
  await cluster.open('#hello');
  await expect(page.getByRole('alert')).toContainText('Showing the default cluster.');
  await cluster.paste(runLink({ nodes: 3 }));
  await expect(cluster.summary).toContainText('All 3 nodes');
  for (const [link, reason] of [
    [runLink().slice(0, -9), /missing or changed/],
    ['#v2.äöü', /missing or changed/],
    [runLink().replace('v3', 'v99'), /"v99"/],
    [runLink({ rate: 1e6 }), /request rate is 1000000/],
    [fragment({ settings: { n: 9 } }), /from 1 to 8/],
    [fragment({ keys: 4e9 }), /1 to 5000000/],
    [fragment({ nodes: 2_000 }), /1 to 1000/],
    [fragment({ weight: 0 }), /weight above 0/],
    [packed(Buffer.alloc(30_000_000)), /missing or changed/],
    [`#v3.${'A'.repeat(100_000)}`, /limit of 65536/],
  ]) {
    await cluster.paste(link);
    await expect(page.getByRole('alert')).toContainText(reason);
    await expect(page.getByRole('alert')).toContainText('Nothing has changed.');
    await cluster.click('Close');
  }
  await expect.poll(() => page.url().length).toBeLessThan(2_000);
  await page.reload();
  await expect(cluster.summary).toContainText('All 3 nodes');
});

test(
  'a link omits a key file, and is restored when the file is loaded',
  { tag: '@long' },
  async ({ cluster, page }) => {
    const dropKeys = async () => {
      await page.evaluate(() => {
        const dataTransfer = new DataTransfer();
        dataTransfer.items.add(new File(['alpha\nbeta\n'], 'mine.txt'));
        window.dispatchEvent(new DragEvent('drop', { dataTransfer }));
      });
      // The page opens this tab once it has identified the file, which would hide the node table mid-read.
      await expect(cluster.role('tab', 'Keys')).toHaveAttribute('aria-selected', 'true');
    };
    await cluster.open();
    await dropKeys();
    await expect.poll(() => cluster.total('Keys')).toBe(2);
    await cluster.click('Undo');
    expect(await cluster.total('Keys')).toBe(1_000);
    await cluster.click('Redo');
    await cluster.request('Put', 'gamma', 'mine too');
    const digest = await cluster.digest();
    const link = await cluster.copyLink();
    expect(linkText(link)).not.toContain('alpha');

    await cluster.open(link);
    await expect(page.getByRole('alert')).toContainText('2 keys from mine.txt');
    expect(linkText(await cluster.copyLink())).toContain('mine.txt');
    await dropKeys();
    await expect.poll(() => cluster.total('Keys')).toBe(3);
    await expect(page.getByRole('alert')).toBeHidden();
    expect(await cluster.digest()).toBe(digest);
  },
);
