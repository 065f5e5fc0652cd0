// Runs a test in virtual time. Each turn delivers one response or timer and lets the test's promises run
// until all of them wait again. Only then does the clock move, so real time never decides an order.

import { RingError, attempt } from '../errors.mjs';
import { intercept } from './globals.mjs';
import { inAdjacentTasks } from '../host.mjs';

/** @import { RawOperation, RawResponse, TestRun } from '#wasm' */
/** @import { Interceptor } from './globals.mjs' */

/**
 * Why a run failed.
 * @typedef {{ code: 'test_failed', cause: unknown }
 *   | { code: 'outside_simulation' | 'limit_exceeded', reason: string }} Failure
 * @typedef {{ at: number, fire: () => void }} Timer
 */

/** Ends a loop that sleeps without a request. The cluster limits the number of requests. */
const TIMERS_FIRED_MAX = 100_000;

const ADVICE =
  "Wait with the simulation's sleep(), or with the global timers under the option `virtualTimers`, " +
  'and do file and network I/O before simulate()';
const STUCK =
  'The test waits for a promise that no request or sleep of the simulation will settle. ' +
  `It is either deadlocked or waiting for something outside the simulation. ${ADVICE}`;
const OUTSIDE = `The test was resumed by something outside the simulation, which a seed cannot replay. ${ADVICE}`;
const FULL =
  'The run exceeded its limit of 10,000 requests and faults, or 32 MiB of keys and values. ' +
  'Look for a loop that never ends, or make the test smaller';

export class Scheduler {
  #cluster;
  #timeLimit;
  /** @type {Timer[]} Latest first. Timers with the same time fire in the order they were set. */
  #timers = [];
  #timersFired = 0;
  /** @type {Map<number, (response: RawResponse) => void>} */
  #awaited = new Map();
  #isInTurn = false;
  #hasEnded = false;
  /** Whether `run` has returned, after which the cluster is freed. */
  #isClosed = false;
  /** @type {Failure | undefined} */
  #failure;

  /**
   * @param {TestRun} cluster
   * @param {{ timeLimit: number, startTime: number }} times In milliseconds. `now` counts from `startTime`.
   */
  constructor(cluster, { timeLimit, startTime }) {
    this.#cluster = cluster;
    this.#timeLimit = timeLimit;
    this.startTime = startTime;
  }

  /**
   * Runs a test to its end. Whatever it has left running never continues.
   * @param {() => unknown} test
   * @param {Interceptor} interceptor Answers its calls of the global timers and clocks.
   * @returns {Promise<Failure | undefined>}
   */
  async run(test, interceptor) {
    /** @type {(() => void) | undefined} */
    let next = () => {
      (async () => test())().then(
        () => this.#finish(undefined),
        (cause) => this.#finish({ code: 'test_failed', cause }),
      );
    };
    while (next) {
      await this.#turn(next, interceptor);
      next = this.#hasEnded ? undefined : this.#guard(() => this.#nextEvent());
    }
    this.#isClosed = true;
    return this.#failure;
  }

