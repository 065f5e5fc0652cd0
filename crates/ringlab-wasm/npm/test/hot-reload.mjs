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
      const add = (tab) =>
        tab
          .getByLabel('New item')
          .fill('tea')
          .then(() => tab.getByText('Add').click());
      await allShow('Left to do: 0');
      await add(tabs[1]);
      await allShow('Left to do: 1');
      const [file, before] = [join(folder, 'main.mjs'), await starts()];
      writeFileSync(file, readFileSync(file, 'utf8').replace('Left to do', 'Edited'));
      await allShow('Edited: 1');
      for (const tab of tabs) await add(tab);
      await allShow('Edited: 3');
      assert.deepEqual(await starts(), before);
    }).finally(() => server.close());
  });
}
