// Tests the packed client and its adapters against real servers.
// Usage: node test/client/run.mjs RINGLAB_BINARY [--only=TEXT]

import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join, resolve } from 'node:path';
import { parseArgs } from 'node:util';

import { check, report } from '../harness.mjs';
import { programs, replay } from '../programs.mjs';
import { nightly } from '../tier.mjs';
import { home, node, packed, tool } from '../workspace.mjs';
import { adapters } from './adapters.mjs';
import { sharedCases } from './cases.mjs';
import { inMemory } from './in-memory.mjs';
import { isolation } from './isolation.mjs';
import { nestjs } from './nestjs.mjs';
import { recipes } from './recipes.mjs';
import { retries } from './retries.mjs';
import { runtimes } from './runtimes.mjs';
import { Servers } from './servers.mjs';
import { stores } from './stores.mjs';

const root = resolve(home, '../../..');
const options = { only: { type: 'string', default: '' } };
const {
  values: { only },
  positionals: [binary],
} = parseArgs({ options, allowPositionals: true });

const folder = await (await packed()).install('client', 'consumers/client');
const linked = ['keyv', 'keyv6', 'unstorage', '@keyv/test-suite', 'timekeeper', 'vitest', '@nestjs'].map((name) => [
  home,
  name,
]);
for (const [owner, name] of [...linked, [root, '@types/node']]) {
  const link = join(folder, 'node_modules', name);
  mkdirSync(dirname(link), { recursive: true });
  symlinkSync(join(owner, 'node_modules', name), link, 'junction');
}

/** Registers a check that starts its own servers. */
function checkWithServers(name, run) {
  if (name.includes(only)) check(name, () => Servers.with(resolve(binary), run));
}

/** Gives the JavaScript examples of a page. */
function examplesIn(page) {
  return [...readFileSync(join(root, page), 'utf8').matchAll(/^```js\n(.*?)^```/gms)].map(([, code]) => code);
}

/** Gives the programs of a page. An example without an import continues the one before it. */
function programsIn(page) {
  const found = [];
  for (const code of examplesIn(page)) found.push(/^import /m.test(code) ? code : found.pop() + code);
  return found;
}

// These checks load the CommonJS entries. The runtimes and the examples import the modules.
const require = createRequire(join(folder, 'package.json'));
const entries = { ...require('ringlab/client'), ...require('ringlab/keyv'), ...require('ringlab/unstorage') };
retries(checkWithServers, entries);
sharedCases(checkWithServers, { ...entries, ...require('ringlab/store') });
stores(checkWithServers, entries);
for (const program of programs) {
  checkWithServers(`${program.name} has the answers of Rust`, async (servers) =>
    replay(program, entries.connect(await servers.ringlab())),
  );
}
if (nightly) runtimes(checkWithServers, folder);
if (nightly) isolation(checkWithServers, entries, folder);
adapters(checkWithServers, entries, folder);
nestjs(checkWithServers, folder);
await recipes(
  checkWithServers,
  { ...entries, ...require('ringlab/testing') },
  examplesIn('docs/guides/recipes.md'),
  folder,
);
inMemory(checkWithServers, { ...entries, ...require('ringlab/store') }, folder);

const SERVER = 'http://127.0.0.1:3000';
const READMES = ['README.md', 'crates/ringlab-wasm/npm/README.md'];

checkWithServers("the types of the client, the adapters and the READMEs' examples", () => {
  const examples = [...READMES, 'docs/reference/javascript.md'].flatMap(examplesIn).map((code, index) => {
    writeFileSync(join(folder, `example-${index}.mts`), code);
    return `example-${index}.mts`;
  });
  return tool(
    folder,
    'typescript/bin/tsc',
    '--noEmit',
    '--strict',
    '--exactOptionalPropertyTypes',
    '--skipLibCheck',
    '--target',
    'es2022',
    '--module',
    'nodenext',
    '--types',
    'node',
    'types.ts',
    ...examples,
  );
});

// The other examples of the package's README need no store, and run in ../examples.mjs.
for (const page of [...READMES, 'docs/reference/client.md']) {
  checkWithServers(`the examples in ${page}`, async (servers) => {
    const examples = programsIn(page).filter((code) => code.includes(SERVER) || code.includes("'ringlab/store'"));
    assert.ok(examples.length > 0);
    for (const code of examples) {
      writeFileSync(
        join(folder, 'example.mjs'),
        code.includes(SERVER) ? code.replaceAll(SERVER, await servers.ringlab()) : code,
      );
      // A comment after `console.log` gives its output.
      const expected = [...code.matchAll(/console\.log\(.*\); +\/\/ (.*)/g)].map(([, line]) => line);
      assert.equal(await node(folder, 'example.mjs'), expected.join('\n'));
    }
  });
}

process.exit((await report()) ? 0 : 1);
