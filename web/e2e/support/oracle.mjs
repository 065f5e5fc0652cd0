// Counts the sample's keys per node with a ring that shares no code with the product.

import { readFileSync } from 'node:fs';

const SAMPLE = new URL('../../../crates/ringlab-sim/data/npm-downloads-50k.csv', import.meta.url);
const u64 = (value) => BigInt.asUintN(64, value);

function diffuse(value) {
  const scaled = u64(value * 0x6eed0e9da4d94a4fn);
  return u64((scaled ^ ((scaled >> 32n) >> (scaled >> 60n))) * 0x6eed0e9da4d94a4fn);
}

export function seahash(text) {
  const lanes = [0x16f11fe89b0d677cn, 0xb480a793d8e6c86cn, 0x6fe2e5aaf078ebc9n, 0x14f994a4c5259381n];
  const padded = Buffer.from(text + '\0'.repeat(8));
  const length = padded.length - 8;
  for (let offset = 0; offset < length; offset += 8) {
    lanes.push(diffuse(lanes.shift() ^ padded.readBigUInt64LE(offset)));
  }
  return diffuse(lanes.reduce((all, lane) => all ^ lane, BigInt(length)));
}

export function splitMix(seed, index) {
  let value = u64(seed + BigInt(index + 1) * 0x9e3779b97f4a7c15n);
  value = u64((value ^ (value >> 30n)) * 0xbf58476d1ce4e5b9n);
  value = u64((value ^ (value >> 27n)) * 0x94d049bb133111ebn);
  return value ^ (value >> 31n);
}

const byToken = (one, other) => (one.token < other.token ? -1 : 1);

let keys;

/** Returns each key of the sample with its three replicas, given each node's weight by name. */
export function place(weights) {
  keys ??= readFileSync(SAMPLE, 'utf8')
    .trim()
    .split('\n')
    .slice(1)
    .map((line) => line.split(',')[0])
    .map((key) => ({ key, token: seahash(key) }))
    .sort(byToken);
  const points = Object.entries(weights)
    .flatMap(([name, weight]) =>
      Array.from({ length: 256 * weight }, (_, index) => ({ name, token: splitMix(seahash(name), index) })),
    )
    .sort(byToken);
  let first = 0;
  return keys.map(({ key, token }) => {
    while (first < points.length && points[first].token < token) first += 1;
    const replicas = new Set();
    for (let next = first; replicas.size < 3; next += 1) replicas.add(points[next % points.length].name);
    return { key, replicas: [...replicas] };
  });
}

export function equalNodes(count) {
  return Object.fromEntries(Array.from({ length: count }, (_, index) => [`node-${index + 1}`, 1]));
}

/** Returns the replicas of a key of the sample in the default cluster. */
export function replicasOf(wanted) {
  return place(equalNodes(8)).find(({ key }) => key === wanted).replicas;
}

/** Counts the keys whose replicas satisfy `predicate`, formatted as on the page. */
export function countKeys(placed, predicate) {
  return placed.filter(({ replicas }, index) => predicate(replicas, index)).length.toLocaleString('en');
}
