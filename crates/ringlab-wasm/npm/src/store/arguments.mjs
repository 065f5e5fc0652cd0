// Validates the arguments that only a `Store` has. Those of reads and writes are the client's.

import {
  CLIENT,
  IMPORT,
  abortSignal,
  callback,
  flag,
  checkRules,
  checkedElsewhere,
  integer,
  keyBytes,
} from '../client/arguments.mjs';
import { importMode } from '../client/backup.mjs';
import { ClientError, invalidArgument } from '../client/errors.mjs';
import { checkFields } from '../options.mjs';
import { settingsOf } from '../settings.mjs';

/** @import { NodeSpec } from '../index.js' */
/** @import { ExportOptions, ImportOptions, MoveOptions, StoreOptions } from '../store.js' */

const NODE_COUNT = integer(1, 64);
const CLUSTER = {
  nodes: {
    expected: 'a list of nodes, such as ["a", "b", "c"], or their number, from 1 to 64',
    accepts: (/** @type {any} */ value) =>
      NODE_COUNT.accepts(value) || (typeof value === 'object' && Boolean(value?.[Symbol.iterator])),
  },
  virtualNodes: integer(1, 0xffff_ffff),
  n: integer(1),
  r: integer(1),
  w: integer(1),
  settings: {
    expected: 'an object',
    accepts: (/** @type {any} */ value) => typeof value === 'object' && value !== null && !value[Symbol.iterator],
  },
  merge: callback,
};
const STORE = {
  ...CLUSTER,
  clock: {
    expected: '"virtual" or "system"',
    accepts: (/** @type {unknown} */ value) => value === 'virtual' || value === 'system',
  },
  startTime: integer(0, Infinity, 'a whole number of Unix milliseconds'),
};
export const LOCK = { wait: flag, signal: abortSignal };
export const OPEN = {
  ...CLUSTER,
  ...LOCK,
  clock: { expected: '"system" in a saved store', accepts: (/** @type {unknown} */ value) => value === 'system' },
  durability: {
    expected: '"strict" or "relaxed"',
    accepts: (/** @type {unknown} */ value) => value === 'strict' || value === 'relaxed',
  },
  onDamage: callback,
};
export const CONNECT = { ...CLIENT, ...OPEN, canOwn: flag };
const MOVES = { limit: integer(0) };
const EXPORT = { prefix: checkedElsewhere, r: integer(1) };

/**
 * Gives the arguments of the binding's constructor.
 * @param {StoreOptions} options
 * @returns {ConstructorParameters<typeof import('#wasm').RinglabStore>}
 */
export function storeArguments(options) {
  checkRules('Store', STORE, options);
  const { nodes = 3, virtualNodes, startTime } = options;
  const clock = clockOf(options);
  if (clock === 'system' && startTime !== undefined) {
    throw new ClientError('invalid_argument', "the system's clock has no start time; omit `startTime` or `clock`");
  }
  const specs = Array.from(typeof nodes === 'number' ? numbered(nodes) : nodes, nodeOf);
  const words = Object.entries(mergedSettings(options)).map(([name, value]) => [
    name,
    value === true ? 'on' : value === false ? 'off' : value,
  ]);
  return [
    specs.map(({ name }) => name),
    Float64Array.from(specs, ({ weight }) => weight),
    specs.map(({ zone }) => zone),
    ...settingsOf(Object.fromEntries(words)),
    virtualNodes,
    clock === 'system' ? Date.now() : startTime,
  ];
}

/** @param {StoreOptions} options */
export const clockOf = ({ clock, startTime }) => clock ?? (startTime === undefined ? 'system' : 'virtual');

/**
 * Gives the settings that `options` sets, including N, R and W.
 * @param {StoreOptions} options
 */
export function mergedSettings({ settings = {}, n = settings.n, r = settings.r, w = settings.w }) {
  return Object.fromEntries(Object.entries({ ...settings, n, r, w }).filter(([, value]) => value !== undefined));
}

/** @param {number} length */
const numbered = (length) => Array.from({ length }, (_, index) => `node-${index + 1}`);

/**
 * @param {string} method
 * @param {MoveOptions} options
 */
export function movesLimit(method, options) {
  checkRules(method, MOVES, options);
  return options.limit ?? Infinity;
}

/** @param {ExportOptions} options */
export function exportQuery(options) {
  checkRules('export', EXPORT, options);
  const { prefix = '', r } = options;
  return { prefix: keyBytes('prefix', prefix), r };
}

/** @param {ImportOptions} options */
export function checkedImportMode(options) {
  checkRules('import', IMPORT, options);
  return importMode(options);
}

/**
 * Runs a check that the ring has too, but throws the error class of a `Store`.
 * @param {() => void} check
 */
export function asClientError(check) {
  try {
    check();
  } catch (/** @type {any} */ { message }) {
    throw new ClientError('invalid_argument', message);
  }
}

/** @param {string | NodeSpec} node */
export function nodeOf(node) {
  asClientError(() => checkFields('a node', node, ['name', 'weight', 'zone']));
  const { name, weight = 1, zone = '' } = typeof node === 'object' && node !== null ? node : { name: node };
  if (typeof weight !== 'number') throw invalidArgument("a node's weight", 'a number', weight);
  if (typeof zone !== 'string') throw invalidArgument("a node's zone", 'a string', zone);
  return { name: nodeName(name), weight, zone };
}

/** @param {unknown} name */
export function nodeName(name) {
  if (typeof name !== 'string') throw invalidArgument("a node's name", 'a string', name);
  return name;
}
