// Lookups beside other packages and beside the least that one can cost, all in one interleaved run.
// Usage: node bench.mjs [--chromium] [--json=FILE] [ROUNDS], after `node build.mjs`: in Node, or ours on
// a page in headless Chromium. Prints the median of the rounds, in nanoseconds a key and as a ratio to
// ours, and in Node whether each target is met; the same as JSON where a file is named.

import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { VIRTUAL_NODES, lookups, median, timed } from './bench/lookups.mjs';
import { elsewhere } from './bench/published.mjs';
import { printTargets, targets } from './bench/targets.mjs';
import { home } from './test/workspace.mjs';

const COUNTS = [10, 100, 1000];

const words = process.argv.slice(2);
const inChromium = words.includes('--chromium');
const rounds = Number(words.find((word) => !word.startsWith('--')) ?? 15);
const file = words.find((word) => word.startsWith('--json='))?.slice('--json='.length);

function print(tables) {
  for (const { count, rows } of tables) {
    const [{ time: ours }] = rows;
    console.log(`\n${count} nodes of ${VIRTUAL_NODES} virtual nodes        ns a key   times ours`);
    for (const { name, time } of rows) {
      console.log(`${name.padEnd(40)} ${time.toFixed(1).padStart(9)} ${(time / ours).toFixed(2).padStart(10)}`);
    }
  }
}

async function chromium() {
  // Playwright, which no other benchmark here needs.
  const { onPage } = await import('./test/browser.mjs');
  const folder = mkdtempSync(join(tmpdir(), 'ringlab-'));
  try {
    for (const file of ['bench/page.mjs', 'bench/lookups.mjs', 'dist/ring.js', 'dist/ring.wasm']) {
      cpSync(join(home, file), join(folder, file.replace(/.*\//, '')));
    }
    writeFileSync(join(folder, 'index.html'), '<!doctype html><script type="module" src="page.mjs"></script>');
    return await onPage(folder, async (page) => {
      await page.waitForFunction(() => window.run);
      return page.evaluate(([counts, times]) => window.run(counts, times), [COUNTS, rounds]);
    });
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

async function besideOthers() {
  const { HashRing } = await import('./dist/ring.node.js');
  const { hashring, others } = await import('./bench/others.mjs');
  const decode = (bytes) => Buffer.from(bytes).toString('latin1');
  const tables = lookups({ HashRing, counts: COUNTS, rounds, decode, others });
  print(tables);
  const building = COUNTS.map((count) => builds(HashRing, hashring, count));
  // A ring of ten fits into what is there before.
  const memory = COUNTS.slice(1).map(takes);
  const results = { tables, building, memory, elsewhere: elsewhere(HashRing) };
  const checks = targets(tables, results.elsewhere);
  printTargets(checks);
  if (file) writeFileSync(file, `${JSON.stringify({ ...results, targets: checks }, null, 2)}\n`);
}

function builds(HashRing, hashring, count) {
  const nodes = Array.from({ length: count }, (_, number) => `node-${number}`);
  const own = () => new HashRing({ nodes, virtualNodes: VIRTUAL_NODES }).free();
  const theirs = () => hashring(nodes);
  const [ours, other] = [own, theirs].map((build) => {
    build();
    return median(Array.from({ length: 5 }, () => timed(() => (build(), 1)))) / 1e6;
  });
  const ratio = (other / ours).toFixed(0);
  console.log(`\na ring of ${count} nodes is built in ${ours.toFixed(2)} ms; hashring 3.2.0 takes ${other.toFixed(2)} ms, ${ratio} times as long`);
  return { count, ours, other };
}

// Of WebAssembly's memory what it grew by while the ring was built, which it keeps.
function takes(count) {
  const alone = ['--expose-gc', join(home, 'bench/memory.mjs'), String(count)];
  const [ours, other] = JSON.parse(execFileSync(process.execPath, alone, { encoding: 'utf8' }));
  const kilobytes = (bytes) => (bytes / 1_000).toFixed(0);
  const ratio = (other / ours).toFixed(1);
  console.log(`\na ring of ${count} nodes takes ${kilobytes(ours)} kB; hashring 3.2.0 takes ${kilobytes(other)} kB, ${ratio} times as much`);
  return { count, ours, other };
}

if (inChromium) print(await chromium());
else await besideOthers();
