// Builds and packs the package, and uses it from other runtimes, bundlers, libraries, TypeScript and a git URL.
// Usage: node test/consumers.mjs

import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { format } from 'node:util';

import binaryen from 'binaryen';
import { build } from 'esbuild';

import { silence, sizes } from '../build.mjs';
import { root, staged, testProfile } from '../paths.mjs';
import { onPage, told } from './browser.mjs';
import { examples } from './examples.mjs';
import { expected, isExpected } from './expected.mjs';
import { gitInstall } from './git.mjs';
import { check, report } from './harness.mjs';
import { hotReload } from './hot-reload.mjs';
import { loadErrors } from './load-errors.mjs';
import { react } from './react.mjs';
import { reactive } from './reactive.mjs';
import { savedFaults } from './saved-faults.mjs';
import { saved } from './saved.mjs';
import { application } from './tabs-application.mjs';
import { tabs } from './tabs.mjs';
import { testingWithLibraries } from './testing-libraries.mjs';
import { nightly } from './tier.mjs';
import { tutorial } from './tutorial.mjs';
import { askWorker } from './workerd.mjs';
import { home, otherRuntimes, packed, run, temporaryFolder, tool } from './workspace.mjs';

const { tarball, project, install } = await packed();

if (!testProfile) {
  for (const { file, packed: bytes } of sizes(join(staged, 'dist'))) console.log(`${file}: ${bytes} bytes as gzip`);
}
// Only the optimized build uses Binaryen, so no other test in CI would notice a change to its API.
check('the optimized build replaces the body of a panic with a trap', async () => {
  const file = join(temporaryFolder(), 'panic.wasm');
  binaryen.setDebugInfo(true);
  writeFileSync(
    file,
    binaryen.parseText('(module (func $core::panicking::panic (export "panic") (nop)))').emitBinary(),
  );
  await silence(file, file);
  const { instance } = await WebAssembly.instantiate(readFileSync(file));
  assert.throws(instance.exports.panic, WebAssembly.RuntimeError);
});
check('publint finds nothing', async () => {
  const script = 'publint/src/cli.js';
  await tool(home, script, 'run', tarball, '--strict');
});
if (nightly) {
  check('the types resolve everywhere', () =>
    tool(
      home,
      '@arethetypeswrong/cli/dist/index.js',
      tarball,
      '--exclude-entrypoints',
      'ring.wasm',
      'store.wasm',
      'cluster.wasm',
      'placement.wasm',
      'import.wasm',
      'plan.wasm',
      '--profile',
      'node16',
    ),
  );
}

const plain = await install('node', 'consumers/node');
if (nightly) gitInstall(project('git', 'consumers/node', 'consumers/typescript'), plain, isExpected);
for (const { name, command } of otherRuntimes('--allow-read')) {
  check(name, async () => isExpected(await run(plain, ...command, 'main.mjs')));
}

const libraries = await install('libraries');
testingWithLibraries(libraries);
reactive(libraries);

const typescript = await install('typescript', 'consumers/typescript');
for (const [module, resolution] of [
  ['nodenext', 'nodenext'],
  ['esnext', 'bundler'],
]) {
  check(`TypeScript, ${resolution}`, () =>
    tool(typescript, 'typescript/bin/tsc', '--module', module, '--moduleResolution', resolution),
  );
}

check("TypeScript: the entries that create clients export all of the client's types", () => {
  const names = Array.from(
    readFileSync(join(home, 'src/client.d.ts'), 'utf8').matchAll(/^export (?:type|interface) (\w+)/gm),
    ([, name]) => (/^(Merge|(Get|Entries|Page)Options)$/.test(name) ? `Client${name}` : name),
  ).filter((name) => !['ConnectOptions', 'AdapterOptions'].includes(name));
  assert.ok(names.includes('BatchResult'));
  // A module that re-exports two entries compiles only if their common names are the same types.
  const files = {
    'from-store.ts': `export type { ${names}, Key, Bytes } from 'ringlab/store';`,
    'from-testing.ts': `export type { ${names}, Key, Bytes, Settings } from 'ringlab/testing';`,
    'from-others.ts': `export type { ParseOptions } from 'ringlab/import'; export type { AdapterOptions, Client } from 'ringlab/keyv';`,
    'with-store.ts': "export * from 'ringlab'; export * from 'ringlab/store'; export * from 'ringlab/testing';",
    'with-client.ts': "export * from 'ringlab/client'; export * from 'ringlab/testing';",
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(typescript, name), text);
  const config = { extends: './tsconfig.json', compilerOptions: { module: 'nodenext' }, files: Object.keys(files) };
  writeFileSync(join(typescript, 'exports.json'), JSON.stringify(config));
  return tool(typescript, 'typescript/bin/tsc', '--project', 'exports.json');
});

const vite = await install('vite', 'consumers/vite');
check('Vite, opened in Chromium', async () => {
  await tool(vite, 'vite/bin/vite.js', 'build', '--target', 'es2022', '--logLevel', 'warn');
  assert.deepEqual(await told(join(vite, 'dist')), expected);
});

