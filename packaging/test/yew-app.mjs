// Uses the Yew example in Chromium.
// Usage: node yew-app.mjs FOLDER, which is the output of `trunk build` in examples/yew-app.

import assert from 'node:assert/strict';

import { onPage } from '../../crates/ringlab-wasm/npm/test/browser.mjs';
import { check, report } from '../../crates/ringlab-wasm/npm/test/harness.mjs';

check('the Yew example keeps two copies of each key while a node comes and goes, and updates a key', () =>
  onPage(process.argv[2], async (page) => {
    const dogwood = page.getByRole('row', { name: 'dogwood' });
    for (const [button, next] of [
      ['Add', 'Remove'],
      ['Remove', 'Add'],
    ]) {
      await dogwood.getByRole('button', { name: button }).click();
      await dogwood.getByRole('button', { name: next }).waitFor();
      assert.match(await page.getByRole('status').textContent(), /^[1-9]\d* of 300 keys .* is "User 42"/);
      const copies = await page.locator('meter').evaluateAll((all) => all.reduce((sum, { value }) => sum + value, 0));
      assert.equal(copies, 600);
    }
    await page.getByRole('button', { name: 'Edit' }).click();
    await page.getByRole('status').getByText('user:42 is "User 42!"').waitFor();
  }),
);

process.exit((await report()) ? 0 : 1);
