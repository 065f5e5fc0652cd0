// Measures ordered listing, what its index costs a put, and idle watches. It reads /proc, so it needs Linux.
// Usage: node applications.mjs RINGLAB_BINARY RESULTS_FOLDER [--keys=COUNT]
// RINGLAB_BASELINE names the binary of a release without the index, to compare puts with.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { join, resolve } from 'node:path';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';

import { connect } from '../src/client.mjs';
import { Servers } from '../test/client/servers.mjs';
import { median } from './median.mjs';

const VALUE = 'v'.repeat(100);
const SAMPLES = 200;
const PUT_ROUNDS = 20;
const WATCHES = 10_000;
/** How many watches connect at once. */
const WATCH_GROUP = 250;

const { values, positionals: [binary, folder] } = parseArgs({ options: { keys: { type: 'string', default: '200000' } }, allowPositionals: true });
const keys = Number(values.keys);

/** @typedef {Awaited<ReturnType<typeof start>>} Store */

/** @param {Servers} servers */
async function start(servers) {
  const url = await servers.ringlab('--nodes=3');
  const proc = `/proc/${servers.lastPid}`;
  return {
    url,
    db: connect(url, { timeout: 120_000 }),
    memoryBytes: () => 1024 * Number(/VmRSS:\s*(\d+)/.exec(readFileSync(`${proc}/status`, 'utf8'))?.[1]),
    /** The user and system time, in clock ticks. */
    cpuTicks: () => readFileSync(`${proc}/stat`, 'utf8').split(') ')[1].split(' ').slice(11, 13).reduce((sum, ticks) => sum + Number(ticks), 0),
  };
}

/**
 * Writes new keys in random order, which is the index's worst case.
 * @param {Store} store
 * @param {number} first
 * @param {number} count
 */
async function fill({ db }, first, count) {
  for (let done = 0; done < count; done += 10_000) {
    const results = await db.batch(Array.from({ length: Math.min(10_000, count - done) }, (_, index) => {
      const key = `user:${createHash('sha256').update(String(first + done + index)).digest('hex').slice(0, 16)}`;
      return /** @type {const} */ ({ op: 'put', key, value: VALUE });
    }));
    assert.ok(results.every(({ ok }) => ok));
  }
}

/** @param {() => Promise<unknown>} run */
async function milliseconds(run) {
  const started = performance.now();
  await run();
  return performance.now() - started;
}

/**
 * Gives the median time for ten entries, in two stores in turn.
 * @param {Servers} servers
 */
async function listing(servers) {
  const stores = [await start(servers), await start(servers)];
  await fill(stores[0], 0, keys);
  await fill(stores[1], 0, 10 * keys);
  /** @type {number[][]} */
  const times = [[], []];
  for (let sample = 0; sample < SAMPLES; sample += 1) {
    for (const [index, { db }] of stores.entries()) {
      const found = [];
      times[index].push(await milliseconds(async () => {
        for await (const entry of db.entries(`user:${(sample % 16).toString(16)}`, { limit: 10 })) found.push(entry);
      }));
      assert.equal(found.length, 10);
    }
  }
  const [smallMs, largeMs] = times.map(median);
  return { keys, smallMs, largeMs, ratio: largeMs / smallMs };
}

/**
 * Compares the servers' CPU time for the same puts, in interleaved rounds.
 * @param {Servers} servers
 * @param {Servers} baselineServers
 */
async function puts(servers, baselineServers) {
  const stores = [await start(servers), await start(baselineServers)];
  const count = Math.ceil(keys / PUT_ROUNDS);
  for (let round = 0; round < PUT_ROUNDS; round += 1) {
    for (const store of stores) await fill(store, round * count, count);
  }
  const [ticks, baselineTicks] = stores.map((store) => store.cpuTicks());
  return { keys, ticks, baselineTicks, ratio: ticks / baselineTicks };
}

/**
 * Holds watches, each with its own key and connection, and gives the time from sending a put to its watch's response.
 * @param {Servers} servers
 */
async function watches(servers) {
  const { url, db, memoryBytes } = await start(servers);
  await db.put('warm-up', VALUE);
  const before = memoryBytes();
  const requests = [];
  let answered = 0;
  for (let index = 0; index < WATCHES; index += 1) {
    const body = JSON.stringify({ keys: [{ key: `watched:${index}`, after: 'none' }], wait_ms: 55_000 });
    const watch = request(`${url}/v1/watch`, { method: 'POST', agent: false }, () => { answered += 1; }).end(body);
    requests.push(watch);
    if (requests.length % WATCH_GROUP === 0) await once(watch, 'finish').then(() => sleep(250));
  }
  await db.get('warm-up');
  const bytesPerWatch = (memoryBytes() - before) / WATCHES;
  assert.equal(answered, 0, 'some watches ended early; raise the limit on open files to 16,000');
  const delays = [];
  for (const [index, watch] of requests.slice(-SAMPLES).entries()) {
    const changed = once(watch, 'response').then(([response]) => json(response));
    const started = performance.now();
    const put = db.put(`watched:${WATCHES - SAMPLES + index}`, VALUE);
    assert.equal(/** @type {{ changes: unknown[] }} */ (await changed).changes.length, 1);
    delays.push(performance.now() - started);
    await put;
  }
  for (const watch of requests) watch.on('error', () => {}).destroy();
  return { watches: WATCHES, bytesPerWatch, medianDelayMs: median(delays), longestDelayMs: Math.max(...delays) };
}

const baseline = process.env.RINGLAB_BASELINE;
const results = {
  watches: await Servers.with(resolve(binary), watches),
  listing: await Servers.with(resolve(binary), listing),
  puts: baseline && await Servers.with(resolve(binary), (servers) => Servers.with(resolve(baseline), (others) => puts(servers, others))),
};
console.log(results);
writeFileSync(join(folder, 'applications.json'), `${JSON.stringify(results, null, 2)}\n`);
