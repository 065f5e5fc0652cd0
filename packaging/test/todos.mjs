// Uses a build of the to-do example in two tabs of Chromium.

import assert from 'node:assert/strict';

import { atUrl } from '../../crates/ringlab-wasm/npm/test/browser.mjs';

const TIMEOUT_MS = 120_000;

const titlesIn = (tab) => tab.getByLabel('Title').evaluateAll((fields) => fields.map(({ value }) => value));
const shows = (tab, status) => tab.getByRole('status').getByText(status, { exact: true }).waitFor();

/** Has two tabs make `edits` concurrent edits, a multiple of 8, and checks that a reload finds them all. */
export function editInTwoTabs(url, edits) {
  return atUrl('about:blank', async (blank) => {
    const context = await blank.context().browser().newContext();
    context.setDefaultTimeout(TIMEOUT_MS);
    const errors = [];
    context.on('weberror', (event) => errors.push(event.error()));
    const tabs = [await context.newPage(), await context.newPage()];
    const inBoth = (act) => Promise.all(tabs.map(act));
    await inBoth((tab) => tab.goto(url).then(() => shows(tab, '0 left')));

    // Half of the edits add an item.
    const titles = tabs.map((_, index) => Array.from({ length: edits / 4 }, (_, id) => `item ${id} of tab ${index}`));
    await inBoth((tab, index) =>
      tab.getByLabel('New item').evaluate(async (field, own) => {
        for (field.value of own) {
          field.form.requestSubmit();
          await new Promise((resolve) => setTimeout(resolve));
        }
      }, titles[index]),
    );
    await inBoth((tab) => shows(tab, `${edits / 2} left`));
    const added = await titlesIn(tabs[0]);
    assert.deepEqual(added.toSorted(), titles.flat().toSorted());

    // One tab then renames the items that the other marks as done.
    const changed = edits / 4;
    await inBoth((tab, index) =>
      tab.getByLabel(['Title', 'Done'][index], { exact: true }).evaluateAll(async (fields, count) => {
        for (const field of fields.slice(0, count)) {
          if (field.type === 'checkbox') field.click();
          else
            Object.assign(field, { value: `${field.value}!` }).dispatchEvent(
              new InputEvent('input', { bubbles: true }),
            );
          await new Promise((resolve) => setTimeout(resolve));
        }
      }, changed),
    );
    const expected = added.map((title, index) => (index < changed ? `${title}!` : title));
    await inBoth((tab) => shows(tab, `${changed} left`));
    await tabs[1].waitForFunction(
      (count) => [...document.querySelectorAll('li input')].filter(({ value }) => value.endsWith('!')).length === count,
      changed,
    );
    await inBoth(async (tab) => {
      await tab.reload();
      await shows(tab, `${changed} left`);
      assert.deepEqual(await titlesIn(tab), expected);
    });

    await tabs[0].getByRole('button', { name: 'Remove done' }).click();
    await tabs[1].getByRole('listitem').nth(changed).waitFor({ state: 'detached' });
    await tabs[1].getByRole('button', { name: 'Remove', exact: true }).first().click();
    await shows(tabs[0], `${changed - 1} left`);
    assert.deepEqual([await titlesIn(tabs[0]), errors], [expected.slice(changed + 1), []]);
  });
}
