// Serves a build on a free port, the same way as the build under test.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

import { BASE } from './address.mjs';
import { expect } from './test.mjs';

/** The folder of the build under test. */
export const BUILD = resolve(fileURLToPath(new URL('../../..', import.meta.url)), process.env.RINGLAB_DIST ?? 'dist');

export async function freePort() {
  const probe = createServer().listen(0, '127.0.0.1');
  await once(probe, 'listening');
  const { port } = probe.address();
  await once(probe.close(), 'close');
  return port;
}

/** @param {string} folder */
export async function serve(folder) {
  const port = await freePort();
  const script = fileURLToPath(new URL('serve.mjs', import.meta.url));
  const server = spawn(process.execPath, [script, folder], { env: { ...process.env, RINGLAB_PORT: port } });
  process.once('exit', () => server.kill());
  const url = `http://127.0.0.1:${port}${BASE}`;
  await expect(async () => expect((await fetch(url)).ok, `${folder} has an index.html`).toBe(true)).toPass({
    timeout: 10_000,
  });
  return { url, server };
}
