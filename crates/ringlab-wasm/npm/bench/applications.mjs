// Measures an ordered listing on the Valkey gateway, and idle watches. It reads /proc, so it needs Linux.
// Usage: node applications.mjs RINGLAB_BINARY RESULTS_FOLDER [--keys=COUNT]

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { createConnection } from 'node:net';
import { join, resolve } from 'node:path';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';

import { connect } from '../src/client.mjs';
import { Servers } from '../test/client/servers.mjs';
import { median } from './median.mjs';

const VALUE = 'v'.repeat(100);
const SAMPLES = 200;
const LISTING_ROUNDS = 5;
const WATCHES = 10_000;
/** How many watches connect at once. */
const WATCH_GROUP = 250;

const {
  values,
  positionals: [binary, folder],
} = parseArgs({ options: { keys: { type: 'string', default: '1000000' } }, allowPositionals: true });
const keys = Number(values.keys);

/**
 * Has Valkey generate `count` keys, named `prefix:NUMBER`.
 * @param {string} url
 * @param {string} prefix
 * @param {number} count
 */
async function populate(url, prefix, count) {
  const socket = createConnection(Number(new URL(url).port), '127.0.0.1');
  socket.write(`DEBUG POPULATE ${count} ${prefix} ${VALUE.length}\r\n`);
  assert.equal(String(await once(socket, 'data')), '+OK\r\n');
  socket.destroy();
}

/**
 * Reads all pages of a listing, and gives the time that took.
 * @param {string} url
 * @param {number} expected
 */
async function listingMs(url, expected) {
  const started = performance.now();
  let [listed, next] = [0, url];
  for (;;) {
    const page = /** @type {{ keys: string[], cursor: string | null }} */ (await (await fetch(next)).json());
    listed += page.keys.length;
    if (!page.cursor) break;
    next = `${url}&cursor=${page.cursor}`;
  }
  assert.equal(listed, expected);
  return performance.now() - started;
}

/**
 * Pages through a tenth of the keys, in no order and in order. Each round has a new gateway, which has sorted nothing yet.
 * @param {Servers} servers
 */
async function listing(servers) {
  const valkey = await servers.valkey('--enable-debug-command', 'local');
  const listed = Math.ceil(keys / 10);
  await populate(valkey, 'user', listed);
  await populate(valkey, 'other', keys - listed);
  const [unordered, ordered] = /** @type {number[][]} */ ([[], []]);
  for (let round = 0; round < LISTING_ROUNDS; round += 1) {
    const url = `${await servers.ringlab(`--backend=${valkey}`)}/v1/keys?prefix=user:`;
    unordered.push(await listingMs(url, listed));
    ordered.push(await listingMs(`${url}&ordered=true`, listed));
  }
  const [unorderedMs, orderedMs] = [unordered, ordered].map(median);
  return { keys, listed, unorderedMs, orderedMs, ratio: orderedMs / unorderedMs, targetRatio: 2 };
}

/**
 * Holds watches, each with its own key and connection, and gives the time from sending a put to its watch's response.
 * @param {Servers} servers
 */
async function watches(servers) {
  const url = await servers.ringlab('--nodes=3');
  const db = connect(url, { timeout: 120_000 });
  const memoryBytes = () =>
    1024 * Number(/VmRSS:\s*(\d+)/.exec(readFileSync(`/proc/${servers.lastPid}/status`, 'utf8'))?.[1]);
  await db.put('warm-up', VALUE);
  const before = memoryBytes();
  const requests = [];
  let answered = 0;
  for (let index = 0; index < WATCHES; index += 1) {
    const body = JSON.stringify({ keys: [{ key: `watched:${index}`, after: 'none' }], wait_ms: 55_000 });
    const watch = request(`${url}/v1/watch`, { method: 'POST', agent: false }, () => {
      answered += 1;
    }).end(body);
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

const results = {
  watches: await Servers.with(resolve(binary), watches),
  listing: await Servers.with(resolve(binary), listing),
};
console.log(results);
writeFileSync(join(folder, 'applications.json'), `${JSON.stringify(results, null, 2)}\n`);
