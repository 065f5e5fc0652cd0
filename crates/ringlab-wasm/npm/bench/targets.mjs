// Checks results against the npm package's targets.

const PACKAGES = ['consistent-hash 1.2.2', 'node-hashring 1.0.2', 'effect 4.2.1', 'ketama 1.0.0', 'hashring 3.2.0'];

/** @typedef {{ count: number, rows: { name: string, time: number }[] }} Table */

/**
 * Compares an uncached lookup with the fastest other package.
 * @param {Table} table
 */
function lookupTarget({ count, rows }) {
  /** @param {string} name */
  const time = (name) => rows.find((row) => row.name === name)?.time ?? NaN;
  const fastest = PACKAGES.reduce((best, name) => (time(name) < time(best) ? name : best));
  const figure = time(fastest) / time('ringlab');
  return { what: `lookup, ${count} nodes: speedup over ${fastest}`, figure, limit: '≥ 2', met: figure >= 2 };
}

/**
 * @param {Table[]} tables Lookup times for each node count.
 * @param {number} mismatches The number of test vector keys whose owners differ.
 */
export function targets(tables, mismatches) {
  return [
    ...tables.map(lookupTarget),
    { what: 'test vector mismatches', figure: mismatches, limit: '≤ 0', met: mismatches === 0 },
  ];
}

/** @param {number} figure The rate of the owner's awaited puts, over that of bare IndexedDB with strict durability. */
export function savedPutTarget(figure) {
  return { what: 'saved puts: ratio to bare IndexedDB', figure, limit: '≥ 0.8', met: figure >= 0.8 };
}

/** @param {ReturnType<typeof targets>} checks */
export function printTargets(checks) {
  console.log('\n| Measurement | Target | Result | Met |\n|---|---|--:|---|');
  for (const { what, figure, limit, met } of checks) {
    console.log(`| ${what} | ${limit} | ${Number(figure.toPrecision(3))} | ${met ? 'yes' : '**no**'} |`);
  }
}
