// `ringlab/plan` and key files. Results are checked against key-by-key counts.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';

import { check } from './harness.mjs';

const NODES = ['amber', 'birch', 'cedar', 'dogwood'];
const ROWS = Array.from({ length: 500 }, (_, index) => ({ key: `user:${index}`, requests: 1 + index, bytes: 100 }));
const KEYS = ROWS.map(({ key }) => key);
const CSV = `key,hits,size\n${ROWS.map((row) => Object.values(row).join()).join('\n')}\n`;
const REDIS = `a1 192.0.2.1:6379@16379 master - 0 0 1 connected 0-8191
b2 192.0.2.2:6379@16379 master - 0 0 2 connected 8192-16383
`;
const POOL = 'cache:\n  servers:\n    - 192.0.2.1:6379:1 cache-1\n    - 192.0.2.2:6379:1 cache-2\n';

export function planning(folder) {
  const installed = createRequire(join(folder, 'package.json'));
  const entry = installed('ringlab/plan');
  changes(entry);
  rings(entry, installed('ringlab').HashRing);
  analyses(entry);
  keyFiles(entry);
  documentedColumns(entry);
  kafka(entry);
  badInput(entry);
  check('an imported placement detects its system and encoding', () => {
    const placement = installed('ringlab/import').Placement.parse(Buffer.from(`\ufeff${POOL}`, 'utf16le'));
    const located = entry.locate(entry.Topology.parse(POOL), KEYS).keys;
    assert.deepEqual(
      KEYS.map((key) => [placement.owner(key)]),
      located.map(({ owners }) => owners),
    );
  });
  check("Envoy's sizes are options of a placement", () => {
    const { Placement } = installed('ringlab/placement');
    for (const [algorithm, option, usual] of [
      ['envoy-ring-hash', 'minimumRingSize', 1024],
      ['envoy-maglev', 'tableSize', 65_537],
    ]) {
      const owners = (size) => new Placement(algorithm, NODES, { [option]: size }).primaryMany(KEYS);
      assert.deepEqual(owners(usual), owners(undefined));
      assert.notDeepEqual(owners(101), owners(usual));
    }
  });
}

function kafka({ Topology, failures, keysToMove, locate, plan }) {
  const report = (name) => readFileSync(new URL(`../../../ringlab-plan/vectors/reports/${name}`, import.meta.url));
  check('a Kafka dump is read as it is, and checked against its partitions', async () => {
    const topic = new Topology({ nodes: Array.from('0123456'), algorithm: 'kafkajs' });
    const { input } = await plan(topic, { file: report('dump-other-client.txt') });
    assert.equal(input.partitionCheck.writer, 'kafka-librdkafka');
    assert.equal((await plan(topic, { file: report('dump-null-keys.txt') })).input.keylessRecords, 20);
    const { nodes } = await plan(topic, { file: report('dump-json-keys.txt'), format: 'lines' });
    const recorded = Object.values(JSON.parse(report('owners.json'))['json-keys']);
    for (const { name, before } of nodes) assert.equal(before.keys, recorded.filter((owner) => owner === name).length);
    assert.deepEqual(locate(topic, 'truck-0', { algorithms: ['librdkafka'] }).keys[0].alternatives, ['3']);
  });
  check('no key is placed by a partitioner that was not given', async () => {
    const topic = Topology.parse(report('describe.txt'));
    const asks = { code: 'BAD_OPTION', message: /`algorithm`.*partitioner/ };
    assert.throws(() => locate(topic, 'a'), asks);
    await assert.rejects(plan(topic, KEYS), asks);
    const grown = (await plan(topic, null, { partitions: 5 })).apply();
    await assert.rejects(keysToMove(topic, grown, { file: [CSV] }).next(), asks);
    await assert.rejects(keysToMove(topic, grown, KEYS).next(), asks);
  });
  check('edits of a described topic name brokers', async () => {
    const topic = Topology.parse(report('describe.txt'), { algorithm: 'kafka-java' });
    const { stranded, nodes } = await plan(topic, KEYS, { disable: '1' });
    assert.deepEqual([stranded.keys, nodes[2].leaderBefore, nodes[2].leaderAfter], [0, '1', '2']);
    assert.deepEqual((await plan(topic, KEYS, { add: '3' })).apply().brokers, ['0', '1', '2', '3']);
    assert.equal((await plan(topic, KEYS, { partitions: 5 })).apply().nodes.length, 5);
  });
  check('failures covers all topics, and placing keys needs one', async () => {
    const cluster = Topology.parse(report('describe-two-topics.txt'));
    assert.deepEqual((await failures(cluster, null)).nodes[0].topics, ['audit']);
    assert.throws(() => locate(cluster, 'a'), { code: 'BAD_OPTION' });
    await assert.rejects(plan(cluster, KEYS), { code: 'BAD_OPTION' });
  });
}

