// Checks the results against recordings of the real systems, and against an independent ring.

import { readFileSync } from 'node:fs';

import { countKeys, equalNodes, place } from '../support/oracle.mjs';
import { expect, file, test } from '../support/plan.mjs';

const VECTORS = new URL('../../../crates/ringlab-plan/vectors/systems/', import.meta.url);
const vector = (name) => readFileSync(new URL(`${name}.txt`, VECTORS), 'utf8');

/** Returns a recording's nodes, and the owner of each key. */
function recording(name) {
  const [head, copies, body] = vector(name).split(/^owners(.*)\n/m);
  const nodes = [...head.matchAll(/^node (\S+) (\d+)/gm)].map(([, node, weight]) => ({ node, weight }));
  const digits = [...body.replaceAll('\n', '')].filter((_, index) => index % (Number(copies) || 1) === 0);
  return { nodes, owners: digits.map((digit) => nodes[parseInt(digit, 36)].node) };
}

const KEYS = vector('keys').trimEnd().split('\n');
const lines = (nodes, line) => nodes.map(({ node, weight }) => `${line(node, weight)}\n`).join('');
const nginx = (nodes) =>
  `upstream a {\nhash $http_x_key consistent;\n${lines(nodes, (n, w) => `server ${n} weight=${w};`)}}`;
const haproxy = (nodes) =>
  `backend a\n balance hdr(key)\n hash-type consistent\n${lines(nodes, (n, w) => ` server ${n} ${n} weight ${w}`)}`;
const twemproxy = (nodes) =>
  `a:\n hash: md5\n distribution: ketama\n servers:\n${lines(nodes, (n, w) => ` - ${n}:${w}`)}`;

test('each node holds the keys that the real system gave it', { tag: '@long' }, async ({ plan }) => {
  await plan.open();
  await plan.use(file('keys.txt', vector('keys')));
  for (const [name, config] of [
    ['nginx-weighted', nginx],
    ['haproxy-weighted', haproxy],
    ['twemproxy-md5-weighted', twemproxy],
    ['redis-uneven', () => vector('redis-uneven-nodes')],
    ['cassandra-simple-weighted', () => vector('cassandra-simple-weighted-ring')],
  ]) {
    const { nodes, owners } = recording(name);
    await plan.text.fill(config(nodes));
    if (config === haproxy) await plan.enter('HAProxy version', '2.6');
    if (name.startsWith('cassandra')) {
      await plan.enter('Key type', 'text');
      await plan.choose('Keyspace strategy', 'Simple');
      await plan.choose('Replicas in the cluster', '1');
    }
    await plan.answered();
    for (const { node } of nodes) {
      const keys = plan.table.getByRole('row').filter({ hasText: node }).getByRole('cell').nth(2);
      await expect(keys, name).toHaveText(owners.filter((owner) => owner === node).length.toLocaleString('en'));
    }
  }
});

test('an answer stays while it is typed slowly, and through a reload', { tag: ['@long', '@ci'] }, async ({ plan }) => {
  await plan.open();
  for (const [text, name, answer] of [
    [haproxy(recording('haproxy-equal').nodes), 'HAProxy version', '2.6'],
    [vector('cassandra-simple-weighted-ring'), 'Key type', 'text'],
  ]) {
    await plan.text.fill(text);
    // The planner answers between the keys, and each answer renders the field again.
    await plan.field(name).pressSequentially(answer, { delay: 300 });
    await plan.reload();
    await expect(plan.field(name)).toHaveValue(answer);
  }
});

for (const [config, ...names] of [
  [nginx, 'nginx-equal', 'nginx-removed'],
  [haproxy, 'haproxy-equal', 'haproxy-renumbered'],
]) {
  test(`a removal lists the keys that real ${config.name} moved`, { tag: ['@long', '@ci'] }, async ({ plan }) => {
    const [before, after] = names.map(recording);
    const placed = KEYS.map((key, index) => ({ key, from: before.owners[index], to: after.owners[index] }));
    const moves = placed.filter(({ from, to }) => from !== to).map((move) => JSON.stringify(move));
    await plan.open();
    await plan.use(file('keys.txt', vector('keys')));
    await plan.text.fill(config(before.nodes));
    if (config === haproxy) await plan.enter('HAProxy version', '2.6');
    await plan.click(`Remove ${before.nodes.find(({ node }) => !after.owners.includes(node)).node}`);
    await expect(plan.results).toContainText(`changes the primary of ${moves.length.toLocaleString('en')} of`);
    const listed = await plan.download('Keys to migrate (JSON Lines)');
    expect(listed.trimEnd().split('\n').sort()).toEqual(moves.sort());
  });
}

test('keys without sizes count as the size that the user gives', { tag: '@long' }, async ({ plan }) => {
  await plan.open();
  await plan.choose('Example', 'nginx');
  await plan.addNode();
  await plan.enter('Bytes per key', '4,000');
  const { copied } = await plan.json();
  expect(copied.bytes).toBe(copied.keys * 4_000);
  await expect(plan.results).toContainText(/assuming 4.*kB a key/);
});

test(
  'the simulated cluster gets the plan, failures and comparison of an independent ring',
  { tag: '@long' },
  async ({ plan }) => {
    test.slow();
    const after = place(equalNodes(9));
    const count = (predicate) => Number(countKeys(after, predicate).replaceAll(',', ''));
    await plan.open({ keys: 'sample' });
    await plan.addNode();
    await plan.enter('MB/s per node', '2');
    const copies = count((replicas) => replicas.includes('node-9'));
    const { copied, seconds } = await plan.json();
    expect([copied.keys, seconds]).toEqual([copies, copied.bytes / 2e6]);
    await expect(plan.results).toContainText(
      `changes the primary of ${countKeys(after, ([primary]) => primary === 'node-9')} of`,
    );

    await plan.tab('Failure impact');
    const [worst] = (await plan.json()).pairs;
    expect(worst.noWriteQuorum).toBe(
      count((replicas) => worst.nodes.every((node) => replicas.includes(node))) / 50_000,
    );

    await plan.role('link', 'Compare').click();
    await expect(plan.role('figure', 'How many virtual nodes?')).toBeVisible({ timeout: 90_000 });
    const { contenders } = await plan.json();
    expect(contenders[0].movedShare).toBe(count(([primary]) => primary === 'node-9') / 50_000);
    expect(contenders.find(({ name }) => name === 'modulo').movedShare).toBeCloseTo(8 / 9, 1);
  },
);

test('staging the suggested weights gives the promised loads', { tag: '@long' }, async ({ plan }) => {
  await plan.open({ virtualNodes: 16 });
  await plan.tab('Suggested weights');
  const loads = ({ nodes }) => nodes.map((node) => node.after.keys);
  const promised = await plan.json();
  expect(promised.peakAfter).toBeLessThan(promised.peakBefore);
  await plan.click('Stage these weights');
  expect(loads(await plan.json())).toEqual(loads(promised));
});
