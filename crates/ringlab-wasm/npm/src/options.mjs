// Warns about options and arguments that would otherwise be ignored silently. Throwing would break programs that
// run today.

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
  weight: 'vnodes capacity',
  requests: 'count hits',
  bytes: 'size',
};
/** Limits the memory and the noise of a program that generates option names. */
const WARNINGS_MAX = 100;

/** @type {Set<string>} */
const seen = new Set();

/**
 * Warns once about each property of `options` that is not in `known`.
 * @param {string} caller
 * @param {object | undefined} options
 * @param {readonly string[]} known
 * @param {(name: string) => string | undefined} [relocate] Finds an option that belongs elsewhere.
 */
export function checkOptions(caller, options, known, relocate) {
  for (const name in options) {
    if (known.includes(name) || !isFirstUse(caller, name)) continue;
    const meant = relocate?.(name) ?? closest(name, known);
    warn(caller, name, meant ? `Did you mean \`${meant}\`?` : `The options are: ${known.join(', ')}.`);
  }
}

/**
 * Warns about likely mistakes in a node or row. Programs keep their own data in these objects, so
 * other properties are accepted.
 * @param {string} kind
 * @param {unknown} record
 * @param {readonly string[]} known
 */
export function checkFields(kind, record, known) {
  if (typeof record !== 'object' || record === null) return;
  // The nodes of a ring report both, and may be passed on as they are.
  if ('virtualNodes' in record && !('weight' in record) && known.includes('weight')) {
    warnIgnored(kind, '`virtualNodes`', 'Give it a `weight`, which multiplies those of the ring.');
  }
  for (const name in record) {
    if (known.includes(name) || !isFirstUse(kind, name)) continue;
    const meant = closest(name, known);
    if (meant && !(meant in record)) warn(kind, name, `Did you mean \`${meant}\`?`);
  }
}

/**
 * Warns once that `caller` ignores `what`.
 * @param {string} caller
 * @param {string} what
 * @param {string} advice
 */
export function warnIgnored(caller, what, advice) {
  if (isFirstUse(caller, what)) console.warn(`ringlab: ${caller} ignores ${what}. ${advice}`);
}

/**
 * Warns about the arguments after the first `count`, unless they are those of an array's callback.
 * @param {string} caller
 * @param {ArrayLike<unknown>} given
 * @param {number} count
 * @param {string} form The call that was probably meant.
 */
export function checkArguments(caller, given, count, form) {
  if (given[count] === undefined || Array.isArray(given[2])) return;
  warnIgnored(caller, `the ${typeof given[count]} in argument ${count + 1}`, `Use \`${form}\`.`);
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

/**
 * @param {string} caller
 * @param {string} name
 */
function isFirstUse(caller, name) {
  const use = `${caller} ${name}`;
  if (seen.has(use) || seen.size >= WARNINGS_MAX) return false;
  seen.add(use);
  return true;
}

/**
 * @param {string} caller
 * @param {string} name
 * @param {string} advice
 */
function warn(caller, name, advice) {
  console.warn(`ringlab: ${caller} ignores the unknown option ${JSON.stringify(name)}. ${advice}`);
}
