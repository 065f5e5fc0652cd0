// Compares the client with bare `fetch` on one server, in interleaved rounds.
// Usage: node client.mjs RINGLAB_BINARY RESULTS_FOLDER [ROUNDS]

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

import { connect } from '../src/client.mjs';
import { Servers } from '../test/client/servers.mjs';
import { median } from './median.mjs';

const TARGET = 0.9;
const ROUND_MS = 500;
const KEYS = 1000;
const VALUE = 'v'.repeat(100);

const [binary, folder, rounds = '15'] = process.argv.slice(2);

/** @typedef {(key: string) => Promise<unknown>} Call */

/**
 * Gives the requests per second of `concurrency` callers.
 * @param {Call} call
 * @param {number} concurrency
 */
async function rate(call, concurrency) {
  const start = performance.now();
  let count = 0;
  await Promise.all(
    Array.from({ length: concurrency }, async () => {
      while (performance.now() - start < ROUND_MS) await call(`key-${count++ % KEYS}`);
    }),
  );
  return (1000 * count) / (performance.now() - start);
}

/**
 * @param {{ bare: Call, client: Call }} calls
 * @param {number} concurrency
 */
async function compare(calls, concurrency) {
  const samples = [];
  // The first round warms up.
  for (let round = 0; round <= Number(rounds); round += 1) {
    const sample = { bare: 0, client: 0 };
    /** @type {('bare' | 'client')[]} */
    const order = round % 2 === 0 ? ['bare', 'client'] : ['client', 'bare'];
    for (const name of order) sample[name] = await rate(calls[name], concurrency);
    if (round > 0) samples.push(sample);
  }
  const ratio = median(samples.map(({ bare, client }) => client / bare));
  return {
    bare: median(samples.map(({ bare }) => bare)),
    client: median(samples.map(({ client }) => client)),
    ratio,
    met: ratio >= TARGET,
  };
}

await Servers.with(resolve(binary), async (servers) => {
  const url = await servers.ringlab();
  const db = connect(url);
  await db.batch(Array.from({ length: KEYS }, (_, index) => ({ op: 'put', key: `key-${index}`, value: VALUE })));
  /** @type {Record<string, { bare: Call, client: Call }>} */
  const operations = {
    get: {
      bare: async (key) => assert.equal(await (await fetch(`${url}/v1/keys/${key}`)).text(), VALUE),
      client: async (key) => assert.equal((await db.get(key))?.text(), VALUE),
    },
    put: {
      bare: async (key) =>
        assert.equal((await fetch(`${url}/v1/keys/${key}`, { method: 'PUT', body: VALUE })).status, 204),
      client: (key) => db.put(key, VALUE),
    },
  };
  console.log(
    `| Operation | Callers | fetch, per second | Client, per second | Ratio | At least ${TARGET} |\n|---|--:|--:|--:|--:|---|`,
  );
  const results = [];
  for (const [operation, calls] of Object.entries(operations)) {
    for (const concurrency of [1, 32]) {
      const { bare, client, ratio, met } = await compare(calls, concurrency);
      console.log(
        `| ${operation} | ${concurrency} | ${bare.toFixed(0)} | ${client.toFixed(0)} | ${ratio.toFixed(2)} | ${met ? 'yes' : '**no**'} |`,
      );
      results.push({ operation, concurrency, bare, client, ratio, met });
    }
  }
  writeFileSync(join(folder, 'client.json'), `${JSON.stringify(results, null, 2)}\n`);
});
