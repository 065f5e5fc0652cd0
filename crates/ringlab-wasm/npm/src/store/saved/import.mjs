// A client's import into a saved store. It is committed first, in one transaction, and only then takes effect in memory. So a
// failure at any point leaves both as they were.

import { aborted } from '../../client/errors.mjs';
import { link } from '../../client/semaphore.mjs';
import { Draft, isFile, readFile } from '../backup.mjs';
import { runInTasks } from '../steps.mjs';
import { abortable } from '../waiting.mjs';
import { storageError, storeError, toFailure } from './errors.mjs';
import { followPage } from './page.mjs';
import { exceedsQuota } from './quota.mjs';

/** @import { ImportResult, Request } from '../../client/transport.js' */
/** @import { Backend } from '../backend.mjs' */
/** @import { ImportTask } from '../transport.mjs' */
/** @import { SavedStore } from './saved.mjs' */

const NO_ROOM =
  "has no room for the backup within this site's quota. The browser needs that room beside the present data; free disk " +
  'space, or delete keys first';
const LEFTOVERS =
  'The browser may count the failed attempt too. If other writes now fail, free disk space; or save export() to a file, ' +
  "clear this site's data in the browser's settings, and import that file";
/** Roughly how much of an import's time goes to applying it in memory. The rest is IndexedDB's. */
const DRAFT_SHARE = 0.15;

/**
 * No client may write meanwhile.
 * @param {Backend} backend
 * @param {SavedStore} saved
 * @param {ImportTask} task
 * @param {Request} request
 * @returns {Promise<ImportResult>}
 */
export async function importSaved(backend, saved, { backup, mode, clear }, { signal, onProgress, durability }) {
  const [{ name, writer }, cluster, draft, stop] = [saved, backend.cluster(), new Draft(), new AbortController()];
  const unlink = link(signal, stop);
  // A page that is suspended in the middle of a transaction would keep the next owner from loading the store.
  const unfollow = followPage({ onLeave: () => stop.abort() });
  /** @type {(from: number, to: number) => import('./database.mjs').Pacing} */
  const pacing = (from, to) => ({
    signal: stop.signal,
    onProgress: (fraction = 0) => onProgress?.(from + (to - from) * fraction),
  });
  const problem = 'is importing a backup; await that, or write through a client, which waits for it';
  const allowWrites = writer.refuseWrites(storeError(name, 'unavailable', problem));
  try {
    const file = isFile(backup) ? await abortable(readFile(backup), stop.signal) : { data: backup, error: undefined };
    if (file.error) return file;
    await abortable(Promise.resolve(writer.busy), stop.signal);
    const { error } = await runInTasks(
      draft.steps(() => backend.cluster(), file.data, mode, true),
      pacing(0, DRAFT_SHARE),
    );
    stop.signal.throwIfAborted();
    if (error) return { error };
    if (await abortable(exceedsQuota(draft.records, pacing(DRAFT_SHARE, DRAFT_SHARE)), stop.signal))
      return { error: toFailure(storeError(name, 'disk_full', NO_ROOM), false) };
    return await writer.writeImport(draft.records, clear, { ...pacing(DRAFT_SHARE, 1), durability }, (isAttached) => {
      if (!isAttached) throw interruption(name);
      backend.watches.wakeAll();
      return { imported: draft.finish(cluster) };
    });
  } catch (/** @type {any} */ cause) {
    if (cause?.code === 'TRAPPED' || cause?.code === 'FREED') throw cause;
    if (stop.signal.aborted && (cause === stop.signal.reason || cause.cause === stop.signal.reason))
      return {
        error: signal?.aborted ? aborted(signal, Boolean(cause?.mayBeStored)) : toFailure(interruption(name), true),
      };
    const error = storageError(name, cause);
    if (error.code !== 'disk_full') return { error: toFailure(error, error.mayBeStored) };
    return { error: toFailure(storeError(name, 'disk_full', `${NO_ROOM}. ${LEFTOVERS}`), error.mayBeStored) };
  } finally {
    allowWrites();
    unfollow();
    unlink();
    await runInTasks(draft.freeSteps(), { onProgress: () => onProgress?.() });
  }
}

/**
 * It counts as in doubt, like any write whose owner has gone. Otherwise the page would send it again, after its later calls.
 * @param {string} name
 */
function interruption(name) {
  const problem =
    'was closed, or the page that owns it was closed or suspended, during the import; import the backup again';
  return storeError(name, 'unavailable', problem, { mayBeStored: true });
}
