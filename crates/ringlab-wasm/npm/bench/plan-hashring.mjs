// The baseline for `ringlab plan`: the same join, scripted with the npm package `hashring`.
// Usage: node plan-hashring.mjs KEYS.csv NEW_NODE NODE...

import { createReadStream } from 'node:fs';
import { createRequire } from 'node:module';
import { createInterface } from 'node:readline';

/** @type {new (nodes: string[]) => { get(key: string): string }} */
const HashRing = createRequire(import.meta.url)('hashring');

const [file = '', added = '', ...nodes] = process.argv.slice(2);
const before = new HashRing(nodes);
const after = new HashRing([...nodes, added]);
/** @type {Map<string, { keys: number, requests: number, bytes: number }>} */
const loads = new Map();
/** @type {Set<string>} */
const seen = new Set();
let moved = 0;

const lines = createInterface({ input: createReadStream(file) });
lines.on('line', (line) => {
  const [key = '', requests, bytes] = line.split(',');
  const [from, to] = [before.get(key), after.get(key)];
  const keys = Number(seen.size < seen.add(key).size);
  const route = `${from} ${to}`;
  const load = loads.get(route) ?? { keys: 0, requests: 0, bytes: 0 };
  load.keys += keys;
  load.requests += Number(requests);
  load.bytes += Number(bytes);
  loads.set(route, load);
  if (from !== to) moved += keys;
});
lines.on('close', () => console.log(JSON.stringify({ moved: { keys: moved }, loads: [...loads] })));
