// Compares each kind of picture and chart in Firefox and WebKit with Chromium's, at the widths of a laptop and a phone.
// The screenshots go to target/e2e/screenshots/.

import { mkdirSync, writeFileSync } from 'node:fs';

import { expect, test } from '@playwright/test';

import { ADDRESS } from './support/address.mjs';
import { differences, measure } from './support/geometry.mjs';
import { runLink } from './support/run-link.mjs';
import { BROWSERS, withBrowser } from './support/webdriver.mjs';

const SCREENSHOTS = new URL('../../target/e2e/screenshots/', import.meta.url);
const LAPTOP = { width: 1440, height: 900 };
const PHONE = { width: 390, height: 844 };

const WITHOUT_REPAIR = { rate: 50, settings: { Strictness: 0, AntiEntropy: 0 } };
const ADD = { Command: { Add: [{ name: null, weight: 1_000, zone: null }] } };
const fault = (Fault) => ({ Command: { Fault } });
const key = [...Buffer.from('cart')];
const get = (user) => ({ Command: { Request: [user, { Get: { key } }] } });
const writing = (user) => [user, { Put: { key, value: [...Buffer.from(user)] } }];
const put = (user) => ({ Command: { Request: writing(user) } });

/** Returns the link of a paused run, in which the actions are a second apart. */
function run(view, actions = [], options = {}) {
  const timed = actions.map((action, index) => ({ at: (index + 1) * 1e6, action }));
  return runLink({
    view,
    nodes: 4,
    virtualNodes: 4,
    rate: 10,
    seconds: actions.length + 2,
    actions: timed,
    ...options,
  });
}

/** Each has a link, something that it must show, and the buttons to press first. */
const SCENES = {
  outage: [
    run('cluster?simple', [ADD, fault({ Crash: 1 }), fault({ Partition: [2] })], { keys: 'words' }),
    '[data-layer=cut]',
  ],
  modulo: [run('cluster?simple&compare', [ADD]), '.thumbnail-area svg'],
  crowd: [run('cluster?simple', [ADD], { nodes: 40 }), '.ribbons-many'],
  held: [run('cluster?simple', [{ Hold: writing('Ada') }], { seconds: 1.015 }), '.envelope'],
  details: [run('cluster', [ADD, put('Ada')]), '.request-diagram svg', 'Request'],
  load: [run('cluster?simple&step=virtual-nodes/2'), '.mechanism'],
  gossip: [run('cluster?simple&step=repair', [fault({ Crash: 3 })], { seconds: 15 }), '.mechanism svg'],
  merkle: [
    run('cluster?simple&step=repair/4', [fault({ Partition: [3] }), fault('Heal')], WITHOUT_REPAIR),
    '.mechanism svg',
  ],
  versions: [run('cluster?simple&step=siblings/3', [put('Ada'), get('Ben'), put('Ada'), put('Ben')]), '.v-edge'],
  plan: [run('plan'), '.placement [data-look=moved]', 'Add node'],
  compare: [run('compare'), '.gallery svg'],
  learn: [run('learn'), '#view-learn a'],
};

/** The same page in Chromium and in another browser. It is in a frame, because no window is as narrow as a phone. */
class Pair {
  constructor(page, driver, name) {
    Object.assign(this, { page, driver, name });
  }

  /** Runs a function in both frames, and returns the other browser's result and Chromium's. */
  evaluate(script, argument = null) {
    return Promise.all([this.driver.executeScript(script, argument), this.page.frames()[1].evaluate(script, argument)]);
  }

  async open(link, size) {
    // Any document of the same origin can hold the frame.
    const host = `${ADDRESS}worker_loader.js`;
    const embed = (attributes) =>
      new Promise((resolve) => {
        sessionStorage.clear();
        const frame = Object.assign(document.createElement('iframe'), attributes, { onload: () => resolve() });
        frame.style.cssText = 'position: fixed; top: 0; left: 0; border: 0';
        document.body.replaceChildren(frame);
      });
    const attributes = { src: ADDRESS + link, ...size };
    await Promise.all([this.driver.get(host), this.page.goto(host)]);
    await Promise.all([this.driver.executeScript(embed, attributes), this.page.evaluate(embed, attributes)]);
    await this.driver.switchTo().frame(0);
    await this.shows('main[data-ready=true][data-busy=false]');
  }

