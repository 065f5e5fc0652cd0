// Edits the Vite example while two tabs have it open.

import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { createServer } from 'vite';

import { atUrl } from './browser.mjs';
import { check } from './harness.mjs';

export function hotReload(folder) {
  check('example: hot reloading in two tabs', async () => {
    const server = await createServer({ root: folder, logLevel: 'warn', server: { host: '127.0.0.1', port: 0 } });
    await server.listen();
    await atUrl('about:blank', async (first) => {
      const context = await first.context().browser().newContext();
      const tabs = [await context.newPage(), await context.newPage()];
      const allShow = (text) => Promise.all(tabs.map((tab) => tab.getByText(text).waitFor()));
      const starts = () => Promise.all(tabs.map((tab) => tab.evaluate(() => performance.timeOrigin)));
      for (const tab of tabs) await tab.goto(server.resolvedUrls.local[0]);
      await allShow('Clicks in all tabs: 0');
      await tabs[1].click('#counter');
      await allShow('Clicks in all tabs: 1');
      const [file, before] = [join(folder, 'counter.mjs'), await starts()];
      writeFileSync(file, readFileSync(file, 'utf8').replace('Clicks in all tabs', 'Edited'));
      await allShow('Edited: 1');
      for (const tab of tabs) await tab.click('#counter');
      await allShow('Edited: 3');
      assert.deepEqual(await starts(), before);
    }).finally(() => server.close());
  });
}
