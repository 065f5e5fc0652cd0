// Runs the tests in `browser/` under wasm-bindgen-test, beside a server, and those with several tabs. `cargo xtask rust-page`
// builds what they need.
// Usage: node run.mjs RINGLAB_BINARY CARGO_TEST_COMMAND...

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { resolve } from 'node:path';

import { Servers, unusedUrl } from '../../ringlab-wasm/npm/test/client/servers.mjs';
import { check, report } from '../../ringlab-wasm/npm/test/harness.mjs';
import { packed } from '../../ringlab-wasm/npm/test/workspace.mjs';
import { addRustPage } from './tab/install.mjs';
import { tabs } from './tabs.mjs';

const [binary, cargo, ...args] = process.argv.slice(2);

check('the tests under wasm-bindgen-test', () =>
  Servers.with(resolve(binary), async (servers) => {
    const page = new URL(await unusedUrl());
    const server = await servers.ringlab(`--cors-origin=${page.origin}`);
    const env = { ...process.env, WASM_BINDGEN_TEST_ADDRESS: page.host, RINGLAB_TEST_SERVER: server };
    const [status] = await once(spawn(cargo, args, { env, stdio: 'inherit' }), 'exit');
    assert.equal(status, 0);
  }),
);
tabs(addRustPage(await (await packed()).install('saved', 'consumers/saved')));

process.exit((await report()) ? 0 : 1);
