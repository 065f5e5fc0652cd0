// Fills the memory of the entry that the argument names. Run it with --expose-gc and a small --wasm-max-mem-pages.

import assert from 'node:assert/strict';
import { setTimeout } from 'node:timers/promises';

const name = process.argv[2];
const { HashRing, Keyspace, Store, simulate } = await import(name);
const trapped = {
  name: 'RingError',
  code: 'TRAPPED',
  message: new RegExp(`'${name}' has stopped with \\d+ MiB.*out of memory.*Restart`),
};
const large = new Uint8Array(1_000_000);

function* endlessKeys() {
  for (let number = 0; ; number += 1) yield String(number).padEnd(10_000);
}

if (simulate) {
  await assert.rejects(
    simulate(
      async (sim) => {
        for (const key of endlessKeys()) await sim.connect().put(key, large);
      },
      { faults: [] },
    ),
    trapped,
  );
  await assert.rejects(
    simulate(() => {}),
    trapped,
  );
} else {
  const ring = new HashRing({ nodes: ['a'], cache: 10 });
  const others = [ring.clone()];
  ring.primary('cached');
  const store = Store && new Store({ nodes: ['a'] });
  assert.throws(() => {
    if (!store) Keyspace.from(endlessKeys());
    for (const key of endlessKeys()) store.put(key, large);
  }, trapped);

  const uses = [
    () => ring.primary('cached'),
    () => ring.primary('new'),
    () => ring.size,
    () => ring.add('b'),
    () => new HashRing(),
  ];
  for (const use of store ? [...uses, () => store.get('0'), () => store.nodes] : uses) assert.throws(use, trapped);
  // Neither free() nor a finalizer throws.
  ring.free();
  others.pop();
  globalThis.gc();
  await setTimeout();
}
console.log('stopped');
