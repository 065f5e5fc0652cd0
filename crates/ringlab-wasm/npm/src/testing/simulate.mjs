// Runs an application's test on a simulated cluster, once for each seed.

import { TestRun } from '#wasm';

import { ClientError, invalidArgument } from '../client/errors.mjs';
import { attempt, wrong } from '../errors.mjs';
import { ready } from '../instance.mjs';
import { clientFunctions } from './clients.mjs';
import { chosenFaults } from './faults.mjs';
import { describe, simulationError } from './failure.mjs';
import { parseOptions } from './options.mjs';
import { Scheduler } from './scheduler.mjs';
import { realTime, virtualTime } from './timers.mjs';

/** @import * as api from '../testing.js' */
/** @import { Failure } from '../client/transport.js' */
/** @import { Options } from './options.mjs' */
/** @import { RealTimeUses } from './timers.mjs' */

/** @type {typeof api.simulate} */
export async function simulate(test, given) {
  if (typeof test !== 'function') throw wrong('BAD_ARGUMENT', 'the test to be a function', test);
  const options = parseOptions(given);
  ready();
  const caller = {};
  Error.captureStackTrace?.(caller, simulate);
  const [first, last] = options.seed === undefined ? [1, options.seeds] : [options.seed, options.seed];
  for (let seed = first; seed <= last; seed += 1) {
    const failed = await runSeed(test, seed, options);
    if (!failed) continue;
    // Whoever chose the seed is debugging, and wants each breakpoint and log line once.
    const checksReplay = options.seed === undefined && failed.failure.code === 'test_failed';
    const replays = checksReplay
      ? (await runSeed(test, seed, options))?.recording.file === failed.recording.file
      : undefined;
    throw simulationError(failed, { seed, replays, caller }, options);
  }
}

/**
 * Gives the failure of one run and its recording, or undefined if it passes.
 * @param {(simulation: api.Simulation) => unknown} test
 * @param {number} seed
 * @param {Options} options
 */
async function runSeed(test, seed, { nodes, faults, processes, settings, virtualTimers, timeLimit }) {
  const cluster = attempt(() => new TestRun(seed, nodes, faults, processes, timeLimit * 1000, ...settings));
  try {
    const scheduler = new Scheduler(cluster, virtualTimers ? cluster.unixMillis() : 0);
    /** @type {number | undefined} */
    let latest;
    /** @type {Map<string, number>} The latest operation that failed with each code. */
    const failures = new Map();
    const simulation = createSimulation(scheduler, seed, (operation, failure) => {
      latest = operation;
      if (failure) failures.set(failure.code, operation);
    });
    /** @type {RealTimeUses} */
    const realTimeUses = new Map();
    const failure = await scheduler.run(
      () => test(simulation),
      virtualTimers ? virtualTime(scheduler) : realTime(realTimeUses),
    );
    if (!failure) return undefined;
    const thrown =
      failure.code === 'test_failed' && failure.cause instanceof ClientError
        ? failures.get(failure.cause.code)
        : undefined;
    return { failure, realTimeUses, recording: cluster.record(thrown ?? latest, describe(failure)) };
  } finally {
    cluster.free();
  }
}

/**
 * @param {Scheduler} scheduler
 * @param {number} seed
 * @param {(operation: number, failure: Failure | undefined) => void} onRequestEnd
 * @returns {api.Simulation}
 */
function createSimulation(scheduler, seed, onRequestEnd) {
  /** @type {api.Simulation['sleep']} */
  const sleep = (ms) =>
    new Promise((resolve) => {
      if (!Number.isFinite(ms) || ms < 0)
        throw invalidArgument('the argument of sleep', 'a number of milliseconds, at least 0', ms);
      scheduler.setTimer(ms, resolve);
    });
  return {
    seed,
    sleep,
    now: () => scheduler.now(),
    random: () => scheduler.use((cluster) => cluster.random()),
    ...clientFunctions(scheduler, onRequestEnd),
    ...chosenFaults(scheduler),
    heal: () => new Promise((resolve) => scheduler.heal(resolve)),
  };
}
