// An npm registry on loopback that has only the given tarballs. It logs the path of each request to stderr.
// Usage: node registry.mjs [TARBALL...]

import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { basename } from 'node:path';

const files = new Map();
const server = createServer((request, response) => {
  const path = decodeURIComponent(request.url);
  console.error(path);
  response.writeHead(files.has(path) ? 200 : 404).end(files.get(path) ?? '{}');
});
await once(server.listen(0, '127.0.0.1'), 'listening');
const url = `http://127.0.0.1:${server.address().port}`;

for (const tarball of process.argv.slice(2)) {
  const manifest = JSON.parse(execFileSync('tar', ['-xzOf', tarball, 'package/package.json'], { encoding: 'utf8' }));
  const { name, version } = manifest;
  const [path, bytes] = [`/${name}/-/${basename(tarball)}`, readFileSync(tarball)];
  const dist = { tarball: url + path, integrity: `sha512-${createHash('sha512').update(bytes).digest('base64')}` };
  files.set(path, bytes);
  // Yarn 4 refuses a version that is new or has no date.
  const time = { [version]: '2020-01-01T00:00:00Z' };
  files.set(
    `/${name}`,
    JSON.stringify({ name, time, 'dist-tags': { latest: version }, versions: { [version]: { ...manifest, dist } } }),
  );
}
console.log(`listening on ${url}`);
