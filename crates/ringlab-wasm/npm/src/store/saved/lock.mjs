// A store's Web Lock. `Store.open` and `Store.delete` hold it exclusively. The owner that `Store.connect` elects holds it in
// shared mode, so that it can succeed a frozen one without ever taking the lock from `Store.open`.

import { ClientError, invalidArgument } from '../../client/errors.mjs';
import { link } from '../../client/semaphore.mjs';
import { abortable, steppedTimer } from '../waiting.mjs';
import { storageError, storeError } from './errors.mjs';

/** @typedef {{ wait?: boolean, signal?: AbortSignal, isShared?: boolean }} LockOptions */
/** @typedef {() => Promise<unknown>} Unlock */

/** A page that is being reloaded can still hold the lock when its successor starts. */
const GRACE_MS = 1000;
/** Registered, because hot reloading can leave several copies of this module in a page. */
const CLOSING = Symbol.for('ringlab.closing');
/** @type {any} */
const globals = globalThis;

/** @returns {Map<Promise<unknown>, string>} The closes that are under way in this page, with their stores' names. */
const closes = () => (globals[CLOSING] ??= new Map());

/**
 * Makes `lock` wait for `closed`, however long that takes.
 * @param {string} name
 * @param {Promise<unknown>} closed
 */
export function announceClose(name, closed) {
  const forget = () => closes().delete(closed);
  closes().set(closed, name);
  closed.then(forget, forget);
}

/** @param {unknown} name */
export function checkSavable(name) {
  if (typeof name !== 'string' || name === '') throw invalidArgument("a store's name", 'a string such as "shop"', name);
  if (!('indexedDB' in globalThis) || !globalThis.navigator?.locks) {
    throw new ClientError(
      'unsupported',
      'a saved store needs IndexedDB and Web Locks, which browsers have on https and on localhost. Elsewhere, use ' +
        "new Store() and save its export(), or run the server, `ringlab serve`, and use 'ringlab/client'",
    );
  }
}

/**
 * @param {string} name
 * @param {LockOptions} options
 * @returns {Promise<Unlock>}
 */
export async function lock(name, { wait = false, signal, isShared }) {
  const [id, patience] = [`ringlab:${name}`, new AbortController()];
  const mode = isShared ? 'shared' : 'exclusive';
  const unlink = link(signal, patience);
  const cancel = wait ? undefined : steppedTimer(GRACE_MS)(() => patience.abort());
  try {
    const unlock = await requestLock(id, { mode, signal: patience.signal }).catch(async () => {
      const closing = [...closes().keys()].filter((closed) => closes().get(closed) === name);
      await abortable(Promise.allSettled(closing), signal);
      return closing.length > 0 ? lock(name, { signal, isShared }) : requestLock(id, { mode, ifAvailable: true });
    });
    if (unlock) return unlock;
    const problem = isShared
      ? 'is held by Store.open() or Store.delete(), in another tab or in this one, perhaps of an older release; close it there'
      : 'is already open, in another tab or in this one; share it with Store.connect(), close it there';
    throw storeError(name, 'locked', `${problem}, or pass { wait: true }`);
  } catch (cause) {
    throw storageError(name, cause, signal);
  } finally {
    unlink();
    cancel?.();
  }
}

/**
 * Takes a Web Lock. Gives undefined if `ifAvailable` is set and it is not.
 * @param {string} id
 * @param {globalThis.LockOptions} options
 * @param {() => void} [onStolen]
 * @returns {Promise<Unlock | undefined>}
 */
export function requestLock(id, options, onStolen) {
  return new Promise((resolve, reject) => {
    /** @type {((error: unknown) => void) | undefined} */
    let onFailure = reject;
    /** @type {Promise<unknown>} */
    const released = navigator.locks
      .request(id, options, (granted) => {
        onFailure = onStolen;
        return granted ? new Promise((release) => resolve(() => (release(undefined), released))) : resolve(undefined);
      })
      .catch((error) => onFailure?.(error));
  });
}
