// Gives Rust the states of a watch, and also the failures that the watch outlasts.

/** @typedef {AsyncGenerator<unknown, void, undefined>} States */
/** @typedef {{ value?: unknown, error?: unknown, done?: boolean }} Step */

export class Follower {
  #writes;
  #start;
  /** @type {States | undefined} */
  #states;
  #isReading = false;
  /** @type {Step | undefined} */
  #step;
  /** The number of writes that had begun when `#step` arrived. */
  #writesBefore = 0;
  #wake = () => {};

  /**
   * @param {{ begun: number }} writes
   * @param {(onError: (error: unknown) => void) => States} start
   */
  constructor(writes, start) {
    this.#writes = writes;
    this.#start = start;
  }

  /** Gives the next step, if there is one. Otherwise `ready` waits for it. */
  take() {
    const step = this.#step;
    this.#step = undefined;
    if (!step || step.error || step.done || this.#writesBefore === this.#writes.begun) return step;
    // Rust was busy elsewhere, and may have written something newer meanwhile. A new watch starts with the current state.
    this.stop();
    return undefined;
  }

  /** @returns {Promise<void>} */
  ready() {
    if (!this.#isReading) {
      this.#isReading = true;
      this.#states ??= this.#start((error) => this.#arrive({ error }));
      const end = (/** @type {Step} */ step) => {
        this.#isReading = false;
        this.#arrive(step);
      };
      this.#states.next().then(end, (error) => end({ error }));
    }
    return new Promise((resolve) => (this.#wake = resolve));
  }

  stop() {
    this.#states?.return();
    this.#states = undefined;
  }

  /** @param {Step} step */
  #arrive(step) {
    [this.#step, this.#writesBefore] = [step, this.#writes.begun];
    this.#wake();
  }
}
