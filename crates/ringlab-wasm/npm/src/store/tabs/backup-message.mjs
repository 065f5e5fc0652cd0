// Gives a backup the form in which it goes to an owner in another page: bytes, or a `Blob` if it is long. Every tab would
// otherwise copy a long one out of the message, in one task.

import { encoder } from '../../client/text.mjs';
import { chunksOf, isFile } from '../backup.mjs';
import { runAtOnce } from '../steps.mjs';

/** @import { Steps } from '../steps.mjs' */
/** @import { Task } from './protocol.js' */

const INLINE_LENGTH_MAX = 1 << 20;

/** @param {Task} task */
export const hasLongBackup = (task) =>
  task.method === 'import' && !isFile(task.backup) && task.backup.length > INLINE_LENGTH_MAX && canSendBlobs();

/** A message cannot carry the `Blob` of jsdom. */
function canSendBlobs() {
  try {
    return structuredClone(new Blob()) instanceof Blob;
  } catch {
    return false;
  }
}

/**
 * @param {Task} task
 * @returns {Steps<{ task: Task }>}
 */
export function* portableSteps(task) {
  if (task.method !== 'import' || isFile(task.backup)) return { task };
  const { backup } = task;
  if (!hasLongBackup(task))
    return { task: { ...task, backup: typeof backup === 'string' ? encoder.encode(backup) : backup } };
  const parts = [];
  for (const [chunk] of chunksOf(backup, INLINE_LENGTH_MAX)) {
    parts.push(new Blob([/** @type {BlobPart} */ (chunk)]));
    yield;
  }
  return { task: { ...task, backup: new Blob(parts) } };
}

/** @param {Task} task */
export const portable = (task) => (task.method === 'import' ? runAtOnce(portableSteps(task)).task : task);