function changes({ HashRing, Keyspace, Topology, keysToMove, locate, plan }) {
  for (const [source, keys] of [
    ['rows', ROWS],
    ['a keyspace', Keyspace.from(ROWS)],
    ['a file', { file: gzipSync(CSV) }],
  ]) {
    check(`plan and keysToMove agree with two rings, given ${source}`, async () => {
      const before = new HashRing({ nodes: NODES });
      const after = before.clone().add({ name: 'elm', weight: 2 }).remove('birch');
      const moving = KEYS.filter((key) => before.primary(key) !== after.primary(key));
      const topology = new Topology(before.toJSON());
      const result = await plan(topology, keys, { add: { name: 'elm', weight: 2 }, remove: 'birch' });
      assert.deepEqual([result.moved.keys, result.moved.bytes], [moving.length, 100 * moving.length]);
      const listed = [];
      for await (const { key, from, to } of keysToMove(topology, result.apply(), keys)) listed.push([key, from, to]);
      assert.deepEqual(listed.sort(), moving.map((key) => [key, before.primary(key), after.primary(key)]).sort());
    });
  }
  check('an edit and the edited file give the same plan', async () => {
    const [before, to] = [POOL, `${POOL}    - 192.0.2.3:6379:2 cache-3\n`].map((text) => Topology.parse(text));
    const edited = await plan(before, ROWS, { add: { name: 'cache-3', address: '192.0.2.3:6379', weight: 2 } });
    assert.ok(edited.moved.keys > 0);
    assert.deepEqual(edited.transfers, (await plan(before, ROWS, { to })).transfers);
  });
  check('a Redis plan proposes slots and applies them', async () => {
    const result = await plan(Topology.parse(REDIS), ROWS, { add: '192.0.2.3:6379', by: 'requests' });
    const moved = locate(result.apply(), KEYS).keys.filter(({ owners }) => owners[0] === '192.0.2.3:6379');
    assert.deepEqual([result.slotMoves.length, result.moved.keys], [2, moved.length]);
  });
  check('a report renders as text, Markdown, CSV and JSON', async () => {
    const result = await plan(Topology.parse(POOL), { file: [CSV, 'late,many,1\n'] }, { remove: 'cache-2' });
    assert.match(result.toText(), /^Keys: the column "key", such as "user:0"\nPlacement: twemproxy.*line 502/s);
    assert.match(result.toMarkdown({ maxRows: 1 }), /^#/);
    assert.match(result.toCsv('transfers'), new RegExp(`^cache-2,cache-1,${result.moved.keys},`, 'm'));
    assert.deepEqual(JSON.parse(JSON.stringify(result)), { ...result });
    assert.throws(() => result.toCsv('moves'), { code: 'BAD_OPTION', message: /transfers/ });
  });
}

function rings({ HashRing: OwnRing, Topology, balance, keysToMove, locate, plan }, PlainRing) {
  const nodes = [
    'amber',
    { name: 'Birch, the 2nd', weight: 1.234, zone: 'eu west' },
    { name: '木\u00a0', weight: 0.5 },
    { name: 'drained', weight: 0 },
    '192.0.2.1:11211',
    '007',
    'null',
  ];
  for (const [entry, Ring] of Object.entries({ 'ringlab/plan': OwnRing, ringlab: PlainRing })) {
    check(`a plan of a ring from ${entry} gives the planned ring`, async () => {
      const ring = new Ring({ nodes, virtualNodes: 512 });
      const expected = ring.clone().remove('amber').reweight('007', 2).add('elm');
      const moving = KEYS.filter((key) => ring.primary(key) !== expected.primary(key));
      const result = await plan(ring, KEYS, { add: 'elm', remove: 'amber', reweight: { '007': 2 } });
      assert.equal(result.moved.keys, moving.length);
      const moves = await Array.fromAsync(keysToMove(ring, result.apply(), KEYS), ({ key }) => key);
      assert.deepEqual(moves, moving);
      ring.free();
      assert.ok(result.apply() instanceof Ring);
      assert.deepEqual(result.apply().toJSON(), expected.toJSON());
    });
  }
  check('the ring of any change has the owners of its topology', async () => {
    const ring = new OwnRing({ nodes: NODES, virtualNodes: 7 });
    const to = new OwnRing({ nodes: ['amber', 'elm'], virtualNodes: 3 });
    for (const propose of [
      (subject) => plan(subject, ROWS, { disable: 'birch' }),
      (subject) => plan(subject, ROWS, { to }),
      (subject) => balance(subject, ROWS, { budget: 0.5 }),
    ]) {
      const [planned, topology] = [await propose(ring), await propose(new Topology(ring.toJSON()))].map((result) =>
        result.apply(),
      );
      const owners = locate(topology, KEYS).keys.map(({ owners }) => owners[0]);
      assert.deepEqual(planned.primaryMany(KEYS), owners);
      assert.notDeepEqual(ring.primaryMany(KEYS), owners);
      assert.equal(topology.virtualNodes, planned.virtualNodes);
    }
    const switched = await plan(ring, KEYS, { to: new Topology({ nodes: NODES, algorithm: 'maglev' }) });
    assert.throws(() => switched.apply(), { code: 'BAD_OPTION', message: /maglev/ });
  });
}

function analyses({ Topology, balance, compare, failures, locate, plan }) {
  check('balance predicts the loads under its weights', async () => {
    const topology = new Topology({ nodes: [{ name: 'big', weight: 2 }, ...NODES] });
    const result = await balance(topology, ROWS, { budget: 0.3 });
    assert.ok(result.peakAfter < result.peakBefore);
    const staged = await plan(topology, ROWS, { to: result.apply(), by: 'requests', machines: 'equal' });
    assert.equal(staged.peakAfter.toFixed(9), result.peakAfter.toFixed(9));
    const { nodes } = await plan(result.apply(), ROWS);
    assert.deepEqual(
      nodes.map(({ before }) => before),
      result.nodes.map(({ after }) => after),
    );
  });
  check('failures counts the keys that lose a quorum', async () => {
    const topology = new Topology({ nodes: NODES, replicas: 3 });
    const {
      pairs: [worst, ...others],
    } = await failures(topology, KEYS, { pairs: 2 });
    const lost = locate(topology, KEYS).keys.filter(({ owners }) => worst.nodes.every((node) => owners.includes(node)));
    assert.deepEqual([worst.noReadQuorum, others.length], [lost.length / KEYS.length, 1]);
  });
  check('compare agrees with a plan under the other algorithm', async () => {
    const { contenders } = await compare(new Topology({ nodes: NODES }), KEYS, { add: 'elm', algorithms: ['modulo'] });
    const { moved } = await plan(new Topology({ nodes: NODES, algorithm: 'modulo' }), KEYS, { add: 'elm' });
    assert.equal(contenders.at(-1).movedShare, moved.keys / KEYS.length);
  });
}

function keyFiles({ Keyspace, readKeyFile }) {
  check('readKeyFile reports its reading, and options choose another', async () => {
    const file = new Blob(['key,region,hits\na,eu,3\nb,eu,x\nc,us,4\n']);
    const { format, columns, firstBad } = await readKeyFile(file);
    assert.deepEqual([format, columns.map(({ role }) => role)], ['csv', ['key', null, 'requests']]);
    assert.match(`${firstBad[0].line}: ${firstBad[0].reason}`, /^3: .*"x"/);
    const { keyspace } = await readKeyFile(file, { keyColumn: 2, requestsColumn: 'none' });
    assert.equal(keyspace.get('eu').requests, 2);
  });
  check('readKeyFile lists the readings of an ambiguous file', async () => {
    const message = /\{ keyColumn: "id" \} reads "7", "8"\n.*\{ keyColumn: "name" \} reads "Ann", "Bo"/;
    await assert.rejects(readKeyFile(['id,name\n7,Ann\n8,Bo\n']), { code: 'BAD_FILE', message });
  });
  check('readKeyFile refuses a key that is not UTF-8, unless the encoding is named', async () => {
    const file = Buffer.from('tea\ncafé\n', 'latin1');
    await assert.rejects(readKeyFile(file), { code: 'BAD_FILE', message: /line 2: .*encoding option/ });
    const { keyspace } = await readKeyFile(file, { encoding: 'windows-1252' });
    assert.equal(keyspace.get('café').requests, 1);
  });
  check('fromLines splits at CR only in a text without LF', async () => {
    const many = Array.from({ length: 10_000 }, (_, index) => `user:${index}\r`);
    for (const [chunks, size] of [
      [['a\rb\r', 'c'], 3],
      [many, 10_000],
      [['a\rb', '\r', '\nc\n'], 2],
    ]) {
      assert.equal((await Keyspace.fromLines(chunks)).size, size);
    }
  });
}

function badInput({ Topology, failures, plan, readKeyFile }) {
  const topology = new Topology({ nodes: NODES });
  for (const [what, call, code, message] of [
    ['a path as keys', () => plan(topology, 'keys.csv'), 'BAD_KEY', /\{ file \}/],
    ['a negative load', () => plan(topology, [{ key: 'k', bytes: -1 }]), 'BAD_LOAD', /-1/],
    ['a mistyped option', () => plan(topology, KEYS, { bandwidth: 'fast' }), 'BAD_OPTION', /`bandwidth`/],
    ['an impossible quorum', () => failures(topology, KEYS, { readQuorum: 2 }), 'BAD_OPTION', /`readQuorum`/],
    ['edits beside a target', () => plan(topology, KEYS, { to: topology, add: 'elm' }), 'BAD_OPTION', /`to`/],
    ['a name with a space', () => plan(topology, KEYS, { add: { name: 'elm 2' } }), 'BAD_NAME', /elm 2/],
    ['a missing column', () => plan(topology, { file: [CSV], keyColumn: 'id' }), 'BAD_FILE', /keyColumn/],
    ['an unknown format', () => readKeyFile([CSV], { format: 'xls' }), 'BAD_OPTION', /`format`.*csv/],
  ]) {
    check(`the planner refuses ${what}`, () => assert.rejects(call, { name: 'RingError', code, message }));
  }
}

function documentedColumns({ Topology, locate, plan, balance, failures, compare }) {
  check('docs/guides/planning.md defines the columns of the reports on the example topologies', async () => {
    const read = (file) => readFileSync(new URL(`../../../../docs/${file}`, import.meta.url), 'utf8');
    const reports = [
      await balance(Topology.parse(POOL), ROWS, { budget: 1 }),
      await balance(Topology.parse(REDIS), ROWS),
    ];
    for (const file of ['nutcracker.yml', 'cluster-nodes.txt', 'orders.txt']) {
      const topology = Topology.parse(read(`examples/${file}`), file === 'orders.txt' ? { algorithm: 'java' } : {});
      reports.push(locate(topology, KEYS));
      for (const analyse of [plan, failures]) reports.push(await analyse(topology, ROWS));
    }
    reports.push(await compare(new Topology({ nodes: NODES }), ROWS, { algorithms: ['modulo'] }));
    const headers = reports.flatMap((report) => report.toMarkdown().match(/(?<=^\| ).*(?= \|\n\|[ :]*-)/gm));
    const columns = headers
      .flatMap((header) => header.split('|'))
      .map((name) => name.trim().replace(/ (before|after)$/, ''));
    assert.ok(columns.includes('Main heir'));
    const page = read('guides/planning.md');
    assert.deepEqual(
      columns.filter((name) => !page.includes(`\`${name}\``)),
      [],
    );
  });
}
