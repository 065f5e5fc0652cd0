// Measures the calls of `ringlab/store` whose cost should follow their work, each beside a simpler case.

import { median } from './median.mjs';

/** @typedef {typeof import('../src/store.js').Store} StoreClass */

const ROUNDS = 3;

/**
 * @param {StoreClass} Store
 * @param {number} keys
 */
function filled(Store, keys) {
  const store = new Store();
  for (let id = 0; id < keys; id += 1) store.put(`key:${String(id).padStart(12, '0')}`, 'v'.repeat(100));
  return store;
}

/** @type {(Store: StoreClass, backup: string) => () => void} */
const importing = (Store, backup) => () => {
  const store = new Store();
  store.import(backup);
  store.free();
};

/** @type {(store: InstanceType<StoreClass>) => () => void} */
const listingClones = (store) => () => {
  for (let count = 0; count < 500; count += 1) {
    const clone = store.clone();
    clone.list('key:', { limit: 5 });
    clone.free();
  }
};

/**
 * @param {StoreClass} Store
 * @param {'strict' | 'sloppy'} strictness
 */
function writingSessions(Store, strictness) {
  const store = new Store({ nodes: 5, clock: 'virtual', settings: { strictness } });
  store.crash('node-1');
  let id = 0;
  const write = (count = 4000) => {
    for (const end = id + count; id < end; id += 1) {
      store.put(`session:${id}`, 'x'.repeat(200), { ttl: 20 });
      if (id % 50 === 0) store.advance(1000);
    }
  };
  write(40_000);
  return write;
}

/** @type {Record<string, (store: InstanceType<StoreClass>) => void>} */
const CHANGES = {
  'Making 1,000 clones of': (store) => Array.from({ length: 1000 }, () => store.clone().free()),
  'Adding a node to a clone of': (store) => inClone(store, (clone) => clone.add('added', { limit: 0 })),
  'Restarting a node of a clone of': (store) => inClone(store, (clone) => clone.restart('node-1')),
};

/** @type {(store: InstanceType<StoreClass>, change: (clone: InstanceType<StoreClass>) => void) => void} */
function inClone(store, change) {
  const clone = store.clone();
  change(clone);
  clone.free();
}

/**
 * @param {string} name
 * @param {(() => void)[]} tasks One or two, which take turns.
 */
function compare(name, tasks) {
  const rounds = Array.from({ length: ROUNDS }, () =>
    tasks.map((task) => {
      const start = performance.now();
      task();
      return performance.now() - start;
    }),
  );
  const [ms, otherMs] = tasks.map((_, index) => median(rounds.map((round) => round[index])));
  console.log(
    `| ${name} | ${ms.toFixed(0)} | ${otherMs?.toFixed(0) ?? ''} | ${otherMs ? (ms / otherMs).toFixed(2) : ''} |`,
  );
  return { name, ms, otherMs };
}

/**
 * @param {StoreClass} Store
 * @param {StoreClass} [Baseline] That of an earlier build.
 */
export function costs(Store, Baseline) {
  const classes = Baseline ? [Store, Baseline] : [Store];
  const stores = classes.map((it) => filled(it, 100_000));
  console.log('\n| Work | ms | The other case, ms | Ratio |\n|---|--:|--:|--:|');
  return [
    compare(
      'Importing 100,000 keys, against the baseline',
      classes.map((it, index) => importing(it, stores[index].export())),
    ),
    ...Object.entries(CHANGES).map(([name, change]) =>
      compare(
        `${name} 100,000 keys, against the baseline`,
        stores.map((store) => () => change(store)),
      ),
    ),
    compare(
      'Listing 5 of 16,000 keys in 500 clones, against 5 of 1,000; target 2',
      [16_000, 1000].map((keys) => listingClones(filled(Store, keys))),
    ),
    compare('4,000 sloppy writes after 40,000 with a node down, against strict ones; target 3', [
      writingSessions(Store, 'sloppy'),
      writingSessions(Store, 'strict'),
    ]),
  ];
}
