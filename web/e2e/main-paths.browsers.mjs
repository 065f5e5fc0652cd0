// The main paths in Firefox and WebKit. Their screenshots go to target/e2e/screenshots/.

import { cpSync, mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { mergeTests } from '@playwright/test';
import { By } from 'selenium-webdriver';

import { ADDRESS } from './support/address.mjs';
import { test as courses } from './support/course.mjs';
import { BUILD, serve } from './support/host.mjs';
import { expect, test as plans } from './support/plan.mjs';
import { BROWSERS, withBrowser } from './support/webdriver.mjs';

const SCREENSHOTS = fileURLToPath(new URL('../../target/e2e/screenshots/', import.meta.url));
const TOPOLOGY = fileURLToPath(new URL('../src/views/plan/examples/twemproxy.yml', import.meta.url));

/** A page in the browser under test. */
class Tab {
  constructor(driver, name) {
    Object.assign(this, { driver, name });
  }

  async open(url) {
    await this.driver.get('about:blank');
    await this.driver.get(url);
  }

  text(selector) {
    return this.driver.executeScript((css) => document.querySelector(css)?.textContent ?? '', selector);
  }

  shows(selector, text) {
    return expect.poll(() => this.text(selector)).toContain(text);
  }

  /** Waits for a visible, enabled button or link with this text, and clicks it. */
  press(text, scope = '//*[@id="app"]') {
    const locator = By.xpath(
      `${scope}//*[self::button or self::a][normalize-space()="${text}"][not(@aria-disabled="true" or ancestor::*[@hidden])]`,
    );
    return expect(() => this.driver.findElement(locator).click()).toPass({ timeout: 60_000, intervals: [200] });
  }

  async picture(name) {
    // WebKit's screenshot trails the document.
    await this.driver.sleep(1_000);
    mkdirSync(SCREENSHOTS, { recursive: true });
    writeFileSync(join(SCREENSHOTS, `${this.name}-${name}.png`), await this.driver.takeScreenshot(), 'base64');
  }
}

for (const name of Object.keys(BROWSERS)) {
  const test = mergeTests(plans, courses).extend({
    // eslint-disable-next-line no-empty-pattern -- Playwright reads a fixture's dependencies from this pattern.
    tab: ({}, use) =>
      withBrowser(name, async (driver) => {
        console.log(`${name} ${(await driver.getCapabilities()).getBrowserVersion()}`);
        await driver.manage().window().setRect({ width: 1440, height: 1000 });
        await use(new Tab(driver, name.toLowerCase()));
      }),
  });

  test(`${name} follows the course`, async ({ tab }) => {
    const follow = async (button, result) => {
      await tab.press(button, '//*[@id="app"]//*[@aria-label="Next step"]');
      await tab.shows('#app .guide', result);
    };
    await tab.open(ADDRESS);
    await tab.press('Add node');
    await tab.shows('#app .result', 'keys moved');
    await tab.picture('first-screen');
    await tab.press('Take the course');
    await tab.shows('#app .guide', 'press Put');
    await tab.shows('#app .headline', 'All 4 nodes');
    await tab.press('Put');
    await tab.shows('#app .narration', '3/8');
    await tab.picture('put');
    await tab.shows('#app .guide', 'stored it on node4');

    // From the total to below the columns, across their labels.
    const total = await tab.driver.executeScript(() =>
      document.querySelector('#app [data-layer=centre]').getBoundingClientRect().toJSON(),
    );
    const [x, y] = [Math.round(total.left), Math.round(total.top + 5)];
    await tab.driver
      .actions()
      .move({ x, y })
      .press()
      .move({ x: x + 200, y: y + 420 })
      .release()
      .perform();
    expect(await tab.driver.executeScript(() => String(getSelection())), 'what a drag on the ring selects').toBe('');
    await tab.driver.actions().move({ x: 5, y: 5 }).perform();

    await follow('Next', 'get a new primary?');
    await follow('Under a third', 'watch which keys move');
    await follow('Add a node', 'As you predicted.');
    await tab.picture('join');

    await tab.open(`${ADDRESS}#learn/siblings`);
    await follow('Two', 'Send both puts');
    await follow('Send both, and hold them', 'Send both puts');
    await tab.shows('#app .held', '1/2');
    await tab.picture('held');
    await tab.press('Deliver all');
    await tab.shows('#app .mechanism', '2 siblings');
    await tab.press('Ring');
    await tab.shows('#app .cards', '2 siblings');
    await tab.picture('siblings');
  });

  test(`${name} judges a solution that Chromium made, with the same history`, async ({ cluster, course, tab }) => {
    await cluster.open('#challenge/zone');
    // The switch follows the simulator, so it changes only after the click.
    const spread = cluster.role('switch', 'Spread copies over zones');
    await spread.click();
    await expect(spread).toBeChecked();
    await course.act('node4', 'Zone c');
    await expect(cluster.summary).toContainText('Changing the zone of node4 transferred');
    for (const node of ['node1', 'node2', 'node3']) await course.act(node, 'Crash');
    await expect(course.challenge).toContainText('Solved');
    await cluster.role('switch', 'Details').check();
    await cluster.click('Pause', cluster.timeline);
    const [digest, link] = [await cluster.digest(), await cluster.copyLink()];

    await tab.open(ADDRESS + link);
    await tab.shows('#app .verdict', 'Solved · 5 of 5 actions');
    await tab.press('Settings');
    await tab.shows('.digest', digest);
    await tab.picture('challenge');
  });

  test(`${name} plans from files, as Chromium does`, async ({ plan, tab }, testInfo) => {
    const keys = testInfo.outputPath('keys.csv');
    writeFileSync(
      keys,
      `key,requests\n${Array.from({ length: 3_000 }, (_, index) => `user:${index},${1 + (index % 7)}\n`).join('')}`,
    );
    await plan.open();
    await plan.topology.locator('input[type=file]').setInputFiles(TOPOLOGY);
    await plan.load(keys);
    await expect(plan.results).toContainText('from keys.csv.');
    await plan.addNode();
    await plan.answered();
    const summary = await plan.results.locator('.plan-summary').textContent();
    expect(summary).toContain('of 3,000 keys');

    await tab.open(`${ADDRESS}#plan`);
    await tab.shows('.plan-status', 'Using 5,000 keys');
    await tab.driver.findElement(By.css('[aria-label=Topology] input[type=file]')).sendKeys(TOPOLOGY);
    await tab.driver.findElement(By.css('#view-plan [aria-label=Keys] input[type=file]')).sendKeys(keys);
    await tab.shows('.plan-status', 'from keys.csv.');
    await tab.press('Add node', '//*[@aria-label="Changes"]');
    await tab.shows('.plan-summary', summary);
    await tab.picture('plan');
  });

  test(`${name} reports failed downloads, and retries them`, async ({ tab }, testInfo) => {
    const folder = testInfo.outputPath('build');
    cpSync(BUILD, folder, { recursive: true });
    const { url, server } = await serve(folder);
    try {
      for (const [file, open, ready] of [
        ['worker_bg.wasm', () => tab.open(url), ['#app .headline', 'All 4 nodes are up.']],
        ['planner_bg.wasm', () => tab.press('Plan'), ['.plan-summary', 'The busiest of 4 nodes']],
      ]) {
        renameSync(join(folder, file), join(folder, 'absent'));
        await open();
        await tab.shows(
          '[role=alert]:not([hidden])',
          `${file} could not be downloaded: the server answered with status 404.`,
        );
        await tab.picture(`without-${file}`);
        renameSync(join(folder, 'absent'), join(folder, file));
        await tab.press('Retry', '');
        await tab.shows(...ready);
      }
    } finally {
      server.kill();
    }
  });
}
