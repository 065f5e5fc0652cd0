// Tests how the public classes appear in `console.log` and in JSON.

import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { inspect } from 'node:util';

import { check } from './harness.mjs';

export function logging(folder) {
  const require = createRequire(join(folder, 'package.json'));
  const { HashRing, Keyspace, Store } = require('ringlab/store');
  const { Cluster } = require('ringlab/cluster');
  const nodes = ['amber', 'birch'];
  const joinOf = (ring) => ring.movementTo(ring.clone().add('cedar'));

  check('each class logs its state, and neither a pointer nor a token', () => {
    const [{ Placement }, { Topology }, { connect }] = ['import', 'plan', 'client'].map((name) =>
      require(`ringlab/${name}`),
    );
    const freed = new HashRing(nodes);
    freed.free();
    for (const [object, expected] of [
      [new HashRing(nodes), /^HashRing .*amber/s],
      [joinOf(new HashRing(nodes)), /^Movement .*movedShare: 0\.\d/s],
      [Keyspace.from(nodes), /^Keyspace .*size: 2/s],
      [new Placement('jump', nodes), /^Placement .*jump.*amber/s],
      [new Topology({ nodes }), /^Topology .*amber/s],
      [new Store({ nodes }), /^Store .*amber/s],
      [new Cluster({ nodes: 3 }), /^Cluster .*now: 0/s],
      [new Cluster({ nodes: 3 }).client('ben'), /^Client .*ben/],
      [connect('http://127.0.0.1:1', { token: 'secret' }), /^Client .*127\.0\.0\.1/],
      [freed, /^HashRing .*freed/],
    ]) {
      assert.match(inspect(object), expected);
      assert.doesNotMatch(inspect(object), /Symbol|secret/);
    }
  });

  check('results can be turned into JSON', () => {
    const json = (value) => JSON.parse(JSON.stringify(value));
    const [ring, store, cluster] = [new HashRing(nodes), new Store(), new Cluster({ nodes: 3 })];
    const movement = joinOf(ring);
    assert.equal(json(movement).movedShare, movement.movedShare);
    assert.equal(BigInt(json(movement).copies[0].range.to), movement.copies[0].range.to);
    assert.equal(BigInt(json(ring.ranges())[0].range.after), ring.ranges()[0].range.after);
    assert.equal(BigInt(json(cluster.history()).digest), cluster.history().digest);
    assert.equal(json(cluster.snapshot()).nodes.length, 3);
    assert.equal(json(Keyspace.from(nodes)).size, 2);
    store.put('a', 'tea');
    store.put('b', Uint8Array.of(0, 255));
    const [text, binary] = json(store.entries());
    assert.deepEqual([text.key, text.text, text.etag, binary.bytes], ['a', 'tea', store.get('a').etag, [0, 255]]);
  });
}
