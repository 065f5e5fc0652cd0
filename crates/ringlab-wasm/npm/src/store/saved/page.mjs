// Follows the page as it is prerendered, unloaded, cached, frozen and restored. A worker gets none of these events.

import { firstOf } from '../waiting.mjs';

/**
 * @typedef {object} PageListener
 * @property {() => void} [onLeave] The current task may be the page's last. This can be called twice in a row.
 * @property {() => void} [onFreeze] Follows `onLeave` if the browser suspends the page together with its locks.
 * @property {(wasCached: boolean) => void} [onReturn] `wasCached` tells the back/forward cache from a frozen tab.
 */

/** @type {Set<PageListener>} */
const listeners = new Set();
/** @type {string | undefined} The first event of the page's departure. */
let departure;

export const isPage = () => 'document' in globalThis;
export const isLeaving = () => departure !== undefined;

/** Until the user opens a page that it has prerendered, the browser holds back that page's Web Locks and messages. */
export const isPrerendering = () => Boolean(/** @type {any} */ (globalThis.document)?.prerendering);

/**
 * Waits until the user opens a prerendered page, or `signal` aborts.
 * @param {AbortSignal | undefined} signal
 */
export function untilOpened(signal) {
  /** @type {import('../waiting.mjs').Trigger} */
  const opened = (fire) => {
    document.addEventListener('prerenderingchange', fire);
    return () => document.removeEventListener('prerenderingchange', fire);
  };
  return firstOf([opened], signal);
}

/**
 * Adds a listener, and gives a function that removes it.
 * @param {PageListener} listener
 */
export function followPage(listener) {
  // Capturing puts these before the application's listeners. Adding them again has no effect.
  for (const type of ['pagehide', 'freeze']) globalThis.addEventListener?.(type, leave, true);
  for (const type of ['resume', 'visibilitychange', 'pageshow']) globalThis.addEventListener?.(type, restore, true);
  listeners.add(listener);
  return () => listeners.delete(listener);
}

/** @param {Event} event */
function leave({ type, target }) {
  if (target instanceof Element) return;
  departure ??= type;
  for (const listener of [...listeners]) listener.onLeave?.();
  if (type === 'freeze') for (const listener of [...listeners]) listener.onFreeze?.();
}

/** @param {Event} event */
function restore({ type }) {
  if (!departure || (type === 'visibilitychange' && document.hidden)) return;
  const wasCached = departure === 'pagehide';
  departure = undefined;
  for (const listener of [...listeners]) listener.onReturn?.(wasCached);
}
