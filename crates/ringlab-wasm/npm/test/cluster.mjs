// The simulated store under rebuilds and faults.

import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { join } from 'node:path';

import { check } from './harness.mjs';

const nodeOf = (cluster, name) => cluster.snapshot().nodes.find((node) => node.name === name);

export function recovery(folder) {
  const { Cluster } = createRequire(join(folder, 'package.json'))('ringlab/cluster');
  const filled = (keys) => {
    const cluster = new Cluster({ nodes: 5, virtualNodes: 16 });
    for (let key = 0; key < keys; key += 1) assert.equal(cluster.put(`key-${key}`, `${key}`).outcome, 'stored');
    return cluster.advance(100);
  };

  check('siblings, deletes, contexts and crashes survive rebuilds', () => {
    const cluster = filled(1);
    const clients = ['carol', 'Zoë', '__proto__'].map((name) => cluster.client(name));
    assert.equal(cluster.client('Zoë'), clients[1]);
    for (const client of clients) client.get('cart');
    for (const client of clients) client.put('cart', client.name);
    cluster.delete('key-0');
    const { context, texts } = cluster.get('cart');
    assert.equal(texts.length, 3);
    cluster.setVirtualNodes(32).add('new').settle().crash('node-2').undo().redo().undo();
    assert.deepEqual([cluster.get('cart').texts, cluster.get('key-0').texts], [texts, []]);
    assert.equal(nodeOf(cluster, 'node-2').condition, 'crashed');
    cluster.heal().put('cart', 'first');
    cluster.put('cart', 'second', { context });
    assert.deepEqual(cluster.get('cart').texts.sort(), ['first', 'second']);
  });
  check('a cluster takes more than 10,000 keys', () => {
    assert.deepEqual(filled(10_500).get('key-10499').texts, ['10499']);
  });
  check('on/off settings take booleans, and other settings do not', () => {
    const cluster = new Cluster({ settings: { gossip: false } }).set({ antiEntropy: true });
    const { gossip, antiEntropy } = cluster.snapshot().settings;
    assert.deepEqual([gossip, antiEntropy], ['off', 'on']);
    assert.throws(() => cluster.set({ readRepair: true }), { code: 'BAD_SETTING', message: /true/ });
  });
  check('a wiped node refills itself', () => {
    const cluster = filled(50);
    const { held } = nodeOf(cluster, 'node-2');
    cluster.wipe('node-2').restart('node-2').settle();
    assert.deepEqual(nodeOf(cluster, 'node-2').held, held);
  });
  check('replacing wiped nodes reports the written keys that were lost', () => {
    const names = ['node-1', 'node-2', 'node-3'];
    const cluster = filled(200)
      .wipe(...names)
      .replace(...names)
      .settle();
    const gone = Array.from({ length: 200 }, (_, key) => cluster.get(`key-${key}`)).filter(
      ({ texts }) => texts.length === 0,
    );
    assert.ok(gone.length > 0);
    assert.equal(cluster.snapshot().change.lost.keys, gone.length);
  });
  check("a cluster has the server's limits, and `likeServer` its anti-entropy", () => {
    const { settings } = new Cluster({ settings: { siblingBytesMax: 6 } }).snapshot();
    assert.deepEqual([settings.antiEntropy, settings.siblingBytesMax], ['off', 6]);
    assert.throws(() => new Cluster({ likeServer: 'yes' }), { code: 'BAD_OPTION' });
    const cluster = new Cluster({ likeServer: true, settings: { siblingBytesMax: 6 } });
    const { antiEntropy, siblingBytesMax } = cluster.snapshot().settings;
    assert.deepEqual([antiEntropy, siblingBytesMax], ['on', 6]);
    const ben = cluster.client('ben');
    ben.get('cart');
    cluster.put('cart', 'green tea');
    assert.equal(ben.put('cart', 'milk').outcome, 'refused');
    cluster.set({ siblingBytesMax: '1 KiB' }).advance(100);
    assert.equal(ben.put('cart', 'milk').outcome, 'stored');
  });
  for (const giveUp of ['remove', 'replace']) {
    check(`${giveUp} unblocks a join that waits for a crashed node`, () => {
      const cluster = filled(50).crash('node-2').add('new').advance(1000);
      assert.deepEqual(cluster.snapshot().transfer.waitsFor, ['node-2']);
      assert.ok(cluster[giveUp]('node-2').settle().isSettled);
      assert.equal(nodeOf(cluster, 'new').state, 'live');
      assert.equal(
        cluster.snapshot().nodes.reduce((sum, { held }) => sum + held.keys, 0),
        150,
      );
    });
  }
}
