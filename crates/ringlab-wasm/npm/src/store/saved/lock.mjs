// A store's Web Lock. `Store.open` and `Store.delete` hold it exclusively. The owner that `Store.connect` elects holds it in
// shared mode, so that it can succeed a frozen one without ever taking the lock from `Store.open`.

import { ClientError, invalidArgument } from '../../client/errors.mjs';
import { link } from '../../client/semaphore.mjs';
import { electionName } from '../tabs/names.mjs';
import { abortable, steppedTimer } from '../waiting.mjs';
import { storageError, storeError } from './errors.mjs';
import { isPrerendering, untilOpened } from './page.mjs';

/** @typedef {{ wait?: boolean, signal?: AbortSignal }} LockOptions */
/** @typedef {() => Promise<unknown>} Unlock */

/** A page that is being reloaded can still hold the lock when its successor starts. */
const GRACE_MS = 1000;
/** What each caller of `lock` is told if it cannot have the lock. */
const REFUSALS = {
  open: 'is already open, in another tab or in this one; share it with Store.connect(), close it there, or pass { wait: true }',
  reload: 'has been opened elsewhere, in another tab or in this one; close it there',
  connect:
    'is held by Store.open() or Store.delete(), in another tab or in this one, perhaps of an older release; close it there',
  // A delete that waits would also erase what is written meanwhile, such as the next user's data.
  delete: "is in use, in another tab or in this one; empty it with a client's clear(), or close it everywhere first",
};
/** Registered, because hot reloading can leave several copies of this module in a page. */
const UNDER_WAY = Symbol.for('ringlab.closing');
/** @type {any} */
const globals = globalThis;
/** @type {Promise<unknown> | undefined} */
let firstQuery;

/** @param {string} name */
const lockName = (name) => `ringlab:${name}`;

/** @returns {Map<Promise<unknown>, string>} The loads and closes that are under way in this page, with their stores' names. */
const underWay = () => (globals[UNDER_WAY] ??= new Map());

/**
 * Makes `lock` wait for a load or a close in this page, however long that takes. React's StrictMode opens a store twice, and
 * can close the first only once it has loaded.
 * @param {string} name
 * @param {Promise<unknown>} done
 */
export function announceBusy(name, done) {
  const forget = () => underWay().delete(done);
  underWay().set(done, name);
  done.then(forget, forget);
}

/** @param {unknown} name */
export function checkSavable(name) {
  if (typeof name !== 'string' || name === '') throw invalidArgument("a store's name", 'a string such as "shop"', name);
  if (!('indexedDB' in globalThis) || !globalThis.navigator?.locks) {
    throw new ClientError(
      'unsupported',
      'a saved store needs IndexedDB and Web Locks, which browsers have on https and on localhost. With server rendering, ' +
        'connect in useEffect or onMounted, which run only in the browser. Elsewhere, use ' +
        "new Store() and save its export(), or run the server, `ringlab serve`, and use 'ringlab/client'",
    );
  }
}

/**
 * @param {string} name
 * @param {keyof typeof REFUSALS} purpose
 * @param {LockOptions} options
 * @returns {Promise<Unlock>}
 */
export async function lock(name, purpose, { wait = false, signal }) {
  if (isPrerendering()) await untilOpened(signal);
  if (signal?.aborted) throw storageError(name, undefined, signal);
  const [id, patience] = [lockName(name), new AbortController()];
  const mode = purpose === 'connect' ? 'shared' : 'exclusive';
  const unlink = link(signal, patience);
  const cancel = wait ? undefined : steppedTimer(GRACE_MS)(() => patience.abort());
  try {
    const unlock = await requestLock(id, { mode, signal: patience.signal }).catch(async () => {
      const busy = [...underWay().keys()].filter((done) => underWay().get(done) === name);
      await abortable(Promise.allSettled(busy), signal);
      return busy.length > 0 ? lock(name, purpose, { signal }) : requestLock(id, { mode, ifAvailable: true });
    });
    if (unlock) return unlock;
    throw storeError(name, 'locked', REFUSALS[purpose]);
  } catch (cause) {
    throw storageError(name, cause, signal);
  } finally {
    unlink();
    cancel?.();
  }
}

/**
 * Gives the locks that are held and awaited, or undefined if that is unknown. A test's stand-in may have only `request`.
 * @returns {Promise<LockManagerSnapshot | undefined>}
 */
export async function queryLocks() {
  try {
    return await navigator.locks.query();
  } catch {
    return undefined;
  }
}

/**
 * Asks the browser whether this page or worker still has both locks of an elected owner. If so, no other has been elected since.
 * @param {string} name
 */
export async function holdsLocks(name) {
  // A page can learn its own client ID only from a lock that no other has.
  const marker = `ringlab-marker:${crypto.randomUUID()}`;
  const held = (await navigator.locks.request(marker, {}, queryLocks))?.held ?? [];
  const ownId = held.find((lock) => lock.name === marker)?.clientId;
  return [lockName(name), electionName(name)].every((id) =>
    held.some((lock) => lock.name === id && lock.clientId === ownId),
  );
}

/**
 * Takes a Web Lock. Gives undefined if `ifAvailable` is set and it is not.
 * @param {string} id
 * @param {globalThis.LockOptions} options
 * @param {() => void} [onStolen]
 * @returns {Promise<Unlock | undefined>}
 */
export async function requestLock(id, options, onStolen) {
  // Chromium checks a page's permission on its first use of locks, and misses an abort that comes during that check.
  // A query gets the check done first.
  if (options.signal) await (firstQuery ??= queryLocks());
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
