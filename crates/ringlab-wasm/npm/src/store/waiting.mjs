// Waits that end with a timer or a signal.

import { TIMEOUT_MAX } from '../client/arguments.mjs';
import { aborted } from '../client/errors.mjs';
import { builtin } from '../host.mjs';

/** @import { Failed, Request } from '../client/transport.js' */

/** @typedef {{ setTimeout: (callback: () => void, ms: number) => unknown, clearTimeout: (timer: any) => void }} Timers */
/** @typedef {(fire: () => void) => () => void} Trigger Starts to wait for something, and gives a function that cancels this. */

/** @type {Timers} Copied when the module loads, before a test installs fake ones. */
export const REAL_TIMERS = { ...(builtin('node:timers') ?? { setTimeout, clearTimeout }) };
const TIMEOUT_STEPS = 4;

/**
 * @param {Timers} timers
 * @param {number} ms
 * @returns {Trigger}
 */
export function timer({ setTimeout, clearTimeout }, ms) {
  return (fire) => {
    const id = setTimeout(fire, Math.min(Math.max(Math.ceil(ms), 0), TIMEOUT_MAX));
    return () => clearTimeout(id);
  };
}

/**
 * A timer that runs in steps. However long the page is blocked or frozen, that uses up only one, so an answer that has
 * arrived meanwhile comes first.
 * @param {number} ms
 * @returns {Trigger}
 */
export function steppedTimer(ms) {
  return (fire) => {
    const step = timer(REAL_TIMERS, ms / TIMEOUT_STEPS);
    let steps = 0;
    let cancel = step(function next() {
      steps += 1;
      if (steps < TIMEOUT_STEPS) cancel = step(next);
      else fire();
    });
    return () => cancel();
  };
}

/**
 * Waits until a trigger fires or `signal` aborts, and then cancels them all.
 * @param {Trigger[]} triggers
 * @param {AbortSignal} [signal]
 * @returns {Promise<void>}
 */
export function firstOf(triggers, signal) {
  return new Promise((resolve) => {
    if (signal?.aborted) return resolve();
    const fire = () => {
      for (const cancel of cancels) cancel();
      signal?.removeEventListener('abort', fire);
      resolve();
    };
    const cancels = triggers.map((start) => start(fire));
    signal?.addEventListener('abort', fire);
  });
}

/**
 * Gives the result of `promise`, or a failure if the request times out or is aborted first.
 * @template T
 * @param {Promise<T>} promise
 * @param {Pick<Request, 'timeout' | 'signal'>} request
 * @param {() => { message: string, mayBeStored: boolean }} describe What has taken too long.
 * @returns {Promise<T | Failed>}
 */
export async function within(promise, { timeout, signal }, describe) {
  let hasSettled = false;
  /** @type {Trigger} */
  const settled = (fire) => {
    const settle = () => {
      hasSettled = true;
      fire();
    };
    promise.then(settle, settle);
    return () => {};
  };
  await firstOf(timeout === Infinity ? [settled] : [settled, steppedTimer(timeout)], signal);
  if (hasSettled) return promise;
  const { message, mayBeStored } = describe();
  return { error: signal?.aborted ? aborted(signal, mayBeStored) : { code: 'timeout', message, mayBeStored } };
}

/**
 * Rejects with the reason of `signal`, unless `promise` settles first.
 * @template T
 * @param {Promise<T>} promise
 * @param {AbortSignal | undefined} signal
 * @returns {Promise<T>}
 */
export function abortable(promise, signal) {
  return new Promise((resolve, reject) => {
    const abort = () => reject(signal?.reason);
    if (signal?.aborted) abort();
    signal?.addEventListener('abort', abort);
    promise.then(resolve, reject).then(() => signal?.removeEventListener('abort', abort));
  });
}
