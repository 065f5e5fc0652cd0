// Options, fields and arguments that would be ignored throw, and the message names the remedy.

import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { join } from 'node:path';

import { check } from './harness.mjs';

export function options(folder) {
  const require = createRequire(join(folder, 'package.json'));
  const { Cluster, HashRing, Keyspace } = require('ringlab/cluster');
  const [{ Placement }, { Store }, { simulate }] = ['import', 'store', 'testing'].map((name) =>
    require(`ringlab/${name}`),
  );
  const { Topology, keysToMove, plan, readKeyFile } = require('ringlab/plan');
  const [ring, placement] = [new HashRing(['a', 'b']), new Placement('ring', ['a', 'b'])];
  const topology = new Topology({ nodes: ['a'] });
  const refuses = async (code, cases) => {
    for (const [remedy, call] of cases) {
      // The second call must fail too.
      for (let calls = 0; calls < 2; calls += 1)
        await assert.rejects(
          async () => call(),
          (error) => error.code === code && error.message.includes(remedy),
          remedy,
        );
    }
  };

  check('an unknown option or a misspelled field throws', () =>
    refuses('BAD_OPTION', [
      ['`virtualNodes`', () => new HashRing({ vnodes: 10 })],
      ['nodes, virtualNodes, cache', () => new HashRing({ colour: 'red' })],
      ['`weight`', () => new HashRing([{ name: 'a', wieght: 2 }])],
      ['`weight`', () => new HashRing([{ name: 'a', virtualNodes: 40 }])],
      ['`spread`', () => ring.preferenceList('k', 2, { zones: true })],
      ['`n`', () => ring.movementTo(ring, { replicas: 2 })],
      ['`requests`', () => Keyspace.from([{ key: 'k', hits: 2 }])],
      ['`settings: { n }`', () => new Cluster({ n: 5 })],
      ['`settings: { readRepair }`', () => new Cluster({ read_repair: 'blocking' })],
      ['`zone`', () => new Cluster().add({ rack: 'r1' })],
      ['`loadFactor`', () => new Placement('bounded-loads', ['a'], { factor: 2 })],
      ['`HashRing`', () => new Placement('ring', [{ name: 'a', zone: 'eu' }])],
      ['envoy-maglev', () => new Placement('jump', ['a'], { tableSize: 13 })],
      ['`replicas`', () => new Topology({ nodes: ['a'], rf: 3 })],
      ['`remove`', () => plan(topology, ['k'], { remov: 'a' })],
      ['`header`', () => readKeyFile(new Uint8Array(), { headers: true })],
      ['`faults`', () => simulate(() => {}, { fault: 'all' })],
    ]),
  );

  check('an extra argument throws, and changes nothing', async () => {
    await refuses('BAD_ARGUMENT', [
      ...[ring, placement].flatMap((subject) => [
        ['add({ name, weight', () => subject.add('d', 3)],
        ['remove(a).remove(b)', () => subject.remove('a', 'b')],
        ['(key, n)', () => subject.primary('k', 2)],
      ]),
      ['preferenceList', () => [...ring.walk('k', 2)]],
      ['{ nodes, virtualNodes }', () => new HashRing(['a'], 'md5')],
      ['[...a, ...b]', () => Keyspace.from(['a'], ['b'])],
      ['replicas', () => Keyspace.from(['a']).counts(ring, 3)],
      ['nodes, settings', () => new Cluster({ nodes: 1 }, { n: 1 })],
      ['nodes, replicas', () => new Topology({ nodes: ['a'] }, 3)],
      ['{ file', () => keysToMove(topology, topology, ['k'], { header: true }).next()],
      ['Placement.parse', () => Placement.fromText('nginx', '', 'cache', { replicas: 2 })],
    ]);
    assert.deepEqual([ring.size, placement.size], [2, 2]);
  });

  check("a Store refuses both with the client's error", () =>
    refuses('invalid_argument', [
      ['nodes, n', () => new Store({ nodes: 1 }, { n: 1 })],
      ['`zone`', () => new Store({ nodes: [{ name: 'a', rack: 'r1' }] })],
    ]),
  );

  check("saved options, unset options, a program's own fields and callbacks are accepted", () => {
    const saved = new Placement('bounded-loads', ['a'], { loadFactor: 2 }).toJSON();
    assert.deepEqual(new Placement(saved.algorithm, saved.nodes, saved).toJSON(), saved);
    const copy = new HashRing({ ...ring.toJSON(), vnodes: undefined });
    new Set(['c']).forEach(copy.add, copy);
    const own = new HashRing([...ring.nodes, { name: 'c', port: 80, weight: 1, capacity: 500 }]);
    assert.deepEqual(['k', 'l'].map(own.primary, own), copy.primaryMany(['k', 'l']));
  });

  check('a text that leaves the owners in doubt is refused, until the caller decides', async () => {
    const half = '07c3 127.0.0.1:7001@17001 myself,master - 0 0 1 connected 0-8191\n';
    await refuses('BAD_TOPOLOGY', [['only 8192 of 16384 slots', () => Placement.fromText('redis', half)]]);
    assert.equal(Placement.fromText('redis', half, { allowUnassignedSlots: true }).primary('bar'), '127.0.0.1:7001');

    const cache = 'upstream cache { hash $uri consistent; server a:80; } upstream web { server c:80; }';
    const both = `${cache} upstream sessions { hash $uri; server b:80; }`;
    const parsed = Placement.fromText('nginx', cache);
    assert.deepEqual(
      [parsed.primary('k'), Placement.fromText('nginx', both, 'sessions').primary('k')],
      ['a:80', 'b:80'],
    );
    const saved = parsed.toJSON();
    await refuses('BAD_OPTION', [
      ['cache, sessions', () => Placement.fromText('nginx', both)],
      ['an options object', () => Placement.fromText('redis', half, 'allow')],
      ['save its text', () => new Placement(saved.algorithm, saved.nodes, saved)],
    ]);
  });
}
