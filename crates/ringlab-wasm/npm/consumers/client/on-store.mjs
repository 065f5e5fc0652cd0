// Runs the contract, the recipes and the adapters on a `Store` whose nodes keep crashing, joining and leaving.

import Keyv from 'keyv6';
import { KeyvRinglab } from 'ringlab/keyv';
import { Store } from 'ringlab/store/inline';
import { ringlabDriver } from 'ringlab/unstorage';
import { createStorage } from 'unstorage';

import { equal } from './assert.mjs';
import { CONTRACT } from './contract.mjs';
import { RECIPE_TESTS } from './recipe-tests.mjs';

const CALLS_PER_CHANGE = 3;

/** A timer can fire a moment before `Date.now()` has got that far. */
async function sleep(ms) {
  for (const end = Date.now() + ms; Date.now() < end;)
    await new Promise((resolve) => setTimeout(resolve, end - Date.now()));
}

/** Changes the nodes at each step, but always leaves a quorum. */
function* churn(store) {
  for (let round = 0; ; round += 1) {
    const [oldest, other] = store.nodes.map(({ name }) => name);
    yield store.crash(other);
    yield store.restart(other);
    yield store.add(`node-${round}`);
    if (round % 2 === 0) yield store.crash(oldest);
    yield store.remove(oldest);
  }
}

function environment() {
  const store = new Store({ nodes: ['a', 'b', 'c'], virtualNodes: 4 });
  const changes = churn(store);
  let calls = 0;
  let draws = 0;
  const connect = (options) =>
    new Proxy(store.connect({ timeout: 120_000, ...options }), {
      get(client, name) {
        if (calls++ % CALLS_PER_CHANGE === 0) changes.next();
        return client[name]?.bind?.(client);
      },
    });
  return {
    connect,
    sleep,
    now: Date.now,
    random: () => (draws++ * Math.SQRT2) % 1,
    heal() {},
    contexts: true,
    conditions: true,
  };
}

const ADAPTERS = {
  async Keyv({ connect }) {
    const keyv = new Keyv({ store: new KeyvRinglab({ client: connect() }) });
    for (let id = 0; id < 10; id += 1) await keyv.set(`user:${id}`, { id }, 3_600_000);
    equal([await keyv.delete('user:1'), await keyv.getMany(['user:1', 'user:2'])], [true, [undefined, { id: 2 }]]);
    await keyv.clear();
    equal(await keyv.has('user:2'), false);
  },

  async unstorage({ connect }) {
    const storage = createStorage({ driver: ringlabDriver({ client: connect() }) });
    for (let id = 0; id < 10; id += 1) await storage.setItem(`user:${id}`, { id }, { ttl: id === 1 ? 1 : 3600 });
    await sleep(1000);
    equal(
      [await storage.getItem('user:1'), await storage.getItem('user:2'), (await storage.getKeys()).length],
      [null, { id: 2 }, 9],
    );
    await storage.clear();
    equal(await storage.getKeys(), []);
  },
};

/** Gives a line for each case that fails, and how many ran. The recipes must lie beside this file. */
export async function runOnStore() {
  const cases = [
    ...CONTRACT.map(({ name, run }) => [name, run]),
    ...Object.entries(RECIPE_TESTS).map(([name, test]) => [
      name,
      async (given) => test(given, await import(new URL(`${name}.mjs`, import.meta.url))),
    ]),
    ...Object.entries(ADAPTERS),
  ];
  const failures = [];
  await Promise.all(
    cases.map(([name, run]) => run(environment()).catch((error) => failures.push(`${name}: ${error.stack}`))),
  );
  return { ran: cases.length, failures };
}
