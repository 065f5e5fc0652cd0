// Runs long work without blocking the page. The work is a generator, which yields wherever it can be interrupted.

import { aborted } from '../client/errors.mjs';
import { nextTask } from '../host.mjs';
import { isFailure } from './reply.mjs';

/** @import { Failed, Request } from '../client/transport.js' */

/**
 * @template T
 * @typedef {Generator<number | void, T, void>} Steps A step may yield how much of the work is done, from 0 to 1.
 */

/** How long the work goes on before other tasks get a turn. */
const TASK_MS = 8;

/**
 * Runs all steps without a pause.
 * @template T
 * @param {Steps<T>} steps
 */
export function runAtOnce(steps) {
  for (;;) {
    const step = steps.next();
    if (step.done) return step.value;
  }
}

/**
 * Runs the steps in short tasks, the first of them at once. Gives a failure of the binding as a result.
 * @template T
 * @param {Steps<T>} steps
 * @param {Pick<Request, 'signal' | 'onProgress'>} request
 * @returns {Promise<(T & { error?: undefined }) | Failed>}
 */
export async function runInTasks(steps, { signal, onProgress }) {
  try {
    while (!signal?.aborted) {
      const taskEnd = performance.now() + TASK_MS;
      let step;
      do {
        step = steps.next();
        if (step.done) return /** @type {T & {}} */ (step.value);
      } while (performance.now() < taskEnd);
      onProgress?.(step.value ?? undefined);
      await nextTask();
    }
    return { error: aborted(signal, false) };
  } catch (error) {
    if (isFailure(error)) return { error };
    throw error;
  } finally {
    steps.return(/** @type {T} */ (undefined));
  }
}
