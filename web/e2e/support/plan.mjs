// Drives the Plan and Compare views and the key picker.

import { readFileSync } from 'node:fs';

import { Cluster, expect, test as base } from './cluster.mjs';

export { expect };

export const test = base.extend({ plan: ({ page }, use) => use(new Plan(page)) });

export const file = (name, contents) => ({ name, mimeType: 'application/octet-stream', buffer: Buffer.from(contents) });

export class Plan extends Cluster {
  results = this.role('region', 'Results');
  topology = this.role('region', 'Topology');
  changes = this.role('region', 'Changes');
  keys = this.role('region', 'Keys');
  text = this.field('Topology text');

  field(name) {
    return this.role('textbox', name);
  }

  async open(options) {
    await super.open({ view: 'plan', ...options });
    await this.answered();
  }

  /** Opens a URL fragment as another browser would, without what this tab has kept. */
  async follow(fragment) {
    await this.forget();
    await super.open(fragment);
  }

  /** Waits until the results are those of the current inputs. */
  answered() {
    return this.results.locator('.plan-answer:not([inert])').waitFor();
  }

  load(keys) {
    return this.keys.getByLabel('Choose a file').setInputFiles(keys);
  }

  async use(keys) {
    await this.load(keys);
    await expect(this.results).toContainText(`from ${keys.name}.`);
  }

  async addNode(text = '') {
    await this.answered();
    await this.enter('Node to add', text);
  }

  async download(name, scope = this.results) {
    await this.answered();
    const [download] = await Promise.all([this.page.waitForEvent('download'), this.click(name, scope)]);
    return readFileSync(await download.path(), 'utf8');
  }

  async json() {
    return JSON.parse(await this.download('JSON'));
  }

  async drop(target, text) {
    const dataTransfer = await this.page.evaluateHandle((contents) => {
      const transfer = new DataTransfer();
      transfer.items.add(new File([contents], 'dropped.txt'));
      return transfer;
    }, text);
    await target.dispatchEvent('drop', { dataTransfer });
  }
}