const webpack = await install('webpack', 'consumers/webpack');
check('webpack, opened in Chromium', async () => {
  await tool(webpack, 'webpack-cli/bin/cli.js', 'build', '--config', 'webpack.config.mjs');
  writeFileSync(join(webpack, 'dist/index.html'), readFileSync(join(webpack, 'index.html')));
  assert.deepEqual(await told(join(webpack, 'dist')), expected);
});

const esbuild = await install('esbuild', 'consumers/esbuild');
check('esbuild, opened in Chromium: the error, and its remedies', async () => {
  await build({
    absWorkingDir: esbuild,
    entryPoints: ['main.mjs'],
    outdir: 'dist',
    bundle: true,
    format: 'esm',
    loader: { '.wasm': 'file' },
    publicPath: '/dist',
  });
  const { code, message, results } = await told(esbuild);
  assert.equal(code, 'LOAD_FAILED');
  assert.match(message, /ring\.wasm: HTTP 404.* 'ringlab\/inline' .* 'ringlab\/ring\.wasm'/);
  assert.deepEqual(results, Array(2).fill({ owners: expected.owners }));
});

const page = await install('page', 'consumers/page');
check('a plain page, and what a failed load says', async () => {
  const { early, failures, loaded, ...rest } = await told(page);
  assert.deepEqual(rest, expected);
  assert.equal(early, 'NOT_READY');
  const [lost, notWasm, offline, other] = failures;
  assert.match(lost, /^LOAD_FAILED: .*nowhere\.wasm: HTTP 404/);
  assert.match(notWasm, /^LOAD_FAILED: .*index\.html: it is not WebAssembly/);
  assert.match(offline, /^LOAD_FAILED: .*the argument of init\(\): offline/);
  assert.match(other, /^LOAD_FAILED: .*the argument of init\(\): .*import/i);
  for (const once of ['ring.wasm', 'cluster.wasm', 'placement.wasm', 'import.wasm']) {
    assert.equal(loaded.filter((name) => name === once).length, 1, `${once} of ${loaded}`);
  }
});

loadErrors(page);

const savedPage = await install('saved', 'consumers/client', 'consumers/saved');
saved(savedPage);
savedFaults(savedPage);
tabs(savedPage);
application(savedPage);
react(await install('react'));
if (nightly) hotReload(await install('hot-reload', 'examples/vite'));

const snippet = await install('snippet');
check("the README's plain page keeps its data over a reload", () => {
  const [, html] = /^```html\n(.*?)^```/ms.exec(readFileSync(join(home, 'README.md'), 'utf8'));
  writeFileSync(join(snippet, 'index.html'), html);
  return onPage(snippet, async (tab) => {
    await tab.getByText('Visit 1').waitFor();
    await tab.reload();
    await tab.getByText('Visit 2').waitFor();
  });
});

check('the examples of the README and of saved stores, and those that call `init`, run in a page', async () => {
  const examplesIn = (page) =>
    Array.from(readFileSync(join(root, page), 'utf8').matchAll(/^```js\n(.*?)^```/gms), ([, code]) => code);
  const others = ['docs/guides/ring.md', 'docs/reference/javascript.md'].flatMap(examplesIn);
  const savedStore = examplesIn('docs/guides/saved-stores.md').join('');
  const examples = [...examplesIn('README.md'), savedStore, ...others.filter((code) => code.includes('await init()'))];
  assert.ok(examples.length >= 4);
  const dist = './node_modules/ringlab/dist';
  const imports = { ringlab: `${dist}/ring.js` };
  for (const entry of ['store', 'placement', 'import', 'plan', 'cluster']) {
    imports[`ringlab/${entry}`] = `${dist}/${entry}.js`;
  }
  writeFileSync(join(snippet, 'index.html'), `<script type="importmap">${JSON.stringify({ imports })}</script>`);
  await onPage(snippet, async (tab) => {
    for (const [index, code] of examples.entries()) {
      writeFileSync(join(snippet, `example-${index}.js`), code);
      // An example must not rely on the module that an earlier one has loaded.
      await tab.reload();
      const logged = await tab.evaluate(async (file) => {
        const calls = [];
        console.log = (...values) => calls.push(values);
        await import(file);
        return calls;
      }, `./example-${index}.js`);
      assert.deepEqual(
        logged.map((values) => format(...values)),
        Array.from(code.matchAll(/console\.log\(.*\); +\/\/ (.*)/g), ([, line]) => line),
      );
    }
  });
});

const worker = await install('worker', 'consumers/worker');
check('a web worker', async () => assert.deepEqual(await told(worker), expected));

const workerd = await install('workerd', 'consumers/workerd');
check('workerd', async () => isExpected(await askWorker(workerd, 'main.mjs')));

await examples(await install('examples', 'examples'));
tutorial(await install('tutorial'));

process.exit((await report()) ? 0 : 1);
