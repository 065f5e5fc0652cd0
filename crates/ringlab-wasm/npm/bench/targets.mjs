// What the package promises of its ring, by target, and whether it holds. It knows only figures.
//
// The limits were set in November 2026, after a trial of the same lookups beside the same packages in
// Node 20. Targets 1 to 11 are the core's and are checked in its own benchmark; 10 is checked here, too.

const LOOKUP = 'ringlab';
const HOT = 'ringlab, hot keys in its cache';
const MANY = 'ringlab, primaryNumbers of bytes';

// The number of the target, the contender, and its most nanoseconds a key by the number of nodes.
const TIMES = [
  [12, LOOKUP, { 10: 70, 100: 70, 1000: 100 }],
  [13, HOT, { 10: 15, 100: 15, 1000: 15 }],
  [14, MANY, { 10: 17, 100: 17, 1000: 24 }],
];
// The number of the target, two contenders, and the most that the time of the first may be over the second's.
const RATIOS = [
  [12, LOOKUP, 'floor: charCodeAt of each unit', 1.7],
  [12, LOOKUP, 'consistent-hash 1.2.2', 1 / 1.7],
  [12, LOOKUP, 'node-hashring 1.0.2', 1 / 2],
  [12, LOOKUP, 'effect 4.2.1', 1 / 2],
  [12, LOOKUP, 'ketama 1.0.0', 1 / 20],
  [12, LOOKUP, 'hashring 3.2.0', 1 / 35],
  [13, HOT, 'hashring 3.2.0, hot keys in its cache', 1],
  [14, MANY, LOOKUP, 1 / 4],
  [14, MANY, 'hashring 3.2.0', 1 / 130],
];
const BUILDING_MAX = 1 / 20;
const MEMORY_MAX = 1 / 4;

const promise = (target, what, unit, figure, limit) =>
  ({ target, what, unit, figure, limit, holds: figure <= limit });

function lookupPromises({ count, rows }) {
  const times = new Map(rows.map(({ name, time }) => [name, time]));
  const of = (what) => `${count} nodes: ${what}`;
  return [
    ...TIMES.map(([target, name, limits]) => promise(target, of(name), 'ns', times.get(name), limits[count])),
    ...RATIOS.map(([target, name, other, limit]) =>
      promise(target, `${of(name)} / ${other}`, 'x', times.get(name) / times.get(other), limit)),
  ];
}

// `tables` has the lookups; `building` and `memory` have our figure and hashring's for each number of nodes;
// `elsewhere` is how many published keys have other nodes here.
export function promises({ tables, building, memory, elsewhere }) {
  const pairs = (what, all, limit) =>
    all.map(({ count, ours, other }) =>
      promise(15, `${count} nodes: ${what} / hashring 3.2.0`, 'x', ours / other, limit));
  const all = [
    promise(10, 'published keys on other nodes', 'keys', elsewhere, 0),
    ...tables.flatMap(lookupPromises),
    ...pairs('building', building, BUILDING_MAX),
    ...pairs('memory', memory, MEMORY_MAX),
  ];
  return all.sort((one, other) => one.target - other.target);
}
