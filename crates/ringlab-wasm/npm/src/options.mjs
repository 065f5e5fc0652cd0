// Refuses the options and arguments that would otherwise be ignored, and so could give keys other owners.

import { RingError } from './errors.mjs';

/** What other libraries and the command line call our options, in normalized form. */
const ALIASES = {
  virtualNodes: 'vnodes vnode vnodecount replicas points pointspernode tokens numtokens',
  nodes: 'servers hosts members shards nodecount size',
  cache: 'cachesize maxcachesize',
  n: 'replicas replication replicationfactor rf copies',
  r: 'readquorum',
  w: 'writequorum',
  replicas: 'n replication replicationfactor rf copies',
  readQuorum: 'r',
  writeQuorum: 'w',
  keys: 'keyspace data',
  settings: 'config options',
  spread: 'zones zoneaware',
  dead: 'down failed',
  loadFactor: 'factor load balancefactor',
  pool: 'upstream backend',
  zone: 'rack az',
  weight: 'vnodes virtualnodes capacity',
  requests: 'count hits',
  bytes: 'size',
};

/**
 * Throws if `options` sets a property that is not in `known`.
 * @param {string} caller
 * @param {Record<string, any> | undefined} options
 * @param {readonly string[]} known
 * @param {(name: string) => string | undefined} [relocate] Finds an option that belongs elsewhere.
 */
export function checkOptions(caller, options, known, relocate) {
  for (const name in options) {
    if (known.includes(name) || options[name] === undefined) continue;
    const meant = relocate?.(name) ?? closest(name, known);
    const remedy = meant ? `did you mean \`${meant}\`?` : `it takes ${known.join(', ')}`;
    throw new RingError('BAD_OPTION', `${caller} has no option ${JSON.stringify(name)}; ${remedy}`);
  }
}

/**
 * Throws if a node or row has a field that was probably meant as one in `known`. Programs keep their own data in these
 * objects, so other properties are accepted.
 * @param {string} kind
 * @param {any} record
 * @param {readonly string[]} known
 */
export function checkFields(kind, record, known) {
  if (typeof record !== 'object' || record === null) return;
  for (const name in record) {
    if (known.includes(name) || record[name] === undefined) continue;
    const meant = closest(name, known);
    if (!meant || meant in record) continue;
    const remedy = `use \`${meant}\`, or rename the field if it is your own`;
    throw new RingError('BAD_OPTION', `${kind} has no field ${JSON.stringify(name)}; ${remedy}`);
  }
}

/**
 * Throws if there are more than `count` arguments, unless they are those of a collection's callback.
 * @param {string} caller
 * @param {ArrayLike<any>} given
 * @param {number} count
 * @param {string} form The call that was probably meant.
 */
export function checkArguments(caller, given, count, form) {
  if (given[count] === undefined || given[Math.max(count, 2)]?.forEach) return;
  throw new RingError('BAD_ARGUMENT', `${caller} has no argument ${count + 1}; use \`${form}\``);
}

/**
 * Returns the known option of which `name` is an alias or a misspelling.
 * @param {string} name
 * @param {readonly string[]} known
 */
export function closest(name, known) {
  const given = normalize(name);
  const alias = Object.entries(ALIASES).find(
    ([option, aliases]) => known.includes(option) && aliases.split(' ').includes(given),
  );
  return (
    known.find((option) => normalize(option) === given) ??
    alias?.[0] ??
    known.find((option) => option.length > 3 && isOneTypoApart(given, normalize(option)))
  );
}

/** @param {string} name */
const normalize = (name) => name.toLowerCase().replace(/[-_ ]/g, '');

/**
 * Returns whether one letter was added, dropped, changed or swapped with the next.
 * @param {string} a
 * @param {string} b
 */
function isOneTypoApart(a, b) {
  let at = 0;
  while (at < a.length && a[at] === b[at]) at += 1;
  const [x, y] = [a.slice(at), b.slice(at)];
  return x.slice(1) === y || x === y.slice(1) || x.slice(1) === y.slice(1) || x[1] + x[0] + x.slice(2) === y;
}
