// The contract and the network's failures in each runtime, against a real server.

import assert from 'node:assert/strict';

import { CONTRACT } from '../../consumers/client/contract.mjs';
import { onPage } from '../browser.mjs';
import { askWorker } from '../workerd.mjs';
import { otherRuntimes, run } from '../workspace.mjs';
import { unusedUrl } from './servers.mjs';

const TOKEN = 'runtime-token';

async function prepare(servers, ...options) {
  let writes = 0;
  const dropping = await servers.mock((request, response) => {
    if (request.method === 'GET') return response.setHeader('ringlab-context', 'AA').end(String(writes));
    writes += 1;
    return request.socket.destroy();
  });
  const [url, silent] = [await servers.ringlab(`--token=${TOKEN}`, ...options), await servers.mock(() => {})];
  return {
    url,
    token: TOKEN,
    dropping,
    lossy: await servers.losingFirstWriteResponse(url),
    silent,
    closed: await unusedUrl(),
  };
}

function assertPassed({ ran, failures }) {
  assert.deepEqual(failures, []);
  assert.ok(ran > CONTRACT.length);
}

export function runtimes(check, folder) {
  for (const { name, command } of [
    { name: 'Node', command: [process.execPath] },
    ...otherRuntimes('--allow-net=127.0.0.1'),
  ]) {
    check(name, async (servers) => {
      const setup = { ...(await prepare(servers)), provesRefusal: true };
      assertPassed(JSON.parse(await run(folder, ...command, 'main.mjs', JSON.stringify(setup))));
    });
  }

  check('workerd', async (servers) => {
    const body = JSON.stringify(await prepare(servers));
    assertPassed(JSON.parse(await askWorker(folder, 'workerd.mjs', { method: 'POST', body })));
  });

  check('Chromium, from another origin', (servers) =>
    onPage(folder, async (page) => {
      await page.waitForFunction(() => window.runSuite);
      const setup = { ...(await prepare(servers, `--cors-origin=${new URL(page.url()).origin}`)), resends: true };
      assertPassed(await page.evaluate((given) => window.runSuite(window.connect, given), setup));
      const withoutCors = await servers.ringlab();
      const message = await page.evaluate(
        (url) => window.connect(url, { retries: 0 }).get('k').catch(String),
        withoutCors,
      );
      assert.match(message, /--cors-origin/);
    }),
  );
}