  /**
   * Lets the test use the cluster.
   * @template T
   * @param {(cluster: TestRun) => T} action
   * @returns {T}
   */
  use(action) {
    if (this.#isClosed) {
      throw new RingError(
        'FREED',
        'this run of the simulation has ended; create clients inside the test, and await all that it starts',
      );
    }
    this.checkTurn();
    return action(this.#cluster);
  }

  /** Gives the virtual time in whole milliseconds. */
  now() {
    return this.startTime + Math.floor(this.use((cluster) => cluster.now()) / 1000);
  }

  /** Ends the faults. */
  heal() {
    this.#guard(() => this.use((cluster) => cluster.heal()));
  }

  /**
   * Calls `fire` after virtual milliseconds, and gives a function that cancels this.
   * @param {number} ms
   * @param {() => void} fire
   */
  setTimer(ms, fire) {
    if (this.#failure) return () => {};
    const timer = { at: this.use((cluster) => cluster.now()) + Math.ceil(ms * 1000), fire };
    const earlier = this.#timers.findIndex(({ at }) => at <= timer.at);
    this.#timers.splice(earlier < 0 ? this.#timers.length : earlier, 0, timer);
    return () => {
      const index = this.#timers.lastIndexOf(timer);
      if (index >= 0) this.#timers.splice(index, 1);
    };
  }

  /**
   * Sends a call, and gives the number of its first operation. Once the run has failed, the call never
   * ends, because an error would keep a retry loop running.
   * @param {string} client
   * @param {RawOperation[]} operations
   * @param {(response: RawResponse) => void} onResponse
   */
  send(client, operations, onResponse) {
    const number = this.#failure
      ? undefined
      : this.#guard(() => this.use((cluster) => cluster.send(client, operations)));
    if (number === undefined) return 0;
    this.#awaited.set(number, onResponse);
    return number;
  }

  /**
   * Stops waiting for a response. The cluster still runs the call.
   * @param {number} number
   */
  abandon(number) {
    this.#awaited.delete(number);
  }

  /** Fails the run if the test is running outside a turn. Returns whether the run goes on. */
  checkTurn() {
    if (!this.#isInTurn) this.#end({ code: 'outside_simulation', reason: OUTSIDE });
    return !this.#hasEnded;
  }

  /**
   * @param {() => void} event
   * @param {Interceptor} interceptor
   * @returns {Promise<void>}
   */
  #turn(event, interceptor) {
    return new Promise((resolve) => {
      let restoreGlobals = () => {};
      inAdjacentTasks(
        () => {
          this.#isInTurn = true;
          restoreGlobals = intercept(interceptor);
          try {
            if (!this.#hasEnded) event();
          } catch (cause) {
            // The callback of a timer threw.
            this.#finish({ code: 'test_failed', cause });
          }
        },
        () => {
          restoreGlobals();
          this.#isInTurn = false;
          resolve();
        },
      );
    });
  }

  /** Advances the clock to the next event that the test waits for, or ends the run if there is none. */
  #nextEvent() {
    const limit = this.#timeLimit * 1000;
    const timer = this.#timers.at(-1);
    const timerAt = timer?.at ?? Infinity;
    if (this.#awaited.size === 0 && !timer) return this.#end({ code: 'outside_simulation', reason: STUCK });
    while (this.#awaited.size > 0 || timerAt <= limit) {
      const response = this.#cluster.advance(Math.min(timerAt, limit));
      if (!response) break;
      const deliver = this.#awaited.get(response.number);
      this.#awaited.delete(response.number);
      if (deliver) return () => deliver(response);
    }
    if (timerAt > limit) {
      const reason = `The test did not end within ${this.#timeLimit} ms of virtual time. Look for a loop that never ends, or raise \`timeLimit\``;
      return this.#end({ code: 'limit_exceeded', reason });
    }
    this.#timersFired += 1;
    if (this.#timersFired > TIMERS_FIRED_MAX) {
      const reason =
        'The test slept more than 100,000 times, counting its timers. Look for a loop or an interval that never ends, or sleep for longer';
      return this.#end({ code: 'limit_exceeded', reason });
    }
    return this.#timers.pop()?.fire;
  }

  /**
   * Calls into the wasm, and ends the run if its log is full.
   * @template T
   * @param {() => T} action
   */
  #guard(action) {
    try {
      return attempt(action);
    } catch (error) {
      if (!(error instanceof RingError && error.code === 'FULL')) throw error;
      return this.#end({ code: 'limit_exceeded', reason: FULL });
    }
  }

  /** @param {Failure | undefined} failure */
  #finish(failure) {
    if (this.checkTurn()) this.#end(failure);
  }

  /**
   * The first end counts.
   * @param {Failure | undefined} failure
   * @returns {undefined}
   */
  #end(failure) {
    if (!this.#hasEnded) this.#failure = failure;
    this.#hasEnded = true;
  }
}
