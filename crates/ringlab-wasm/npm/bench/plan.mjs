// Times the planning commands as whole processes. Needs Linux, for their peak memory.
// Usage: node plan.mjs RINGLAB_BINARY SCRATCH_FOLDER

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { appendFileSync, mkdtempSync, rmSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

const BATCH_ROWS = 100_000;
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

/**
 * Runs a command that prints JSON, and prints a table row for it.
 * @param {string} label
 * @param {string} program
 * @param {string[]} args
 */
async function measure(label, program, args) {
  const start = performance.now();
  const running = promisify(execFile)(program, args, { maxBuffer: Infinity });
  let peak = 0;
  const watch = setInterval(async () => {
    const status = await readFile(`/proc/${running.child.pid}/status`, 'utf8').catch(() => '');
    peak = Math.max(peak, Number(/VmHWM:\s*(\d+)/.exec(status)?.[1] ?? 0) * 1024);
  }, 20);
  const { stdout } = await running.finally(() => clearInterval(watch));
  const seconds = (performance.now() - start) / 1e3;
  const cells = [label, rows.toLocaleString('en'), seconds.toFixed(2), (peak / 1e6).toFixed(0)];
  console.log(`| ${cells.join(' | ')} |`);
  return { seconds, result: JSON.parse(stdout) };
}

/** @type {(label: string, command: string) => ReturnType<typeof measure>} */
const ringlab = (label, command) =>
  measure(label, binary, [...command.split(' '), '--keys', file, '--json']);
const join = `plan --nodes ${NODES.join()} --add ${ADDED}`;

console.log('| Job | Rows | Seconds | Peak MB |\n|---|--:|--:|--:|');
growTo(1e6);
const load = await ringlab('`plan` with no change, 1,000 nodes', 'plan --nodes 1000 --replicas 3');
const pairs = await ringlab('`failures`, 1,000 nodes', 'failures --nodes 1000 --replicas 3');
assert.equal(pairs.result.pairsEvaluated, 499_500);

growTo(5e6);
const script = fileURLToPath(new URL('plan-hashring.mjs', import.meta.url));
const theirs = await measure('a join, scripted with `hashring`', 'node', [script, file, ADDED, ...NODES]);
const same = await ringlab("`plan`, with `hashring`'s placement", `${join} --algorithm hashring`);
assert.equal(same.result.moved.keys, theirs.result.moved.keys);
const small = await ringlab("`plan`, on Ringlab's ring", join);

growTo(50e6);
const large = await ringlab("`plan`, on Ringlab's ring", join);

console.log(`
| Ratio | Target | Result |
|---|---|--:|
| speedup over \`hashring\`, with its placement | ≥ 20 | ${(theirs.seconds / same.seconds).toFixed(1)} |
| speedup over \`hashring\`, on Ringlab's ring | ≥ 20 | ${(theirs.seconds / small.seconds).toFixed(1)} |
| time for ten times the rows | about 10 | ${(large.seconds / small.seconds).toFixed(1)} |
| \`failures\` relative to loading the keys | about 1 | ${(pairs.seconds / load.seconds).toFixed(1)} |`);
