// Tests how the entries hold their WebAssembly, and what they do when it traps.

import assert from 'node:assert/strict';
import { cpSync, readFileSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { runInNewContext } from 'node:vm';

import { build } from 'esbuild';

import { testProfile } from '../paths.mjs';
import { check } from './harness.mjs';
import { home, node } from './workspace.mjs';

const INSTALLED_BYTES_MAX = 18_000_000;
/** Somewhat more than the largest script, that of the store, has without its module. */
const SCRIPT_BYTES_MAX = 145_000;
/** 32 MiB. */
const MEMORY_LIMIT = '--wasm-max-mem-pages=512';
const MODULES = ['ring', 'store', 'cluster', 'placement', 'import', 'plan'];
const ENTRIES = ['ringlab', ...MODULES.slice(1).map((name) => `ringlab/${name}`)];

export function loading(folder) {
  const installed = join(folder, 'node_modules/ringlab');
  const files = readdirSync(installed, { recursive: true }).map((name) => join(installed, name));

  check('each module is in the package twice: as a file, and embedded', () => {
    const large = files.filter(
      (file) => statSync(file).size > SCRIPT_BYTES_MAX || /\.wasm$|embedded.*\.js$/.test(file),
    );
    const expected = MODULES.flatMap((name) => [`${name}.wasm`, `embedded/${name}.js`]).map((file) =>
      join(installed, 'dist', file),
    );
    assert.deepEqual(large.filter((file) => !/\.(txt|md|png|gif|svg)$/.test(file)).sort(), expected.sort());
  });

  if (!testProfile) {
    check(`the installed package has at most ${INSTALLED_BYTES_MAX} bytes`, () => {
      const bytes = files.reduce((sum, file) => sum + statSync(file).size, 0);
      assert.ok(bytes <= INSTALLED_BYTES_MAX, `it has ${bytes}`);
    });
  }

  check('a call before init() names its entry', async () => {
    const load = (file) => import(pathToFileURL(join(installed, 'dist', file)));
    const [{ HashRing }, { Store }, { simulate }] = await Promise.all(['ring.js', 'store.js', 'testing.js'].map(load));
    assert.throws(() => new HashRing(), { code: 'NOT_READY', message: /import `init` from 'ringlab' / });
    assert.throws(() => new Store({ nodes: ['a'] }), { code: 'NOT_READY', message: /'ringlab\/store'/ });
    await assert.rejects(
      simulate(() => {}),
      { code: 'NOT_READY', message: /'ringlab\/testing'/ },
    );
  });

  check('init() takes a module from another realm', async () => {
    const { HashRing, init } = await import(`${pathToFileURL(join(installed, 'dist/ring.js'))}?realm`);
    await init(
      runInNewContext('new WebAssembly.Module(bytes)', { bytes: readFileSync(join(installed, 'dist/ring.wasm')) }),
    );
    assert.equal(new HashRing(['amber']).primary('k'), 'amber');
  });

  check('in an edge runtime, each entry imports its compiled module', async () => {
    const contents = ENTRIES.map(
      (entry, index) => `export * as a${index} from '${entry}'; export * as b${index} from '${entry}/inline';`,
    ).join('');
    const options = {
      bundle: true,
      write: false,
      metafile: true,
      format: 'esm',
      conditions: ['edge-light'],
      external: ['*?module'],
    };
    const { metafile } = await build({ stdin: { contents, resolveDir: folder }, ...options });
    const [{ imports }] = Object.values(metafile.outputs);
    assert.deepEqual(
      imports.map(({ path }) => path),
      MODULES.map((name) => `./${name}.wasm?module`),
    );
  });

  check('in an edge runtime, a store calls no API of Node', async () => {
    const script = `import { readFileSync } from 'node:fs';
      const refuse = () => process.exit(1);
      Object.assign(globalThis, { EdgeRuntime: 'edge-runtime', setImmediate: refuse, MessageChannel: refuse });
      process.getBuiltinModule = refuse;
      const { Store, init } = await import('./dist/store.js');
      await init(readFileSync('dist/store.wasm'));
      const db = new Store().connect();
      while ((await db.increment('count')) < 300);
      console.log('done');`;
    assert.equal(await node(installed, '--input-type=module', '--eval', script), 'done');
  });

  cpSync(join(home, 'consumers/out-of-memory.mjs'), join(folder, 'out-of-memory.mjs'));
  for (const entry of [...ENTRIES, 'ringlab/testing']) {
    check(`${entry} explains running out of memory, and stops as a whole`, async () => {
      assert.equal(await node(folder, MEMORY_LIMIT, '--expose-gc', 'out-of-memory.mjs', entry), 'stopped');
    });
  }
}
