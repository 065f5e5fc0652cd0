// Exceeds each size limit, and does what its error says.

import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { join } from 'node:path';

import { check } from './harness.mjs';

const MIB = 2 ** 20;

export function limits(folder) {
  const require = createRequire(join(folder, 'main.cjs'));
  const long = (length) => 'x'.repeat(length);

  check("limits: a store's errors have remedies, with and without a client", async () => {
    const store = new (require('ringlab/store').Store)();
    for (const db of [store, store.connect()]) {
      const refuses = (call, code, message) => assert.rejects(async () => call(), { code, message });
      for (const bytes of [MIB, MIB + 1])
        await refuses(() => db.put('a', long(bytes)), 'too_large', /1048576.*split it across several keys/);
      await refuses(() => db.get(long(16_385)), 'key_too_long', /16384, so use a shorter key/);
      await refuses(() => db.page(long(16_385)), 'key_too_long', /prefix.*16384, so shorten it/);
      await refuses(() => db.put('a', 'x', { contentType: long(256) }), 'bad_request', /255.*shorten it/);
      // The manual gives this as the size that always fits.
      await db.put(long(16_384), long(1_000_000), { contentType: long(255) });
    }
  });

  check('limits: the errors of the other entries have remedies', async () => {
    const { Cluster, HashRing, Keyspace } = require('ringlab/cluster');
    const { Placement } = require('ringlab/placement');
    const client = new Cluster({ nodes: 3 }).client('ada');
    const heavy = [{ name: 'a', weight: 100 }];
    for (const [call, code, message] of [
      [() => client.put('a', long(MIB + 1)), 'BAD_VALUE', /split it across several keys/],
      [() => client.get(long(65_537)), 'BAD_KEY', /use a shorter key/],
      [() => Keyspace.from([long(65_537)]), 'BAD_KEY', /use a shorter key/],
      [() => Keyspace.fromLines([long(70_000)]), 'BAD_KEY', /a line of its own/],
      [() => Keyspace.from(Array(200).fill({ key: 'a', requests: 2 ** 53 })), 'FULL', /larger units/],
      [() => new HashRing([long(129)]), 'BAD_NAME', /shorten it/],
      [() => new HashRing({ nodes: heavy, virtualNodes: 1000 }), 'FULL', /lower `virtualNodes` or the weights/],
      [() => new Placement('nginx', ['a:80']).reweight('a:80', 0xffff_ffff), 'FULL', /lower weights/],
    ])
      await assert.rejects(async () => call(), { code, message });
    assert.equal(new HashRing({ nodes: heavy, virtualNodes: 16 }).primary('k'), 'a');
  });
}
