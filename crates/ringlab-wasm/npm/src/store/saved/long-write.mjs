// Issues the requests of one large transaction in many short tasks.

/** @import { Change } from './database.mjs' */

/** A step takes no further change once it has this much. */
const STEP_FULL = { changes: 256, characters: 1 << 20 };

/**
 * A transaction stays open as long as the callback of one of its requests issues another.
 * @param {Change[]} changes
 * @param {IDBObjectStore} table Any of the transaction's.
 * @param {(part: Change[], isLast: boolean) => void} issue
 * @param {(error: unknown) => void} abort
 */
export function issueInSteps(changes, table, issue, abort) {
  let [position, isInStep] = [0, false];
  const step = () => {
    try {
      // Firefox can end a script at any point, and go on with the page's events. It would commit what has been issued.
      if (isInStep) throw new DOMException('the browser ended a script in the middle of a transaction', 'AbortError');
      isInStep = true;
      const part = partAt(changes, position);
      position += part.length;
      // This request precedes the part, so that the browser stores one part while the page issues the next.
      if (position < changes.length) table.getKey('').onsuccess = step;
      issue(part, position === changes.length);
      isInStep = false;
    } catch (error) {
      abort(error);
    }
  };
  step();
}

/**
 * @param {Change[]} changes
 * @param {number} start
 */
function partAt(changes, start) {
  const part = changes.slice(start, start + STEP_FULL.changes);
  let characters = 0;
  const last = part.findIndex(
    ([, record]) => (characters += typeof record === 'string' ? record.length : 0) >= STEP_FULL.characters,
  );
  return last < 0 ? part : part.slice(0, last + 1);
}
