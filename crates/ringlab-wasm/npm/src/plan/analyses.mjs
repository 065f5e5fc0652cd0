// The planner's entry points.

import { Job } from '#wasm';

import { attempt, listed, named } from '../errors.mjs';
import { bytesOf, isBytes } from '../keys.mjs';
import { checkArguments, checkOptions } from '../options.mjs';
import { feed } from './feed.mjs';
import { Report } from './report.mjs';
import { CHANGE_OPTIONS, Topology, isRing, rawChange, rawTopology, toRing } from './topology.mjs';

/** @import { HashRing, Key } from '../index.js' */
/** @import { Change, Keys } from '../plan.js' */
/** @typedef {(topology: Topology | HashRing, keys: Keys | null, options?: Change) => Promise<Report>} Analysis */

const INPUT_OPTIONS = ['defaultBytes', 'trackedKeys', 'sampleKeys'];
const OPTIONS = {
  plan: [...CHANGE_OPTIONS, 'by', 'machines', 'bandwidth', 'hotKeys', ...INPUT_OPTIONS],
  balance: ['by', 'budget', 'weightsAreCapacity', 'searchPoints', 'hotKeys', ...INPUT_OPTIONS],
  failures: ['readQuorum', 'writeQuorum', 'localQuorum', 'datacenter', 'pairs', ...INPUT_OPTIONS],
  compare: [...CHANGE_OPTIONS, 'by', 'machines', 'algorithms', ...INPUT_OPTIONS],
};

/** @type {Analysis} */
export const plan = (topology, keys, options) => analyze('plan', topology, keys, options);
/** @type {Analysis} */
export const balance = (topology, keys, options) => analyze('balance', topology, keys, options);
/** @type {Analysis} */
export const failures = (topology, keys, options) => analyze('failures', topology, keys, options);
/** @type {Analysis} */
export const compare = (topology, keys, options) => analyze('compare', topology, keys, options);

/**
 * @param {Topology | HashRing} topology
 * @param {Key | Iterable<Key>} keys
 * @param {import('../plan.js').LocateOptions} [options]
 */
export function locate(topology, keys, options) {
  const given = named(options);
  checkOptions('locate', given, ['algorithms']);
  const list = typeof keys === 'string' || isBytes(keys) ? [keys] : listed(keys, 'BAD_KEY', 'a list of keys');
  const [raw, bytes] = [rawTopology(topology), Array.from(list, bytesOf)];
  return new Report(attempt(() => raw.locate(bytes, given)));
}

/**
 * @param {Topology | HashRing} before
 * @param {Topology | HashRing} after
 * @param {Keys} keys
 */
export async function* keysToMove(before, after, keys) {
  checkArguments('keysToMove', arguments, 3, 'keysToMove(before, after, { file, ...options })');
  /** @type {[Uint8Array, string, string][]} */
  const moves = [];
  const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
  const drain = () =>
    moves.splice(0).map(([keyBytes, from, to]) => ({ key: decoder.decode(keyBytes), keyBytes, from, to }));
  const job = attempt(() => Job.migration(rawTopology(before), rawTopology(after), moves));
  for await (const report of feed(job, keys)) {
    attempt(() => job.check());
    yield* drain();
    if (report?.badRows) console.warn(`ringlab: keysToMove skipped bad rows. ${report.sentences.join(' ')}`);
  }
  attempt(() => job.finish());
  yield* drain();
}

/**
 * @param {keyof typeof OPTIONS} kind
 * @param {Topology | HashRing} topology
 * @param {Keys | null} keys
 * @param {Change} [options]
 */
async function analyze(kind, topology, keys, options) {
  const given = { ...named(options) };
  checkOptions(kind, given, OPTIONS[kind]);
  // A ring can change before `apply` is called.
  if (isRing(given.to)) given.to = given.to.clone();
  const raw = rawTopology(topology);
  const job = attempt(() => Job.analysis(kind, raw, rawChange(raw, given), given));
  let keyFile;
  if (keys === null) job.useHashSpace();
  else for await (const report of feed(job, keys)) keyFile = report;
  const rendered = attempt(() => job.finish());
  const report = new Report(rendered, keyFile);
  const [{ slotMoves, weights }] = rendered;
  if (slotMoves === undefined) return report;

  const change = weights ? { reweight: Object.fromEntries(weights.map(({ name, after }) => [name, after])) } : given;
  const apply = () => {
    const before = isRing(topology) ? raw : rawTopology(topology);
    const after = attempt(() => before.apply(rawChange(before, change), slotMoves));
    return isRing(topology) ? toRing(after, topology) : new Topology(after);
  };
  return Object.defineProperty(report, 'apply', { value: apply });
}
