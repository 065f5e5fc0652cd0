// Validates the options of `simulate`, and fills in their defaults.

import { named, whole, wrong } from '../errors.mjs';
import { checkOptions } from '../options.mjs';
import { settingsOf } from '../settings.mjs';
import { environmentVariable } from '../host.mjs';

/** @import { SimulateOptions } from '../testing.js' */
/** @typedef {ReturnType<typeof parseOptions>} Options */

const OPTIONS = [
  'seeds',
  'seed',
  'faults',
  'nodes',
  'settings',
  'processes',
  'virtualTimers',
  'timeLimit',
  'dashboard',
  'directory',
];
const FAULTS = ['delay', 'loss', 'partition', 'crash', 'disconnect', 'clientCrash'];
const U32_MAX = 0xffff_ffff;
const NODES_MAX = 100;
const DAY_MS = 86_400_000;
/** Where the cluster's clock stops. */
const TIME_LIMIT_MAX = 30 * DAY_MS;

/** @param {SimulateOptions | undefined} options */
export function parseOptions(options) {
  const {
    seeds = 100,
    seed = seedFromEnvironment(),
    faults = ['delay'],
    nodes = 5,
    settings,
    processes = false,
    virtualTimers = false,
    timeLimit = DAY_MS,
    dashboard = 'http://127.0.0.1:8080/',
    directory,
  } = named(options);
  checkOptions('simulate', options, OPTIONS);
  if (seed !== undefined) whole(seed, 'BAD_OPTION', `\`seed\` to be an integer from 0 to ${U32_MAX}`);
  if (typeof processes !== 'boolean') throw wrong('BAD_OPTION', '`processes` to be a boolean', processes);
  if (typeof virtualTimers !== 'boolean') throw wrong('BAD_OPTION', '`virtualTimers` to be a boolean', virtualTimers);
  if (typeof dashboard !== 'string') throw wrong('BAD_OPTION', '`dashboard` to be a string', dashboard);
  if (directory !== undefined && typeof directory !== 'string')
    throw wrong('BAD_OPTION', '`directory` to be a string', directory);
  return {
    seed,
    seeds: whole(seeds, 'BAD_OPTION', `\`seeds\` to be an integer from 1 to ${U32_MAX}`, U32_MAX, 1),
    faults: parseFaults(faults),
    nodes: whole(nodes, 'BAD_OPTION', `\`nodes\` to be an integer from 1 to ${NODES_MAX}`, NODES_MAX, 1),
    settings: settingsOf(settings),
    processes,
    virtualTimers,
    timeLimit: whole(
      timeLimit,
      'BAD_OPTION',
      `\`timeLimit\` to be an integer from 1 to ${TIME_LIMIT_MAX}`,
      TIME_LIMIT_MAX,
      1,
    ),
    dashboard: dashboard.replace(/#.*/s, ''),
    directory,
  };
}

function seedFromEnvironment() {
  const text = environmentVariable('RINGLAB_SEED');
  if (text === undefined) return undefined;
  if (/^\d+$/.test(text) && Number(text) <= U32_MAX) return Number(text);
  throw wrong('BAD_OPTION', `RINGLAB_SEED to be an integer from 0 to ${U32_MAX}`, text);
}

/** @param {unknown} faults */
function parseFaults(faults) {
  if (faults === 'all') return FAULTS;
  const expected = `\`faults\` to be 'all' or an array of ${FAULTS.map((fault) => `'${fault}'`).join(', ')}`;
  if (!Array.isArray(faults)) throw wrong('BAD_OPTION', expected, faults);
  for (const fault of faults) if (!FAULTS.includes(fault)) throw wrong('BAD_OPTION', expected, fault);
  return /** @type {string[]} */ ([...faults]);
}
