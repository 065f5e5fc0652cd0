// Rings and placements as a cache uses them: failover, warming up and saving.

import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { join } from 'node:path';

import { check } from './harness.mjs';

const KEYS = Array.from({ length: 200 }, (_, index) => `user:${index}`);
const names = (count) => Array.from({ length: count }, (_, index) => `host${index}:80`);

export function rings(folder) {
  const require = createRequire(join(folder, 'package.json'));
  const { HashRing, Placement, token } = require('ringlab/placement');
  const restore = (placement) => {
    const saved = JSON.parse(JSON.stringify(placement));
    return new Placement(saved.algorithm, saved.nodes, saved);
  };

  check('a walk gives each next owner, also while the failed ones are removed', () => {
    for (const count of [0, 1, 4, 70]) {
      const ring = new HashRing([...names(count), { name: 'idle', weight: 0 }]);
      const order = [...ring.walk('k')];
      assert.equal(order.length, count);
      for (const node of ring.walk('k')) {
        assert.deepEqual([node, node], [order.shift(), ring.primary('k')]);
        ring.remove(node);
      }
      assert.equal(ring.size, 1);
    }
  });

  check('a computed weight is rounded, and one out of range is told to scale', () => {
    const stored = (weight) => new HashRing([{ name: 'a', weight }]).nodes[0].weight;
    assert.deepEqual([3 * 0.1, 1 / 3, 2 / 3, 0.3 - 3 * 0.1].map(stored), [0.3, 0.333, 0.667, 0]);
    for (const weight of [0.0004, 1e-7, 512])
      assert.throws(() => stored(weight), { code: 'BAD_WEIGHT', message: /scale/ });
  });

  check('a placement takes a computed integer as a weight, and a fraction is told to scale', () => {
    const placement = new Placement('partitions', ['a', { name: 'b', weight: 3 * 0.1 * 10 }]);
    assert.deepEqual(restore(placement.reweight('a', 0.3 - 3 * 0.1)).nodes, [
      { name: 'a', weight: 0 },
      { name: 'b', weight: 3 },
    ]);
    assert.throws(() => placement.reweight('a', 1 / 3), { code: 'BAD_WEIGHT', message: /scale/ });
  });

  check("a node in another library's form is refused with the right form", () => {
    for (const subject of [new HashRing(['a']), new Placement('hashring', ['a'])]) {
      for (const node of [['b', 'c'], { 'b:11211': 2 }]) {
        assert.throws(() => subject.add(node), { code: 'BAD_NAME', message: /one node.*\{ name, weight \}/ });
      }
    }
  });

  check('every algorithm has the same owners after any changes, whether or not it was saved in between', () => {
    for (const algorithm of Placement.names) {
      const running = new Placement(algorithm, names(4), algorithm === 'envoy-maglev' ? { tableSize: 251 } : {});
      let restored = restore(running);
      for (let step = 0; step < 12; step += 1) {
        const random = Number(token(`${algorithm} ${step}`) % 1000n);
        const { name } = running.nodes[random % running.size];
        const change = [
          (placement) => placement.add(`added${step}:80`),
          (placement) => placement.remove(name),
          (placement) => placement.reweight(name, random % 4),
        ][step % 3];
        try {
          change(running);
        } catch (error) {
          assert.match(error.code, /UNABLE|BAD_WEIGHT/);
          continue;
        }
        restored = restore(change(restored).clone());
        assert.deepEqual(restored.primaryMany(KEYS), running.primaryMany(KEYS), `${algorithm}, step ${step}`);
      }
    }
  });

  check('a history is used only with the nodes that it ends with', () => {
    const saved = new Placement('anchor', names(4)).remove('host0:80').toJSON();
    const owners = (options) => new Placement('anchor', names(3), options).primaryMany(KEYS);
    assert.throws(() => owners(saved), { code: 'BAD_OPTION', message: /other nodes/ });
    assert.throws(() => owners({ history: { nodes: [], changes: [['free']] } }), { code: 'BAD_OPTION' });
  });
}
