// The timeouts of a page's calls. They share one timer, and all start again when there is progress, so that a call does not
// time out for being far back in the queue.

import { REAL_TIMERS, timer } from '../waiting.mjs';

/** Time is counted in steps. However long the page is blocked or frozen, that uses up only one. */
const STEPS_MIN = 8;
const STEP_MS_MAX = 1000;

export class Timeouts {
  /** @type {Set<{ ms: number, waitedMs: number | undefined, fire: () => void }>} A wait counts from the next step. */
  #waits = new Set();
  #hasProgressed = false;
  #stepMs = Infinity;
  #cancelStep = () => {};

  /**
   * Calls `fire` after `ms` without progress. Gives a function that cancels this.
   * @param {number} ms
   * @param {() => void} fire
   */
  add(ms, fire) {
    if (ms === Infinity) return () => {};
    const wait = { ms, waitedMs: undefined, fire };
    this.#waits.add(wait);
    this.#schedule(ms);
    return () => void this.#waits.delete(wait);
  }

  noteProgress() {
    this.#hasProgressed = true;
  }

  /** @param {number} timeout */
  #schedule(timeout) {
    const ms = Math.min(timeout / STEPS_MIN, STEP_MS_MAX);
    if (ms >= this.#stepMs) return;
    this.#cancelStep();
    [this.#stepMs, this.#cancelStep] = [ms, timer(REAL_TIMERS, ms)(() => this.#step())];
  }

  #step() {
    const [elapsed, hasProgressed] = [this.#stepMs, this.#hasProgressed];
    [this.#stepMs, this.#hasProgressed] = [Infinity, false];
    for (const wait of this.#waits) {
      wait.waitedMs = hasProgressed || wait.waitedMs === undefined ? 0 : wait.waitedMs + elapsed;
      if (wait.waitedMs < wait.ms) this.#schedule(wait.ms);
      else if (this.#waits.delete(wait)) wait.fire();
    }
  }
}