  shows(selector, text = '') {
    const has = ([selector, text]) =>
      [...document.querySelectorAll(`#app ${selector}`)].some((it) => it.textContent.includes(text));
    return expect
      .poll(() => this.evaluate(has, [selector, text]), { message: `${selector} ${text}`, timeout: 90_000 })
      .toEqual([true, true]);
  }

  /** Clicks with the mouse on the element that has this text. */
  async click(text, selector = 'button') {
    const shown = `${selector}:not([hidden] *)`;
    await this.shows(shown, text);
    const [other, own] = await this.evaluate(
      ([shown, text]) => {
        const element = [...document.querySelectorAll(`#app ${shown}`)].find((it) => it.textContent === text);
        element.scrollIntoView({ block: 'nearest' });
        const { x, y, width, height } = element.getBoundingClientRect();
        return { x: Math.round(x + width / 2), y: Math.round(y + height / 2) };
      },
      [shown, text],
    );
    await this.driver.actions().move(other).press().release().move({ x: 1, y: 1 }).perform();
    await this.page.mouse.click(own.x, own.y);
    await this.page.mouse.move(1, 1);
  }

  /** Compares the pictures once they have come to rest, at each size in turn. */
  async expectAlike(scene, sizes) {
    for (const size of sizes) {
      await this.evaluate((size) => void Object.assign(window.frameElement, size), size);
      const problems = async () => {
        // A picture follows a new size a frame later.
        await this.evaluate(async () => {
          for (let frame = 0; frame < 3; frame += 1) await new Promise(requestAnimationFrame);
        });
        const [overflow] = await this.evaluate(() => document.documentElement.scrollWidth - innerWidth);
        return overflow > 0 ? [`the page is ${overflow} px too wide`] : differences(...(await this.evaluate(measure)));
      };
      await expect
        .configure({ soft: true })
        .poll(problems, { message: `${scene} at ${size.width} px` })
        .toEqual([]);
      mkdirSync(SCREENSHOTS, { recursive: true });
      writeFileSync(
        new URL(`${this.name}-${scene}-${size.width}.png`, SCREENSHOTS),
        await this.driver.takeScreenshot(),
        'base64',
      );
    }
  }
}

test.use({ viewport: LAPTOP });

for (const name of Object.keys(BROWSERS)) {
  const withPair = (page, use) =>
    withBrowser(name, async (driver) => {
      await driver.manage().window().setRect({ width: 1500, height: 1080 });
      await use(new Pair(page, driver, name.toLowerCase()));
    });

  test(`${name} shows in three clicks why a word moves, as Chromium does`, { tag: '@ci' }, ({ page }) =>
    withPair(page, async (pair) => {
      await pair.open('', LAPTOP);
      await pair.shows('[data-layer=column-dots] path');
      await pair.expectAlike('first', [LAPTOP]);
      await pair.click('12 words');
      await pair.shows('[data-layer=ring-names]', 'guava');
      await pair.click('Add node');
      await pair.shows('.result', 'guava and lychee moved from node4 to node5.');
      await pair.click('guava', '[data-layer=ring-names] text');
      await pair.shows('.key-strip', 'The next node clockwise is node5, so it moved from node4 to node5.');
      await pair.expectAlike('word', [LAPTOP, PHONE]);
    }),
  );

  for (const [scene, [link, selector, ...buttons]] of Object.entries(SCENES)) {
    test(`${name} draws the scene "${scene}" as Chromium does`, ({ page }) =>
      withPair(page, async (pair) => {
        await pair.open(link, LAPTOP);
        // Plan's controls have their places once its first answer is there.
        if (scene === 'plan') await pair.shows('.placement svg');
        for (const button of buttons) await pair.click(button);
        await pair.shows(selector);
        await pair.expectAlike(scene, [LAPTOP, PHONE]);
      }));
  }
}
