// The page under a translator that merges and replaces its text nodes, as Chrome's does.

import { expect, test } from './support/cluster.mjs';

/** Runs in the page. "Translates" all new text to capitals, by one of two ways of replacing a node. */
function translate(isInPlace) {
  const app = document.getElementById('app');
  const walker = document.createTreeWalker(app, NodeFilter.SHOW_TEXT);
  const texts = [];
  app.normalize();
  while (walker.nextNode()) texts.push(walker.currentNode);
  for (const text of texts.filter(({ data, parentElement }) => /[a-z]/.test(data) && parentElement.translate)) {
    const font = Object.assign(document.createElement('font'), { textContent: text.data.toUpperCase() });
    if (isInPlace) text.replaceWith(font);
    else text.parentNode.insertBefore(font, text).parentNode.removeChild(text);
  }
}

test(
  'translated text stays current, and keys, values and names stay as they are',
  { tag: '@long' },
  async ({ cluster, page }) => {
    const expectTranslated = (locator, text, isInPlace) =>
      expect(async () => {
        await page.evaluate(translate, isInPlace);
        expect(await locator.textContent()).toMatch(text);
      }).toPass({ intervals: [200], timeout: 30_000 });
    await cluster.open('');
    await expectTranslated(cluster.summary, /^ALL 4 NODES ARE UP\. THE FULLEST, node1,/, true);
    await cluster.click('ADD NODE');
    await expectTranslated(cluster.result, /^\d+ KEYS MOVEDADDING node5 CHANGED/, false);
    await expectTranslated(cluster.summary, /^ALL 5 NODES ARE UP\./, true);
    await cluster.click('PUT');
    await expectTranslated(page.locator('.key-result'), /^PUT city → STORED$/, true);
    await cluster.click('GET');
    await expectTranslated(page.locator('.key-result'), /^GET city → .?Lisbon.?$/, false);
  },
);

test('without a translator, the DOM keeps its own methods', { tag: '@long' }, async ({ cluster, page }) => {
  await cluster.open('');
  await cluster.click('Add node');
  await expect(cluster.result).toContainText('keys moved');
  expect(await page.evaluate(() => String(Node.prototype.removeChild))).toContain('[native code]');
});
