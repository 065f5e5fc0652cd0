// The two ways to answer a test's calls of timers and clocks: in virtual time, or in real time with a note.

/** @import { Interceptor, Name } from './globals.mjs' */
/** @import { Scheduler } from './scheduler.mjs' */

/** @typedef {Map<Name, { stack?: string }>} RealTimeUses The first use of each real timer and clock. */

const DELAY_MAX = 2 ** 31 - 1;

/** Far from the ids of a browser's timers, so that clearing a virtual timer after its run cancels no real one. */
let lastId = 2 ** 30;

/** A virtual timer. It has the methods of Node's timers, and converts to a number like a browser's. */
class Timer {
  #id = (lastId += 1);
  #hasRef = true;
  #isClosed = false;
  #cancel = () => {};
  #scheduler;
  #pending;
  #task;

  /**
   * @param {Scheduler} scheduler
   * @param {Map<number, Timer>} pending The run's timers that have yet to fire, by id.
   * @param {{ fire: () => void, ms: number, repeats: boolean }} task
   */
  constructor(scheduler, pending, task) {
    this.#scheduler = scheduler;
    this.#pending = pending;
    this.#task = task;
    this.refresh();
  }

  refresh() {
    if (this.#isClosed) return this;
    this.#cancel();
    this.#pending.set(this.#id, this);
    this.#cancel = this.#scheduler.setTimer(this.#task.ms, () => {
      this.#pending.delete(this.#id);
      if (this.#task.repeats) this.refresh();
      this.#task.fire();
    });
    return this;
  }

  close() {
    this.#isClosed = true;
    this.#cancel();
    this.#pending.delete(this.#id);
    return this;
  }

  ref() {
    this.#hasRef = true;
    return this;
  }

  unref() {
    this.#hasRef = false;
    return this;
  }

  hasRef() {
    return this.#hasRef;
  }

  [Symbol.toPrimitive]() {
    return this.#id;
  }
}

/**
 * Makes timers and clocks follow the scheduler's time.
 * @param {Scheduler} scheduler
 * @returns {Interceptor}
 */
export function virtualTime(scheduler) {
  /** @type {Map<number, Timer>} */
  const pending = new Map();
  return ({ name, args, real }) => {
    const [first, delay, ...rest] = args;
    switch (name) {
      case 'setTimeout':
      case 'setInterval':
        if (typeof first !== 'function') return real(args);
        return new Timer(scheduler, pending, {
          fire: () => first(...rest),
          ms: clampDelay(delay),
          repeats: name === 'setInterval',
        });
      case 'clearTimeout':
      case 'clearInterval': {
        const timer = first instanceof Timer ? first : pending.get(first);
        return timer ? void timer.close() : real(args);
      }
      case 'AbortSignal.timeout': {
        // The real one reports an invalid delay.
        if (!Number.isFinite(first) || first < 0) return real(args);
        const controller = new AbortController();
        scheduler.setTimer(first, () =>
          controller.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError')),
        );
        return controller.signal;
      }
      case 'Date':
        return real([scheduler.now()]);
      case 'Date.now':
        return scheduler.now();
      case 'performance.now':
        return scheduler.use((cluster) => cluster.now()) / 1000;
    }
  };
}

/**
 * Leaves timers and clocks as they are, and notes the first use of each.
 * @param {RealTimeUses} uses
 * @returns {Interceptor}
 */
export function realTime(uses) {
  return ({ name, args, real, entry }) => {
    if (!uses.has(name) && !name.startsWith('clear')) {
      const use = {};
      Error.captureStackTrace?.(use, entry);
      uses.set(name, use);
    }
    return real(args);
  };
}

/**
 * As in Node, a delay that is out of range or no number is one millisecond.
 * @param {unknown} delay
 */
function clampDelay(delay) {
  const ms = Number(delay);
  return ms >= 1 && ms <= DELAY_MAX ? Math.trunc(ms) : 1;
}
