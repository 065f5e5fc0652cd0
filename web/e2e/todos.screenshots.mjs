// Records the README's picture of the to-do example as docs/todos.png. It needs ImageMagick's `convert`.
// After `cargo xtask yew-example` and `cargo xtask build`, run:
//   npx playwright test --config web/e2e/playwright.config.mjs --project=screenshots todos

import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

import { expect, test } from '@playwright/test';

import { serve } from '../../crates/ringlab-wasm/npm/test/browser.mjs';

/** @param {string} path */
const inRoot = (path) => fileURLToPath(new URL(`../../${path}`, import.meta.url));

test.use({ viewport: { width: 480, height: 400 }, deviceScaleFactor: 1.5 });

test('the to-do example in two tabs', async ({ context }, testInfo) => {
  const { address, stop } = await serve(inRoot('target/yew-example'));
  const tabs = [await context.newPage(), await context.newPage()];
  for (const tab of tabs) await tab.goto(address);
  for (const title of ['Read the Dynamo paper', 'Add a node', 'Crash one']) {
    await tabs[0].getByLabel('New item').fill(title);
    await tabs[0].keyboard.press('Enter');
  }
  await tabs[1].getByLabel('Done', { exact: true }).first().click();
  const files = tabs.map((_, index) => testInfo.outputPath(`${index}.png`));
  for (const [index, tab] of tabs.entries()) {
    await expect(tab.getByRole('status')).toHaveText('2 left');
    await tab.screenshot({ path: files[index] });
  }
  stop();
  const sideBySide = ['-bordercolor', 'gray', '-border', '1', '+append'];
  execFileSync('convert', [...files, ...sideBySide, '+dither', '-colors', '255', inRoot('docs/todos.png')]);
});
