// Runs an instrumented `ringlab` to record the profile for profile-guided optimization. The compiler optimizes
// code that never ran for size, so this covers every deployment, and also backups and the planner.
// Usage, in the repository's root: node packaging/training/run.mjs BINARY [KEYS]

import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { Servers, unusedUrl } from '../../crates/ringlab-wasm/npm/test/client/servers.mjs';
import { runWorkload } from './workload.mjs';

/** Small memtables make a short run flush, compact and read tables, as a large store does. */
const SETTINGS = '--set=memtable-bytes=2097152,request-deadline=10s';
const JOIN_TIMEOUT_MS = 120_000;

const binary = resolve(process.argv[2]);
const keys = Number(process.argv[3] ?? 30_000);
const folder = mkdtempSync(join(tmpdir(), 'ringlab-training-'));
process.on('exit', () => rmSync(folder, { recursive: true }));

/**
 * @param {string} name
 * @param {(servers: Servers) => Promise<void>} run
 */
function train(name, run) {
  console.log(`Training on ${name}`);
  return Servers.with(binary, async (servers) => {
    await run(servers);
    // A process writes its profile only if it exits normally.
    await servers.shutDown();
  });
}

/**
 * Starts a cluster of three processes, and gives their URLs.
 * @param {Servers} servers
 */
async function startProcesses(servers) {
  const { host } = new URL(await unusedUrl());
  const secret = `--cluster-secret=${join(folder, 'secret')}`;
  const urls = [await servers.ringlab(`--peer-listen=${host}`, secret, SETTINGS)];
  const isReady = async (/** @type {string} */ url) => {
    if (!(await fetch(`${url}/readyz`, { method: 'HEAD' })).ok) return false;
    const { change, nodes } = await (await fetch(`${url}/v1/admin/status`)).json();
    return change === null && nodes.length === urls.length;
  };
  const deadline = Date.now() + JOIN_TIMEOUT_MS;
  while (urls.length < 3) {
    urls.push(await servers.ringlab(`--join=${host}`, secret));
    while ((await Promise.all(urls.map(isReady))).includes(false)) {
      if (Date.now() > deadline) throw new Error('the processes did not form a cluster');
      await sleep(200);
    }
  }
  return urls;
}

await train('one node', async (servers) => {
  const url = await servers.ringlab('--nodes=1', SETTINGS);
  await runWorkload([url], ['conditions', 'siblings', 'index'], keys);
  for (const command of ['export', 'import']) await servers.command(url, command, join(folder, 'backup.jsonl'));
});

await train('three nodes', async (servers) => {
  const url = await servers.ringlab(SETTINGS);
  await runWorkload([url], ['conditions', 'siblings', 'index'], keys);
  await servers.command(url, 'node', 'add');
  await servers.command(url, 'repair');
});

await train('three processes', async (servers) => {
  await runWorkload(await startProcesses(servers), ['siblings', 'index'], Math.ceil(keys / 2));
});

await train('the Valkey gateway', async (servers) => {
  const url = await servers.ringlab(`--backend=${await servers.valkey()}`);
  await runWorkload([url], ['conditions'], Math.ceil(keys / 2));
});

console.log('Training on the planner');
for (const change of [
  ['--topology=docs/examples/nodes.csv', '--add=db-7 zone=c'],
  ['--topology=docs/examples/nutcracker.yml', '--remove=cache-2'],
  ['--topology=docs/examples/cluster-nodes.txt'],
  ['--topology=docs/examples/ring.txt', '--replicas=east=3', '--key-type=text'],
  ['--partitions=12', '--partitioner=java', '--to-partitions=24'],
]) {
  execFileSync(binary, ['plan', '--keys=crates/ringlab-sim/data/npm-downloads-50k.csv', ...change], { stdio: 'pipe' });
}
