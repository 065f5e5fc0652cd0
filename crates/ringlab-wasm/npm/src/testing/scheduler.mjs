// Runs a test in virtual time. Each turn delivers one response or timer and lets the test's promises run
// until all of them wait again. Only then does the clock move, so real time never decides an order.
// The wasm decides which event is next, and enforces the limits of a run.

import { RingError, attempt } from '../errors.mjs';
import { intercept } from './globals.mjs';
import { inAdjacentTasks } from '../host.mjs';
import { ClientProcess } from './process.mjs';
import { catchRejections } from './rejections.mjs';

/** @import { ChosenClientFault, ChosenFault, RawOperation, RawResponse, TestRun } from '#wasm' */
/** @import { Interceptor } from './globals.mjs' */

/**
 * Why a run failed.
 * @typedef {{ code: 'test_failed', cause: unknown }
 *   | { code: 'outside_simulation' | 'limit_exceeded', reason: string }} Failure
 */

const ADVICE =
  "Wait with the simulation's sleep(), or with the global timers under the option `virtualTimers`, " +
  'and do file and network I/O before simulate()';
const OUTSIDE = `The test was resumed by something outside the simulation, which a seed cannot replay. ${ADVICE}`;

export class Scheduler {
  #cluster;
  /** @type {Map<number, () => void>} */
  #timers = new Map();
  /** @type {Map<number, (response: RawResponse) => void>} */
  #awaited = new Map();
  /** @type {Map<string, ClientProcess>} The current process of each client's name. */
  #processes = new Map();
  #isInTurn = false;
  #hasEnded = false;
  /** Whether `run` has returned, after which the cluster is freed. */
  #isClosed = false;
  /** @type {Failure | undefined} */
  #failure;

  /**
   * @param {TestRun} cluster
   * @param {number} startTime The milliseconds from which `now` counts.
   */
  constructor(cluster, startTime) {
    this.#cluster = cluster;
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

  /** @param {ChosenFault} fault */
  inject(fault) {
    this.#guard(() => this.use((cluster) => cluster.inject(fault)));
  }

  /**
   * Gives the process of the clients with this name.
   * @param {string} name
   */
  connect(name) {
    this.use((cluster) => cluster.connect(name));
    const process = this.#processes.get(name) ?? new ClientProcess(name);
    this.#processes.set(name, process);
    return process;
  }

  /**
   * @param {string} name
   * @param {ChosenClientFault} fault
   */
  injectClient(name, fault) {
    this.#guard(() => this.use((cluster) => cluster.injectClient(name, fault)));
    if (fault === 'crash') this.#crash(name);
  }

  /**
   * Fails the test with the error of one of its tasks, even if it has ended in this turn.
   * @param {unknown} cause
   */
  fail = (cause) => {
    this.checkTurn();
    this.#failure ??= { code: 'test_failed', cause };
    this.#hasEnded = true;
  };

  /**
   * Ends the faults, and calls `onRecovery` once the cluster has recovered.
   * @param {() => void} onRecovery
   */
  heal(onRecovery) {
    const id = this.#guard(() => this.use((cluster) => cluster.heal()));
    if (id !== undefined) this.#timers.set(id, onRecovery);
    else if (!this.#failure) onRecovery();
  }

  /**
   * Calls `fire` after virtual milliseconds, and gives a function that cancels this. So does a crash of `owner`.
   * @param {number} ms
   * @param {() => void} fire
   * @param {ClientProcess} [owner]
   */
  setTimer(ms, fire, owner) {
    const task = ClientProcess.current();
    const process = owner ?? task;
    if (this.#failure || process?.hasCrashed) return () => {};
    const id = this.use((cluster) => cluster.setTimer(Math.ceil(ms * 1000)));
    const cancel = () => {
      forget?.();
      if (this.#timers.delete(id) && !this.#isClosed) this.#cluster.cancelTimer(id);
    };
    const forget = process?.onCrash(cancel);
    this.#timers.set(id, () => {
      forget?.();
      if (task) task.run(fire);
      else fire();
    });
    return cancel;
  }

  /**
   * Sends a call, and gives the number of its first operation. Once the run has failed, the call never
   * ends, because an error would keep a retry loop running. Nor does the call of a client that has crashed.
   * @param {ClientProcess} client
   * @param {RawOperation[]} operations
   * @param {(response: RawResponse) => void} onResponse
   */
  send(client, operations, onResponse) {
    const number =
      this.#failure || client.hasCrashed
        ? undefined
        : this.#guard(() => this.use((cluster) => cluster.send(client.name, operations)));
    if (number === undefined) return 0;
    this.#awaited.set(number, onResponse);
    return number;
  }

  /**
   * Stops waiting for a response. The cluster still runs the call.
   * @param {number} number
   */
  abandon(number) {
    if (this.#awaited.delete(number) && !this.#isClosed) this.#cluster.abandon(number);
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
      let restoreListeners = () => {};
      inAdjacentTasks(
        () => {
          this.#isInTurn = true;
          restoreGlobals = intercept(interceptor);
          restoreListeners = catchRejections(this.fail);
          try {
            if (!this.#hasEnded) event();
          } catch (cause) {
            // The callback of a timer threw.
            this.#finish({ code: 'test_failed', cause });
          }
        },
        () => {
          restoreGlobals();
          restoreListeners();
          this.#isInTurn = false;
          resolve();
        },
      );
    });
  }

  /** Advances the clock to the next event that the test waits for, and gives the function that delivers it. */
  #nextEvent() {
    const event = this.#cluster.advance();
    if (typeof event === 'string') return () => this.#crash(event);
    if (typeof event === 'number') {
      const fire = this.#timers.get(event);
      this.#timers.delete(event);
      return fire;
    }
    const deliver = this.#awaited.get(event.number);
    this.#awaited.delete(event.number);
    return () => deliver?.(event);
  }

  /** @param {string} name */
  #crash(name) {
    const process = this.#processes.get(name);
    this.#processes.delete(name);
    process?.crash();
  }

  /**
   * Calls into the wasm, and ends the run if that says it cannot go on.
   * @template T
   * @param {() => T} action
   */
  #guard(action) {
    try {
      return attempt(action);
    } catch (error) {
      if (!(error instanceof RingError)) throw error;
      // The first three codes never reach the test, so the declarations leave them out.
      switch (/** @type {string} */ (error.code)) {
        case 'STUCK':
          return this.#end({ code: 'outside_simulation', reason: `${error.message}. ${ADVICE}` });
        case 'STUCK_AFTER_CRASH':
          return this.#end({ code: 'outside_simulation', reason: error.message });
        case 'TIME_LIMIT':
          return this.#end({ code: 'limit_exceeded', reason: `${error.message}, or raise \`timeLimit\`` });
        case 'FULL':
          return this.#end({ code: 'limit_exceeded', reason: error.message });
        default:
          throw error;
      }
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
