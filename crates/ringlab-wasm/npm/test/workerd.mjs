// Runs a worker in workerd, the runtime of Cloudflare Workers.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { build } from 'esbuild';
import { Miniflare } from 'miniflare';

/** Gives `mainModule` and whatever it imports, as separate modules. Miniflare follows no imports. */
async function modulesOf(folder, mainModule) {
  const { metafile } = await build({
    entryPoints: [mainModule],
    absWorkingDir: folder,
    bundle: true,
    format: 'esm',
    loader: { '.wasm': 'empty' },
    metafile: true,
    write: false,
  });
  const read = (name) =>
    name.endsWith('.wasm')
      ? { type: 'wasm', contents: new Uint8Array(readFileSync(join(folder, name))) }
      : { type: 'esm', contents: readFileSync(join(folder, name), 'utf8') };
  return Object.fromEntries(Object.keys(metafile.inputs).map((name) => [name, read(name)]));
}

/** Sends one request to the worker in the file `mainModule` of `folder`, and gives the response's text. */
export async function askWorker(folder, mainModule, request) {
  const manifest = { mainModule, modulesRoot: folder, modules: await modulesOf(folder, mainModule) };
  const config = { name: 'worker', compatibilityDate: '2026-01-01', manifest };
  const runtime = new Miniflare({ workers: [{ config }], cf: false });
  try {
    return await (await runtime.dispatchFetch('http://any/', request)).text();
  } finally {
    await runtime.dispose();
  }
}
