// Measures a first visit over a slow connection.

import { once } from 'node:events';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { createServer } from 'node:http';
import { extname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';

export const MOBILE = { kilobitsPerSecond: 1_600, latencyMs: 150 };
export const BROADBAND = { kilobitsPerSecond: 20_000, latencyMs: 20 };
const PACKET_BYTES = 4_000;
/** @type {Record<string, string>} */
const TYPES = { '.html': 'text/html', '.css': 'text/css', '.js': 'text/javascript', '.wasm': 'application/wasm' };

/**
 * Serves a build as `ringlab dashboard` does: with its Brotli files, or else gzipped, and to be
 * revalidated. All responses share the connection's bandwidth, and each is delayed by its latency. The
 * limits are applied here because the browser's own throttling misses the requests of workers.
 *
 * @param {string} folder
 * @param {typeof MOBILE} connection
 * @returns {Promise<{ url: string, sent: () => number, close: () => void }>} `sent` counts the bytes so far.
 */
export async function serveSlowly(folder, { kilobitsPerSecond, latencyMs }) {
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  const files = names.filter((name) => statSync(join(folder, name)).isFile());
  const read = (/** @type {string} */ name) => readFileSync(join(folder, name));
  const hasBrotli = (/** @type {string} */ name) => files.includes(`${name}.br`);
  const bodies = new Map(
    files.map((name) => [name, hasBrotli(name) ? read(`${name}.br`) : gzipSync(read(name), { level: 9 })]),
  );
  let [sent, freeAt] = [0, 0];
  const server = createServer(async (request, response) => {
    const name = request.url?.slice(1) || 'index.html';
    const body = bodies.get(name);
    if (!body) return void response.writeHead(404).end();
    await sleep(latencyMs);
    if (request.headers['if-none-match']) return void response.writeHead(304).end();
    response.writeHead(200, {
      'content-type': TYPES[extname(name)] ?? 'application/octet-stream',
      'content-encoding': hasBrotli(name) ? 'br' : 'gzip',
      'cache-control': 'no-cache',
      etag: '"build"',
    });
    for (let offset = 0; offset < body.length; offset += PACKET_BYTES) {
      const packet = body.subarray(offset, offset + PACKET_BYTES);
      // The allowance keeps a late timer from leaving the link idle.
      freeAt = Math.max(freeAt, performance.now() - 5) + (8 * packet.length) / kilobitsPerSecond;
      await sleep(Math.max(0, freeAt - performance.now()));
      response.write(packet);
      sent += packet.length;
    }
    response.end();
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = /** @type {import('node:net').AddressInfo} */ (server.address());
  return { url: `http://127.0.0.1:${port}/`, sent: () => sent, close: () => server.close().closeAllConnections() };
}
