// Drives the Cluster view. Tests open it paused, so time passes only when they ask.

/* global ringlabLoader */

import { runLink } from './run-link.mjs';
import { test as base, expect } from './test.mjs';

export { expect };

export const test = base.extend({ cluster: ({ page }, use) => use(new Cluster(page)) });

const IDLE = 'main[data-ready=true][data-busy=false]';

/**
 * Runs in the page. After 16 ms of work, Yew defers its effects and further updates to a timer, so the
 * page can look idle before it has handled a click. This lets those timers run until the document stops
 * changing, or for a limited number of turns, since it never stops while time runs.
 * @param {string} idle The selector of an idle page.
 */
async function isIdleAfterRendering(idle) {
  let quietTurns = 0;
  const observer = new MutationObserver(() => (quietTurns = 0));
  observer.observe(document.body, { subtree: true, childList: true, attributes: true, characterData: true });
  for (let turn = 0; turn < 12 && quietTurns < 3; turn += 1) {
    quietTurns += 1;
    await new Promise((resolve) => setTimeout(resolve));
  }
  observer.disconnect();
  return document.querySelector(idle) !== null;
}

export class Cluster {
  constructor(page) {
    this.page = page;
    this.summary = this.role('region', 'Summary');
    this.result = this.role('region', 'Result');
    this.controls = this.role('region', 'Controls');
    this.timeline = this.role('region', 'Timeline');
    this.selected = this.role('region', 'Selected node');
    this.table = this.role('table', 'Nodes');
    this.clock = this.role('timer', 'Simulated time');
    this.report = page.locator('.node-report');
    this.answer = page.locator('.trace-answer');
  }

  role(role, name, scope = this.page) {
    return scope.getByRole(role, { name, exact: true });
  }

  field(name) {
    return this.role('textbox', name, this.controls);
  }

  row(name) {
    return this.table.getByRole('row').filter({ has: this.role('button', name) });
  }

  /** Opens a URL fragment, or a paused run with the options of `runLink`, in a fresh document. */
  async open(link = {}) {
    if (this.page.url() !== 'about:blank') await this.page.goto('about:blank');
    await this.page.goto(`./${typeof link === 'string' ? link : runLink(link)}`);
    await this.idle();
  }

  /** Changes the fragment of the open page, as pasting a link does. */
  async paste(fragment) {
    await this.page.evaluate((hash) => (location.hash = hash), fragment);
  }

  /** Waits until the page shows the effect of the last action. */
  async idle() {
    do await this.page.waitForFunction((idle) => document.querySelector(idle), IDLE);
    while (!(await this.page.evaluate(isIdleAfterRendering, IDLE)));
  }

  /** Waits until a reload would keep the last action. */
  async saved() {
    await this.idle();
    await this.page.waitForFunction(() => !document.documentElement.hasAttribute('data-saving'), null, { polling: 20 });
  }

  async reload() {
    await this.saved();
    await this.page.reload();
    await this.saved();
  }

  /** Empties the tab's storage, and keeps the open page from filling it again. */
  forget() {
    return this.page.evaluate(() => {
      ringlabLoader.session.save = () => true;
      sessionStorage.clear();
    });
  }

  async click(name, scope) {
    await this.role('button', name, scope).click();
    await this.idle();
  }

  async tab(name) {
    const tab = this.role('tab', name);
    if ((await tab.getAttribute('aria-selected')) === 'false') await tab.click();
  }

  async enter(name, value) {
    await this.field(name).fill(value);
    await this.field(name).press('Enter');
    await this.idle();
  }

  async choose(name, label) {
    await this.role('combobox', name).selectOption({ label });
    await this.idle();
  }

  async slide(name, key) {
    await this.role('slider', name).press(key);
    await this.idle();
  }

  async select(node) {
    await this.tab('Nodes');
    if (await this.selected.isVisible()) await this.click('All nodes');
    await this.click(node, this.table);
  }

  async add({ name = '', weight = '', zone = '' }) {
    if (await this.field('Name').isHidden()) await this.click('Add with options');
    await this.field('Name').fill(name);
    await this.field('Weight').fill(weight);
    await this.enter('Zone', zone);
  }

  finish() {
    return this.click('Finish now');
  }

  /** Plays until `locator` contains `text`, then pauses. */
  async playUntil(locator, text) {
    await this.choose('Speed', '15×');
    await this.click('Play');
    await expect(locator).toContainText(text, { timeout: 40_000 });
    await this.click('Pause', this.timeline);
  }

  async request(operation, key, value) {
    await this.tab('Request');
    await this.click(operation);
    if (value !== undefined) await this.field('Value').fill(value);
    await this.enter('Key', key);
    await this.click('Run to the reply');
  }

  /** Returns the fragment that "Copy link" puts on the clipboard. */
  async copyLink() {
    await this.page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
    await this.click('Copy link');
    await expect(this.role('button', 'Link copied')).toBeVisible();
    return new URL(await this.page.evaluate(() => navigator.clipboard.readText())).hash;
  }

  async digest() {
    await this.tab('Settings');
    return this.page.locator('.digest').textContent();
  }

  /** Returns the rendered rows of the node table, as text by column heading. */
  rows() {
    return this.table.evaluate(async (table) => {
      // The table renders more rows once it has been measured.
      for (let frame = 0; frame < 2; frame += 1) await new Promise(requestAnimationFrame);
      const texts = (row) => [...row.cells].map((cell) => (cell.querySelector('.clipped') ?? cell).textContent);
      const [headings, ...rows] = [...table.querySelectorAll('[aria-rowindex]')].map(texts);
      return rows.map((row) => Object.fromEntries(row.map((text, index) => [headings[index], text])));
    });
  }

  async column(heading) {
    await this.tab('Nodes');
    return (await this.rows()).map((row) => Number(row[heading].replace('−', '-').replaceAll(',', '')));
  }

  async total(heading) {
    return (await this.column(heading)).reduce((sum, value) => sum + value, 0);
  }
}
