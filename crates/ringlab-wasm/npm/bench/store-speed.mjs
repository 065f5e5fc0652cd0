// Measures the puts, gets and overwrites of `ringlab/store`. The contenders take turns in each round.

import assert from 'node:assert/strict';
import { createRequire } from 'node:module';

import { median } from './median.mjs';

/** @typedef {typeof import('../src/store.js').Store} StoreClass */
/** @typedef {Record<(typeof OPERATIONS)[number], number>} Seconds */
/** @typedef {Record<'put' | 'get', (part: string[]) => unknown> & { close: () => void }} Contender */

export const KEYS = 100_000;
/** The host's speed changes within a second, so the stores take turns after this many keys. */
const KEYS_PER_TURN = 5000;
const VALUE = 'v'.repeat(100);
const OPERATIONS = /** @type {const} */ (['put', 'get', 'overwrite']);

/** @param {number} count */
const keysOf = (count) => Array.from({ length: count }, (_, number) => `key:${String(number).padStart(12, '0')}`);

/** @param {() => unknown} task */
async function seconds(task) {
  const start = performance.now();
  await task();
  return (performance.now() - start) / 1000;
}

/**
 * @param {StoreClass} Store
 * @param {(store: InstanceType<StoreClass>) => void} [prepare]
 * @returns {Contender}
 */
function ringlab(Store, prepare) {
  const store = new Store({ nodes: ['a', 'b', 'c'] });
  prepare?.(store);
  return {
    put: (part) => part.forEach((key) => store.put(key, VALUE)),
    get: (part) => part.forEach((key) => assert.equal(store.get(key)?.bytes.length, VALUE.length)),
    close: () => store.free(),
  };
}

/** @param {InstanceType<StoreClass>} store */
function changeNodes(store) {
  store.crash('a');
  store.put('missed', VALUE);
  store.restart('a');
  store.add('d');
  store.remove('b');
}

/** @param {InstanceType<StoreClass>} store */
const crash = (store) => store.crash('a');

/**
 * Without a path, this is Deno KV's implementation in JavaScript, with one copy of each key.
 * @returns {Promise<Contender>}
 */
async function denoKv() {
  const kv = await createRequire(import.meta.url)('@deno/kv').openKv('');
  return {
    async put(part) {
      for (const key of part) await kv.set([key], VALUE);
    },
    async get(part) {
      for (const key of part) assert.equal((await kv.get([key])).value.length, VALUE.length);
    },
    close: () => kv.close(),
  };
}

/**
 * Fills, reads and overwrites each store, and closes it. One with more keys takes more of them in each turn.
 * @param {[Contender, string[]][]} stores
 * @returns {Promise<Seconds[]>}
 */
async function round(stores) {
  const times = stores.map(() => ({ put: 0, get: 0, overwrite: 0 }));
  const turns = KEYS / KEYS_PER_TURN;
  for (const operation of OPERATIONS) {
    for (let turn = 0; turn < turns; turn += 1) {
      for (const [index, [store, keys]] of stores.entries()) {
        const part = keys.slice((turn * keys.length) / turns, ((turn + 1) * keys.length) / turns);
        times[index][operation] += await seconds(() => store[operation === 'get' ? 'get' : 'put'](part));
      }
    }
  }
  for (const [store] of stores) store.close();
  return times;
}

/**
 * @param {Seconds[]} samples
 * @param {number} keys
 */
const ratesOf = (samples, keys) => OPERATIONS.map((name) => keys / median(samples.map((sample) => sample[name])));

/**
 * @param {StoreClass} Store
 * @param {StoreClass | undefined} Baseline That of an earlier build.
 * @param {number} rounds
 */
export async function speed(Store, Baseline, rounds) {
  /** @type {Record<string, () => Contender | Promise<Contender>>} */
  const contenders = {
    'ringlab/store': () => ringlab(Store),
    'After a crash, a restart, a join and a removal': () => ringlab(Store, changeNodes),
    'With a node down': () => ringlab(Store, crash),
    ...(Baseline && { 'The baseline': () => ringlab(Baseline) }),
    ...(Baseline && { 'The baseline with a node down': () => ringlab(Baseline, crash) }),
    '@deno/kv in memory': denoKv,
  };
  const keys = keysOf(KEYS);
  const names = Object.keys(contenders);
  /** @type {Seconds[][]} */
  const samples = names.map(() => []);
  // The engine optimizes each contender during the first round, which does not count.
  for (let number = 0; number <= rounds; number += 1) {
    const stores = await Promise.all(Object.values(contenders).map((create) => create()));
    const times = await round(stores.map((store) => [store, keys]));
    if (number > 0) times.forEach((sample, index) => samples[index].push(sample));
  }
  console.log(
    '\n| Store | Puts per second | Gets | Overwrites | As multiples of the last row |\n|---|--:|--:|--:|--:|',
  );
  const rates = samples.map((times) => ratesOf(times, KEYS));
  return names.map((name, index) => {
    const ratios = rates[index].map((rate, operation) => rate / rates[names.length - 1][operation]);
    const cells = [...rates[index].map((rate) => rate.toFixed(0)), ratios.map((it) => it.toFixed(2)).join(', ')];
    console.log(`| ${name} | ${cells.join(' | ')} |`);
    const figures = OPERATIONS.map((operation, at) => [operation, { rate: rates[index][at], ratio: ratios[at] }]);
    return { name, ...Object.fromEntries(figures) };
  });
}

/**
 * Compares the time of a call among ten times as many keys with that among the usual number.
 * @param {StoreClass} Store
 */
export async function growth(Store) {
  const sizes = [KEYS, 10 * KEYS];
  await round([[ringlab(Store), keysOf(KEYS)]]);
  const times = await round(sizes.map((size) => [ringlab(Store), keysOf(size)]));
  const [few, many] = sizes.map((size, index) => ratesOf([times[index]], size));
  console.log(`\n| Microseconds | ${sizes.join(' keys | ')} keys | Ratio; target 1.6 |\n|---|--:|--:|--:|`);
  return OPERATIONS.map((name, at) => {
    const cells = [1e6 / few[at], 1e6 / many[at], few[at] / many[at]];
    console.log(`| ${name} | ${cells.map((cell) => cell.toFixed(2)).join(' | ')} |`);
    return { name, ratio: few[at] / many[at] };
  });
}
