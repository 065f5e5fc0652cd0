// Gives the event loop a turn now and then, so that a client that polls cannot starve the timer that it is waiting for, and a
// long listing cannot block the page.

import { inAdjacentTasks } from '../host.mjs';

const REQUESTS_PER_TASK = 256;
const KEYS_PER_REQUEST = 3;
/**
 * A fake clock does not wait for a real task, and runs on without the caller. So under fake timers only a loop that is
 * almost certainly polling has to wait.
 */
const REQUESTS_PER_TASK_UNDER_FAKE_TIMERS = 50_000;
const { setTimeout: initialSetTimeout } = globalThis;

/** The fake timers of Jest and Vitest have a `clock`. Others are recognized if they came after this module. */
const hasFakeTimers = () => setTimeout !== initialSetTimeout || 'clock' in setTimeout;

export class Pacer {
  #requests = 0;
  /** @type {Promise<void> | undefined} Resolves in the next task, and resets the count. */
  #nextTask;

  /** Counts a request, and gives what its response has to wait for, if anything. One with many keys counts as several. */
  count(keys = 0) {
    this.#requests += 1 + Math.floor(keys / KEYS_PER_REQUEST);
    if (this.#requests < REQUESTS_PER_TASK) return undefined;
    this.#nextTask ??= new Promise((resolve) => {
      const reset = () => {
        [this.#requests, this.#nextTask] = [0, undefined];
        resolve();
      };
      inAdjacentTasks(reset, () => {});
    });
    return this.#requests < REQUESTS_PER_TASK_UNDER_FAKE_TIMERS && hasFakeTimers() ? undefined : this.#nextTask;
  }
}
