// Drives the course and its challenges, which run in the Cluster view.

import { expect, test as base } from './cluster.mjs';

export { expect };

/** The number of steps in each chapter. */
export const STEPS = {
  ring: 3,
  'virtual-nodes': 2,
  quorums: 4,
  'lost-writes': 3,
  siblings: 3,
  repair: 4,
  zones: 2,
  replacement: 3,
};

export const CHAPTERS = Object.keys(STEPS);

export const test = base.extend({ course: ({ cluster }, use) => use(new Course(cluster)) });

export class Course {
  constructor(cluster) {
    this.cluster = cluster;
    this.page = cluster.page;
    this.guide = cluster.role('region', 'Next step');
    this.challenge = cluster.role('region', 'Challenge');
    this.held = cluster.role('region', 'Held messages');
    this.pictures = cluster.role('group', 'Picture');
    this.action = this.page.locator('#app .guide-action');
    this.result = this.page.locator('#app .key-result');
    this.heading = this.page.locator('#app .chapter-number');
    this.cards = this.page.locator('#app [data-card] .card-body');
  }

  /** Returns the names of the nodes in the picture. */
  nodes() {
    return this.page.locator('#app [data-node]').evaluateAll((all) => [...new Set(all.map((it) => it.dataset.node))]);
  }

  /** Selects a node by its marker on the ring. */
  async select(node) {
    if (await this.cluster.selected.getByText(node).isVisible()) return;
    if (await this.pictures.isVisible()) await this.cluster.click('Ring', this.pictures);
    await this.page.locator(`#app [data-node=${node}] circle`).last().click({ force: true });
    await expect(this.cluster.selected).toContainText(node);
  }

  /** Selects a node and presses one of its buttons. */
  async act(node, button) {
    await this.select(node);
    await this.cluster.click(button, this.cluster.selected);
  }

  async send(operation, value) {
    if (value) await this.cluster.role('textbox', 'Value').fill(value);
    await this.cluster.click(operation);
  }

  /** Presses the button that `choose` names for each held message, until the request has its result. */
  async decide(choose = () => 'Deliver') {
    const message = this.held.locator('p');
    await expect(message).toContainText('→');
    for (;;) {
      await expect(message).toHaveText(/→|^No message is held\.$/);
      const text = await message.textContent();
      if (!text.includes('→')) return;
      await this.cluster.click(choose(text), this.held);
    }
  }

  /** Predicts the first answer and presses the step's button. `onActed` runs before anything is delivered or skipped. */
  async doStep(onActed = async () => {}) {
    const choice = this.guide.locator('.choices .button').first();
    if (await choice.isVisible()) await choice.click();
    const holds = (await this.action.textContent()).includes('hold');
    await ((await this.action.isVisible()) ? this.action : this.cluster.role('button', 'Put')).click();
    await this.cluster.idle();
    await onActed();
    if (holds) {
      const losesAnswer = (await this.guide.textContent()).includes('drop the answer');
      await this.decide((text) => (losesAnswer && text.includes('stored') ? 'Drop' : 'Deliver'));
    }
    await expect(async () => {
      await this.cluster.role('button', 'Skip to the result').evaluateAll((all) => all[0]?.click());
      expect(await this.action.textContent()).toMatch(/^(Next|Sum up)$/);
    }).toPass({ intervals: [200], timeout: 60_000 });
  }

  /** Goes on to the next step, challenge or chapter. */
  async next() {
    const before = await this.heading.textContent();
    if ((await this.action.textContent()) === 'Sum up') {
      await this.action.click();
      await expect(this.guide).toContainText('What this chapter showed');
    }
    await this.action.click();
    await expect(this.heading).not.toHaveText(before);
    await this.cluster.idle();
  }
}
