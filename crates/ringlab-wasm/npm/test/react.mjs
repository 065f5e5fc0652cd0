// Runs the React recipe of docs/guides/recipes.md: its types, its hook, its unit test, and a page that is rendered in Node and hydrated under StrictMode.

import assert from 'node:assert/strict';
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { build } from 'esbuild';

import { root } from '../paths.mjs';
import { onPage } from './browser.mjs';
import { assertVitestPasses } from './client/vitest.mjs';
import { check } from './harness.mjs';
import { home, node, tool } from './workspace.mjs';

export function react(folder) {
  mkdirSync(join(folder, 'node_modules/@types'));
  for (const name of ['react', 'react-dom', '@types/react', '@types/react-dom', 'vitest', 'jsdom'])
    symlinkSync(join(home, 'node_modules', name), join(folder, 'node_modules', name), 'junction');
  const page = readFileSync(join(root, 'docs/guides/recipes.md'), 'utf8');
  const files = Array.from(page.matchAll(/^```tsx?\n(\/\/ (\S+).*?)^```/gms), ([, code, name]) => {
    writeFileSync(join(folder, name), code);
    return name;
  });
  const bundle = (code, outfile, options) => {
    const stdin = { contents: `import App from './todos'; ${code}`, loader: 'jsx', resolveDir: folder };
    return build({ stdin, outfile: join(folder, outfile), bundle: true, format: 'esm', jsx: 'automatic', ...options });
  };

  check('React recipe: strict TypeScript', async () => {
    assert.equal(files.length, 3);
    const strictness = '--strict --exactOptionalPropertyTypes --noUncheckedIndexedAccess --verbatimModuleSyntax';
    const options = `${strictness} --noEmit --skipLibCheck --jsx react-jsx --target es2022 --module preserve`;
    await tool(folder, 'typescript/bin/tsc', ...options.split(' '), ...files);
  });

  check('React recipe: the hook gives neither an empty list while it loads, nor the former one', async () => {
    const program = `import { JSDOM } from 'jsdom'; import { createRoot } from 'react-dom/client';
      import { Store } from 'ringlab/store'; import { useEntries } from './use-entries';
      globalThis.window = new JSDOM().window;
      const [store, renders] = [new Store(), new Set()];
      const [db, root] = [store.connect(), createRoot(window.document.createElement('div'))];
      function List({ prefix, onLoad }) {
        const entries = useEntries(db, prefix);
        renders.add(prefix + ': ' + entries?.map(({ key }) => key));
        if (entries) onLoad();
      }
      for (const prefix of ['a', 'b']) {
        store.put(prefix + 1, '');
        await new Promise((onLoad) => root.render(<List prefix={prefix} onLoad={onLoad} />));
      }
      console.log([...renders].join());`;
    await bundle(program, 'hook.mjs', { packages: 'external' });
    assert.equal(await node(folder, 'hook.mjs'), 'a: undefined,a: a1,b: undefined,b: b1');
  });

  check('React recipe: the unit test', () => assertVitestPasses(folder, ['todos.test.tsx'], 1));

  check('React recipe: server rendering, hydration and a reload', async () => {
    const server = `import * as exported from './todos'; import { renderToString } from 'react-dom/server';
      console.log(renderToString(<App />));
      if (!Object.values(exported).every(({ name }) => /^[A-Z]/.test(name))) throw 'Fast Refresh needs only components';`;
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
