// Runs the React recipe of docs/recipes.md: its unit test, and a page that is rendered in Node and hydrated under StrictMode.

import assert from 'node:assert/strict';
import { cpSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { build } from 'esbuild';

import { root } from '../paths.mjs';
import { onPage } from './browser.mjs';
import { assertVitestPasses } from './client/vitest.mjs';
import { check } from './harness.mjs';
import { nightly } from './tier.mjs';
import { home, node } from './workspace.mjs';

export function react(folder) {
  for (const name of ['react', 'react-dom', 'vitest', 'jsdom'])
    symlinkSync(join(home, 'node_modules', name), join(folder, 'node_modules', name), 'junction');
  const page = readFileSync(join(root, 'docs/recipes.md'), 'utf8');
  for (const [, code, name] of page.matchAll(/^```jsx\n(\/\/ (\S+).*?)^```/gms))
    writeFileSync(join(folder, name), code);
  const bundle = (code, outfile, options) => {
    const stdin = { contents: `import App from './todos.jsx'; ${code}`, loader: 'jsx', resolveDir: folder };
    return build({ stdin, outfile: join(folder, outfile), bundle: true, format: 'esm', jsx: 'automatic', ...options });
  };

  if (nightly) check('React recipe: the unit test', () => assertVitestPasses(folder, ['todos.test.jsx'], 1));

  check('React recipe: server rendering, hydration and a reload', async () => {
    const server = "import { renderToString } from 'react-dom/server'; console.log(renderToString(<App />));";
    await bundle(server, 'server.mjs', { packages: 'external' });
    const html = await node(folder, 'server.mjs');
    assert.match(html, /Loading/);
    const client = `import { StrictMode } from 'react'; import { hydrateRoot } from 'react-dom/client';
      hydrateRoot(document.querySelector('main'), <StrictMode><App /></StrictMode>);`;
    await bundle(client, 'page.js');
    cpSync(join(folder, 'node_modules/ringlab/dist/store.wasm'), join(folder, 'store.wasm'));
    writeFileSync(
      join(folder, 'index.html'),
      `<!doctype html><main>${html}</main><script type="module" src="page.js"></script>`,
    );
    await onPage(folder, async (tab) => {
      await tab.getByLabel('New item').fill('tea');
      await tab.keyboard.press('Enter');
      await tab.getByRole('listitem').waitFor();
      await tab.reload();
      await tab.getByText('tea').waitFor();
      await tab.getByText('Log out').click();
      await tab.getByText('tea').waitFor({ state: 'detached' });
      assert.deepEqual(await tab.pageErrors(), []);
    });
  });
}
