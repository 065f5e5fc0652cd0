// Times the planning commands as whole processes. Needs Linux, for their CPU time and peak memory.
// Usage: node plan.mjs RINGLAB_BINARY SCRATCH_FOLDER

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

const BATCH_ROWS = 100_000;
/** The jobs that are compared take turns this often, so that a change in the host's speed affects them alike. */
const ROUNDS = 3;
const NODES = Array.from({ length: 20 }, (_, index) => `192.0.2.${index + 1}:6379`);
const ADDED = '192.0.2.99:6379';

const [binary = '', scratch = ''] = process.argv.slice(2);
const folder = mkdtempSync(`${scratch}/plan-`);
const file = `${folder}/keys.csv`;
let rows = 0;
process.on('exit', () => rmSync(folder, { recursive: true }));

/** @param {number} total */
function growTo(total) {
  for (; rows < total; rows += BATCH_ROWS) {
    let text = '';
    for (let n = rows; n < rows + BATCH_ROWS; n++) {
      text += `user:${n}:cart,${1 + (n % 97)},${100 + (n % 4001)}\n`;
    }
    appendFileSync(file, text);
  }
}

/** Returns the CPU time of all finished child processes, which Linux counts in hundredths of a second. */
function childSeconds() {
  const fields = readFileSync('/proc/self/stat', 'utf8')
    .replace(/^.*\) /s, '')
    .split(' ');
  return (Number(fields[13]) + Number(fields[14])) / 100;
}

/**
 * Runs a command that prints JSON, and prints a table row for it.
 * @param {string} label
 * @param {string} program
 * @param {string[]} args
 */
async function measure(label, program, args) {
  const start = childSeconds();
  const running = promisify(execFile)(program, args, { maxBuffer: Infinity });
  let peak = 0;
  const watch = setInterval(async () => {
    const status = await readFile(`/proc/${running.child.pid}/status`, 'utf8').catch(() => '');
    peak = Math.max(peak, Number(/VmHWM:\s*(\d+)/.exec(status)?.[1] ?? 0) * 1024);
  }, 20);
  const { stdout } = await running.finally(() => clearInterval(watch));
  const seconds = childSeconds() - start;
  const cells = [label, rows.toLocaleString('en'), seconds.toFixed(2), (peak / 1e6).toFixed(0)];
  console.log(`| ${cells.join(' | ')} |`);
  return { seconds, peak, result: JSON.parse(stdout) };
}

/** @param {{ seconds: number }[]} runs */
function medianSeconds(runs) {
  const sorted = runs.map((run) => run.seconds).sort((a, b) => a - b);
  return Number(sorted[Math.floor(sorted.length / 2)]);
}

/** @type {(label: string, command: string) => ReturnType<typeof measure>} */
const ringlab = (label, command) =>
  measure(label, binary, [...command.split(' '), '--keys', file, '--key-column=1', '--json']);
const join = `plan --nodes ${NODES.join()} --add ${ADDED}`;

console.log('| Job | Rows | CPU seconds | Peak MB |\n|---|--:|--:|--:|');
growTo(1e6);
const load = await ringlab('`plan` with no change, 1,000 nodes', 'plan --nodes 1000 --replicas 3');
const pairs = await ringlab('`failures`, 1,000 nodes', 'failures --nodes 1000 --replicas 3');
assert.equal(pairs.result.pairsEvaluated, 499_500);

/** @type {(label: string, config: string) => ReturnType<typeof measure>} */
function balance(label, config) {
  writeFileSync(`${folder}/topology`, config);
  return ringlab(label, `balance --topology ${folder}/topology`);
}
const heavy = await balance(
  '`balance`, nginx with a weight of 50,000',
  'upstream a { hash $uri consistent; server a:80 weight=50000; server b:80; server c:80; }',
);
const hosts = NODES.map((node, index) => ({
  endpoint: { address: { socket_address: { address: node.split(':')[0], port_value: 80 } } },
  load_balancing_weight: 100 + index,
}));
const ring = await balance(
  '`balance`, an Envoy ring of 8 million points',
  JSON.stringify({
    name: 'a',
    lb_policy: 'RING_HASH',
    ring_hash_lb_config: { minimum_ring_size: 8_000_000 },
    load_assignment: { endpoints: [{ lb_endpoints: hosts }] },
  }),
);

growTo(5e6);
const script = fileURLToPath(new URL('plan-hashring.mjs', import.meta.url));
const rounds = [];
for (let round = 0; round < ROUNDS; round++) {
  const theirs = await measure('a join, scripted with `hashring`', 'node', [script, file, ADDED, ...NODES]);
  const same = await ringlab("`plan`, with `hashring`'s placement", `${join} --algorithm hashring`);
  assert.equal(same.result.moved.keys, theirs.result.moved.keys);
  rounds.push({ theirs, same, small: await ringlab("`plan`, on Ringlab's ring", join) });
}
const theirs = medianSeconds(rounds.map((round) => round.theirs));
const same = medianSeconds(rounds.map((round) => round.same));
const small = medianSeconds(rounds.map((round) => round.small));

growTo(50e6);
const large = await ringlab("`plan`, on Ringlab's ring", join);

console.log(`
| Measurement | Target | Result |
|---|---|--:|
| speedup over \`hashring\`, with its placement | ≥ 20 | ${(theirs / same).toFixed(1)} |
| speedup over \`hashring\`, on Ringlab's ring | ≥ 20 | ${(theirs / small).toFixed(1)} |
| time for ten times the rows | ≤ 12 | ${(large.seconds / small).toFixed(1)} |
| MB for 50,000,000 rows | < 500 | ${(large.peak / 1e6).toFixed(0)} |
| seconds of the slower \`balance\` | < 25 | ${Math.max(heavy.seconds, ring.seconds).toFixed(1)} |
| \`failures\` relative to loading the keys | about 1 | ${(pairs.seconds / load.seconds).toFixed(1)} |`);
