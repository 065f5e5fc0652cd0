// Uses every handle and client from inside Vue's `ref()`, whose proxies cannot reach private fields.

import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { join } from 'node:path';

import { ref } from '@vue/reactivity';

import { check } from './harness.mjs';

const held = (value) => ref(value).value;

export function reactive(folder) {
  const require = createRequire(join(folder, 'package.json'));

  check('Vue: rings, keyspaces, placements and stores', () => {
    const { HashRing, Keyspace, Store } = require('ringlab/store');
    const ring = held(new HashRing({ nodes: ['a'] }));
    assert.equal(held(ring.movementTo(held(ring.clone().add('b').remove('a')))).movedShare, 1);
    assert.equal(held(Keyspace.from(['k'])).counts(ring)[0].keys, 1);
    assert.equal(held(new (require('ringlab/import').Placement)('jump', ['a'])).primary('k'), 'a');
    const store = held(new Store(held({ nodes: [{ name: 'a' }] })));
    store.put('k', held({ items: ['tea'] }), held({ ttl: 60 }));
    assert.deepEqual(held(store.get('k')).json(), { items: ['tea'] });
  });

  check('Vue: a simulated cluster and its clients', () => {
    const cluster = held(new (require('ringlab/cluster').Cluster)({ nodes: 3 }));
    held(cluster.client('ada')).put('k', 'v');
    assert.deepEqual(cluster.get('k').texts, ['v']);
  });

  check('Vue: topologies and reports', async () => {
    const { Topology, plan } = require('ringlab/plan');
    const report = held(await plan(held(new Topology({ nodes: ['a'] })), ['k'], { add: 'birch' }));
    assert.match(report.toText(), /birch/);
    assert.equal(report.apply().nodes.length, 2);
  });

  check('Vue: clients and adapters', async () => {
    await held(require('ringlab/client').connect('http://127.0.0.1:3000')).close();
    await require('ringlab/testing').simulate(
      async (sim) => {
        const client = held(held(sim).connect());
        const keyv = held(new (require('ringlab/keyv').KeyvRinglab)({ client }));
        const driver = held(require('ringlab/unstorage').ringlabDriver({ client }));
        await Promise.all([client.put('k', 'a'), keyv.set('k', 'b'), driver.setItem('k', 'c')]);
        assert.deepEqual(
          [(await client.get('k')).text(), await keyv.get('k'), await driver.getItem('k')],
          ['a', 'b', 'c'],
        );
      },
      { seeds: 1, faults: [] },
    );
  });
}
