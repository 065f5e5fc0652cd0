// Drives the Learn view.

import { runLink } from './run-link.mjs';
import { test as base, expect } from './test.mjs';

export const LESSONS = [
  'ring',
  'virtual-nodes',
  'quorums',
  'siblings',
  'hinted-handoff',
  'gossip',
  'merkle-repair',
  'hot-key',
];

export const test = base.extend({ learn: ({ page }, use) => use(new Learn(page)) });

class Learn {
  constructor(page) {
    this.page = page;
    this.view = page.locator('#view-learn');
    this.guide = page.getByRole('region', { name: 'Guide' });
    this.position = this.guide.locator('.badge');
    this.result = this.guide.locator('.lesson-result');
  }

  async open(lesson = 'ring') {
    await this.page.goto(`./${runLink({ view: `learn/${lesson}` })}`);
    await expect(this.position).toContainText('Step 1');
  }

  /** Presses a button of the guide, by default the first, and waits for the step it leads to. */
  async press(name) {
    const before = await this.position.textContent();
    await this.guide.getByRole('button', { name, exact: true }).first().click();
    await expect(this.position).not.toHaveText(before);
  }

  async isComplete() {
    return (await this.position.textContent()) === 'Lesson complete';
  }

  itemsOn(node) {
    return this.view.getByRole('list', { name: node }).getByRole('listitem');
  }
}
