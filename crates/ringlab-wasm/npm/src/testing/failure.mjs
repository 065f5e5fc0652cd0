// Reports a failed run: its cause, its seed, and how to replay it and look at it.

import { builtin } from '../host.mjs';

/** @import { Recording } from '#wasm' */
/** @import { Options } from './options.mjs' */
/** @import { Failure } from './scheduler.mjs' */
/** @import { RealTimeUses } from './timers.mjs' */

/** The longest link to print if the run can be saved instead. The dashboard opens up to 64 KiB. */
const PRINTED_LINK_MAX = 8000;
/** Colour codes, which some assertion libraries put in their messages. */
const ANSI_STYLE = new RegExp(`${String.fromCharCode(27)}\\[[\\d;]*m`, 'g');

const FRAME = /^\s+at /;

export class SimulationError extends Error {
  // Node prints the name of an error's class, which the minifier would shorten.
  static name = 'SimulationError';
  #link;
  #recording;

  /**
   * @param {string} message
   * @param {{ failure: Failure, seed: number, recording: Recording, link?: string, file?: string }} details
   */
  constructor(message, { failure, seed, recording, link, file }) {
    super(message, failure.code === 'test_failed' ? { cause: failure.cause } : undefined);
    this.name = 'SimulationError';
    this.code = failure.code;
    this.seed = seed;
    this.file = file;
    this.digest = recording.digest;
    this.#link = link;
    this.#recording = recording.file;
  }

  // These two are getters so that test runners do not print them beside the message.
  get link() {
    return this.#link;
  }

  get recording() {
    return this.#recording;
  }
}

/**
 * Gives the text of a failure, for the error and for the dashboard.
 * @param {Failure} failure
 */
export function describe(failure) {
  if (failure.code !== 'test_failed') return `${failure.reason}.`;
  try {
    const text = /** @type {any} */ (failure.cause)?.message || failure.cause;
    return String(text).replace(ANSI_STYLE, '').trimEnd();
  } catch {
    return 'The test threw a value that has no text.';
  }
}

/**
 * @param {{ failure: Failure, realTimeUses: RealTimeUses, recording: Recording }} run
 * @param {{ seed: number, replays: boolean | undefined, caller: { stack?: string } }} replay `replays` is undefined if that
 *   was not checked. `caller` has the stack of the call of `simulate`.
 * @param {Options} options
 */
export function simulationError(
  { failure, realTimeUses, recording },
  { seed, replays, caller },
  { dashboard, directory },
) {
  const link = recording.fragment && `${dashboard}#${recording.fragment}`;
  const isShort = link !== undefined && link.length <= PRINTED_LINK_MAX;
  const { file, problem } = isShort ? {} : save(recording, seed, directory);
  const lines = [`Seed ${seed} failed: ${describe(failure)}`, '', ...describeRealTime(realTimeUses)];
  if (replays) {
    lines.push(`To replay it, set RINGLAB_SEED=${seed} or pass { seed: ${seed} } to simulate().`);
  } else if (replays === false) {
    lines.push(
      'A second run of this seed behaved differently, so the test depends on more than the seed. ' +
        'Look for Math.random, Date.now, and state that is shared between runs.',
    );
  }
  if (file) {
    lines.push(
      `To see the failed run, start the dashboard (cargo xtask serve in a clone, or with a release npx ringlab dashboard), open ${dashboard} and drop this file on it:`,
      file,
    );
  } else if (link) {
    lines.push(
      'To see the failed run, start the dashboard (cargo xtask serve in a clone, or with a release npx ringlab dashboard) and open:',
      link,
    );
  } else {
    lines.push(`The run is too long for a dashboard link, and ${problem}.`);
  }
  const error = new SimulationError(lines.join('\n'), { failure, seed, recording, link, file });
  const frames = [
    ...(failure.code === 'test_failed' ? applicationFrames(failure.cause, error) : []),
    ...framesOf(caller),
  ];
  if (frames.length > 0) error.stack = [`${error.name}: ${error.message}`, ...frames].join('\n');
  return error;
}

/**
 * Gives the frames of what a test threw that are neither the runtime's nor this package's.
 * @param {unknown} thrown
 * @param {Error} own An error that this package has created.
 */
function applicationFrames(thrown, own) {
  const ownFile = /([^\s(]+):\d+:\d+\)?$/.exec(framesOf(own)[0] ?? '')?.[1];
  return framesOf(thrown).filter(
    (frame) => /:\d+:\d+\)?$/.test(frame) && !/[ (]node:/.test(frame) && !(ownFile && frame.includes(ownFile)),
  );
}

/** @param {any} error */
function framesOf(error) {
  return typeof error?.stack === 'string'
    ? /** @type {string} */ (error.stack).split('\n').filter((line) => FRAME.test(line))
    : [];
}

/** @param {RealTimeUses} uses */
function describeRealTime(uses) {
  if (uses.size === 0) return [];
  return [
    "This may be the cause: the test used timers or clocks that ignore the simulation's virtual time.",
    ...Array.from(uses, ([name, { stack = '' }]) => `  ${name} ${/^\s*(at .*)/m.exec(stack)?.[1] ?? ''}`.trimEnd()),
    'To make them follow it, pass { virtualTimers: true } to simulate().',
    '',
  ];
}

/**
 * @param {Recording} recording
 * @param {number} seed
 * @param {string | undefined} directory
 * @returns {{ file?: string, problem?: string }}
 */
function save({ file: text, digest }, seed, directory) {
  if (text === undefined) return { problem: 'for a file; make the test smaller' };
  const remedy = "Save this error's `recording` as NAME.ringlab, and drop that on the dashboard";
  const [fs, os, path] = [builtin('node:fs'), builtin('node:os'), builtin('node:path')];
  if (!fs) return { problem: `this runtime cannot save it. ${remedy}` };
  try {
    const folder = directory ?? fs.mkdtempSync(path.join(os.tmpdir(), 'ringlab-'));
    const file = path.resolve(folder, `seed-${seed}-${digest}.ringlab`);
    fs.mkdirSync(folder, { recursive: true });
    fs.writeFileSync(file, text);
    return { file };
  } catch (error) {
    return { problem: `it could not be saved (${error}). ${remedy}` };
  }
}
