// The examples and the README's snippets, run as a reader would run them.

import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';

import { onPage } from './browser.mjs';
import { check } from './harness.mjs';
import { home, node, tool } from './workspace.mjs';

const KEYS = resolve(home, '../../ringlab-sim/data/npm-downloads-50k.csv');

export async function examples(folder) {
  snippets(folder);
  check('example: planning for a file of keys', async () => {
    const printed = await node(folder, 'plan.mjs', KEYS, 'elm', 'amber', 'birch', 'cedar', 'dogwood');
    const [, all, , moved] = /^(\d+) keys, (\d+) bad rows\nelm becomes the primary of (\d+) keys/.exec(printed);
    assert.equal(all, '50000');
    assert.ok(moved > 8000 && moved < 12_000, printed);
    assert.match(printed, /sends \d+ keys, \d+ bytes, to elm/);
  });
  check('example: a proxy', () => proxy(folder));
  check('example: a to-do list built by Vite', async () => {
    await tool(join(folder, 'vite'), 'vite/bin/vite.js', 'build', '--target', 'es2022', '--logLevel', 'warn');
    await onPage(join(folder, 'vite/dist'), async (page) => {
      await page.getByText('Left to do: 0').waitFor();
      for (const text of ['<b>tea', 'jam', 'milk']) {
        await page.getByLabel('New item').fill(text);
        await page.getByText('Add').click();
      }
      await page.getByText('Left to do: 3').waitFor();
      await page.getByLabel('<b>tea').click();
      await page.getByText('Left to do: 2').waitFor();
      await page.getByText('Remove').last().click();
      await page.getByText('Left to do: 1').waitFor();
      const [download] = await Promise.all([page.waitForEvent('download'), page.click('#export')]);
      assert.match(readFileSync(await download.path(), 'utf8'), /"end":true,"keys":2/);
      page.on('dialog', (dialog) => dialog.accept());
      await page.click('#clear');
      await page.getByText('Left to do: 0').waitFor();
      assert.equal(await page.locator('li').count(), 0);
      const backup = readFileSync(await download.path());
      const restore = async (buffer) => {
        const [chooser] = await Promise.all([page.waitForEvent('filechooser'), page.getByText('Restore').click()]);
        await chooser.setFiles({ name: 'todos.ndjson', mimeType: 'text/plain', buffer });
      };
      await restore(backup.subarray(0, -9));
      await page.getByText('truncated').waitFor();
      await restore(backup);
      await page.getByText('Left to do: 1').waitFor();
      assert.deepEqual([await page.locator('li').count(), await page.textContent('#error')], [2, '']);
      await page.locator('progress[value="1"]').waitFor({ state: 'attached' });
      await page.locator('progress').waitFor({ state: 'hidden' });
    });
  });
  check('example: keys moving between nodes', async () => {
    await tool(join(folder, 'moving-keys'), 'vite/bin/vite.js', 'build', '--target', 'es2022', '--logLevel', 'warn');
    await onPage(join(folder, 'moving-keys/dist'), async (page) => {
      const column = (name) => page.locator('section', { hasText: name });
      await column('node-4').waitFor();
      await page.click('#add');
      await column('node-5').waitFor();
      const received = await column('node-5').locator('li.moved').count();
      assert.ok(received > 0);
      assert.equal(await page.textContent('#status'), `${received} copies moved.`);
      await column('node-1').getByText('Crash').click();
      await column('node-1').getByText('Restart').waitFor();
      await page.click('#add');
      assert.match(await page.textContent('#status'), /"node-1" has crashed; restart it/);
      await column('node-1').getByText('Remove').click();
      await column('node-1').waitFor({ state: 'detached' });
      await page.reload();
      await column('node-5').waitFor();
      assert.deepEqual([await page.locator('section').count(), await page.locator('li').count()], [4, 60]);
    });
  });
}

// Each block of JavaScript in the README and the reference is a program of its own.
function snippets(folder) {
  const text = ['README.md', '../../../docs/reference/javascript.md', '../../../docs/guides/ring.md'].map((page) => readFileSync(join(home, page), 'utf8')).join('');
  // Those that need a server run in client/run.mjs.
  const blocks = [...text.matchAll(/^```js\n(.*?)^```/gms)].filter(([, code]) => !code.includes('http://127.0.0.1:3000'));
  assert.ok(blocks.length > 0, 'the README has no snippet');
  blocks.forEach(([, code], number) => {
    const file = `snippet-${number + 1}.mjs`;
    check(`README: ${code.split('\n', 1)[0]}`, async () => {
      writeFileSync(join(folder, file), code);
      writeFileSync(join(folder, 'keys.txt'), Array.from({ length: 1000 }, (_, index) => `cart-${index + 1}\n`).join(''));
      // A comment after `console.log` gives its output.
      const expected = Array.from(code.matchAll(/console\.log\(.*\); +\/\/ (.*)/g), ([, line]) => line);
      assert.equal(await node(folder, file), expected.join('\n'));
    });
  });
}

async function proxy(folder) {
  const { createProxy } = await import(pathToFileURL(join(folder, 'proxy.mjs')));
  const backends = [await listening(named('one')), await listening(named('two'))];
  const front = await listening(createProxy(backends.map(({ address }) => address)));
  const ask = (path, options) => fetch(front.address + path, options);
  const asked = [];
  for (let user = 0; user < 20; user += 1) {
    const first = await (await ask(`/user-${user}/orders`)).text();
    const again = await ask(`/user-${user}/profile`, { method: 'POST', body: 'x' });
    assert.equal(await again.text(), first);
    asked.push(first);
  }
  assert.deepEqual(new Set(asked), new Set(['one', 'two']));
  backends[1].stop();
  const user = asked.indexOf('two');
  assert.equal(await (await ask(`/user-${user}/orders`)).text(), 'one');
  assert.equal((await ask(`/user-${user}/orders`, { method: 'DELETE' })).status, 502);
  front.stop();
  backends[0].stop();
}

const named = (name) => createServer((_, answer) => answer.end(name));

function listening(server) {
  return new Promise((started) => {
    server.listen(0, '127.0.0.1', () => {
      const stop = () => {
        server.close();
        server.closeAllConnections();
      };
      started({ address: `http://127.0.0.1:${server.address().port}`, stop });
    });
  });
}
