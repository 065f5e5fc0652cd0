// Uses the Yew example in Chromium.
// Usage: node yew-app.mjs FOLDER RINGLAB_BINARY, where FOLDER is the output of `trunk build` in examples/yew-app.

import { resolve } from 'node:path';

import { serve } from '../../crates/ringlab-wasm/npm/test/browser.mjs';
import { Servers } from '../../crates/ringlab-wasm/npm/test/client/servers.mjs';
import { check, report } from '../../crates/ringlab-wasm/npm/test/harness.mjs';
import { editInTwoTabs } from './todos.mjs';

const [folder, binary] = process.argv.slice(2);
const { address } = await serve(folder);

check("the Yew example keeps two tabs' edits in the saved store", () => editInTwoTabs(address, 40));
check("the Yew example keeps two tabs' edits on a server", () =>
  Servers.with(resolve(binary), async (servers) => {
    const server = await servers.ringlab(`--cors-origin=${new URL(address).origin}`);
    await editInTwoTabs(`${address}?server=${server}`, 16);
  }),
);

process.exit((await report()) ? 0 : 1);
