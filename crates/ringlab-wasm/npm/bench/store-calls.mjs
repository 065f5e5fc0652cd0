// Measures every call of a client of a store in memory, on three nodes and with the system's clock, beside the nearest call of
// `@deno/kv`. The two take turns in each round.

import assert from 'node:assert/strict';
import { createRequire } from 'node:module';

import { median } from './median.mjs';

/** @typedef {typeof import('../src/store.js').Store} StoreClass */
/** @typedef {import('../src/store.js').StoreClient} Client */
/** @typedef {(id: number) => Promise<unknown>} Call */
/**
 * @typedef {object} Case
 * @property {string} name
 * @property {Call[]} calls Ours, and that of `@deno/kv` if it has one.
 * @property {number} [keys] How many keys a call handles. Times are for each key.
 * @property {{ speedup: number } | { gets: number }} [target] The least speedup, or the most time as a multiple of a get's.
 */

const KEYS = 50_000;
/** The host's speed changes within a second, so the stores take turns after this many keys. */
const KEYS_PER_TURN = 2500;
const COUNTERS = 500;
const BATCH_KEYS = 100;
const TTL_SECONDS = 600;
const VALUE = 'v'.repeat(100);
const TWICE = { speedup: 2 };
const HALF_A_GET = { gets: 0.5 };

/** Visits the keys in a scattered order. @param {number} id */
const numberOf = (id) => (id * 7919) % KEYS;
/** Puts the keys in groups that each take one turn to list. @param {number} id */
const groupOf = (id) => `user/${Math.floor(id / KEYS_PER_TURN)}/`;
/** @param {number} id */
const key = (id) => `${groupOf(numberOf(id))}${numberOf(id)}`;

/** @param {AsyncIterable<unknown>} items */
async function drain(items) {
  let count = 0;
  for await (const item of items) if (item) count += 1;
  assert.equal(count, KEYS_PER_TURN);
}

/**
 * Gives the cases in an order in which each finds the keys that it needs.
 * @param {Client} db
 * @param {any} kv
 * @returns {Case[]}
 */
function cases(db, kv) {
  /** @type {(id: number) => string[]} */
  const batch = (id) => Array.from({ length: BATCH_KEYS }, (_, index) => key(id + index));
  /** @type {Call} */
  const list = (id) => drain(kv.list({ start: [groupOf(id)], end: [`${groupOf(id)}~`] }, { batchSize: 500 }));
  /** @type {(name: string) => Promise<unknown>} */
  const update = async (name) =>
    kv
      .atomic()
      .check(await kv.get([name]))
      .set([name], VALUE)
      .commit();
  /** @type {Call[]} */
  const puts = [(id) => db.put(key(id), VALUE), (id) => kv.set([key(id)], VALUE)];
  return [
    { name: 'put', calls: puts, target: TWICE },
    { name: 'get', calls: [(id) => db.get(key(id)), (id) => kv.get([key(id)])], target: TWICE },
    { name: 'siblings', calls: [(id) => db.siblings(key(id))] },
    { name: 'list', calls: [(id) => drain(db.list(groupOf(id))), list], keys: KEYS_PER_TURN, target: HALF_A_GET },
    { name: 'entries', calls: [(id) => drain(db.entries(groupOf(id))), list], keys: KEYS_PER_TURN, target: HALF_A_GET },
    { name: 'page', calls: [(id) => db.page('user/', { start: key(id), limit: BATCH_KEYS })], keys: BATCH_KEYS },
    { name: 'put over a value', calls: puts, target: TWICE },
    { name: 'update', calls: [(id) => db.update(key(id), () => VALUE), (id) => update(key(id))], target: TWICE },
    {
      name: 'batch of puts',
      calls: [
        (id) => db.batch(batch(id).map((name) => ({ op: 'put', key: name, value: VALUE }))),
        (id) =>
          batch(id)
            .reduce((writes, name) => writes.set([name], VALUE), kv.atomic())
            .commit(),
      ],
      keys: BATCH_KEYS,
    },
    {
      name: 'increment',
      calls: [
        (id) => db.increment(`n/${id % COUNTERS}`),
        (id) =>
          kv
            .atomic()
            .sum(['n', id % COUNTERS], 1n)
            .commit(),
      ],
      target: TWICE,
    },
    {
      name: 'put with a lifetime',
      calls: [
        (id) => db.put(`t/${id}`, VALUE, { ttl: TTL_SECONDS }),
        (id) => kv.set(['t', id], VALUE, { expireIn: 1000 * TTL_SECONDS }),
      ],
      target: TWICE,
    },
    { name: 'touch', calls: [(id) => db.touch(`t/${id}`, { ttl: TTL_SECONDS })] },
    { name: 'delete', calls: [(id) => db.delete(key(id)), (id) => kv.delete([key(id)])], target: TWICE },
  ];
}

/**
 * Runs the cases on new stores, and gives each with the microseconds that its calls took for a key.
 * @param {StoreClass} Store
 */
async function round(Store) {
  const store = new Store({ clock: 'system' });
  // Without a path, this is Deno KV's implementation in JavaScript, with one copy of each key.
  const kv = await createRequire(import.meta.url)('@deno/kv').openKv('');
  const results = [];
  for (const { name, calls, keys = 1, target } of cases(store.connect(), kv)) {
    const micros = calls.map(() => 0);
    for (let first = 0; first < KEYS; first += KEYS_PER_TURN) {
      for (const [side, call] of calls.entries()) {
        const start = performance.now();
        for (let id = first; id < first + KEYS_PER_TURN; id += keys) await call(id);
        micros[side] += (1000 * (performance.now() - start)) / KEYS;
      }
    }
    results.push({ name, target, micros });
  }
  store.free();
  kv.close();
  return results;
}

/**
 * @param {StoreClass} Store
 * @param {number} rounds
 */
export async function calls(Store, rounds) {
  // The engine optimizes the code during the first round, which does not count.
  const rows = await round(Store);
  /** @type {(typeof rows)[]} */
  const samples = [];
  for (let count = 0; count < rounds; count += 1) samples.push(await round(Store));
  const times = rows.map(({ micros }, row) =>
    micros.map((_, side) => median(samples.map((it) => it[row].micros[side]))),
  );
  const [getMicros] = times[rows.findIndex(({ name }) => name === 'get')];
  console.log(
    '\n| Through connect() | µs for a key | @deno/kv | Speedup | In gets | Target | Met |\n|---|--:|--:|--:|--:|---|---|',
  );
  return rows.map(({ name, target }, row) => {
    const [micros, otherMicros] = times[row];
    const [speedup, gets] = [otherMicros && otherMicros / micros, micros / getMicros];
    const met = target && ('gets' in target ? gets <= target.gets : speedup >= target.speedup);
    const goal = target && ('gets' in target ? `at most ${target.gets} gets` : `speedup of ${target.speedup}`);
    const cells = [micros, otherMicros, speedup, gets].map((figure) => figure?.toFixed(2));
    console.log(`| ${[name, ...cells, goal, target && (met ? 'yes' : '**no**')].join(' | ')} |`);
    return { name, micros, otherMicros, met };
  });
}
