// Builds the NestJS example with the packed package, and runs its tests.

import { cpSync } from 'node:fs';
import { join } from 'node:path';

import { home, node, tool } from '../workspace.mjs';

export function nestjs(check, folder) {
  const example = join(folder, 'nestjs');
  let built;
  const test = async (name) => {
    if (!built) cpSync(join(home, 'examples/nestjs'), example, { recursive: true });
    await (built ??= tool(example, 'typescript/bin/tsc'));
    await node(example, '--test', `dist/test/${name}.test.js`);
  };
  check('NestJS example: in the simulation', () => test('simulation'));
  for (const [store, start] of [
    ['one process', (servers) => servers.ringlab()],
    ['Valkey Cluster', (servers) => servers.clusterGateway()],
  ]) {
    check(`NestJS example: on ${store}`, async (servers) => {
      process.env.RINGLAB_URL = await start(servers);
      await test('http');
    });
  }
}
