// Holds all that a reload restores as one value in the tab's storage. Its parts are texts, which the app and the
// views that are downloaded on demand set by name.
/* global ringlabLoader */
{
  const ITEM = 'ringlab-session';
  /** The parts that outlast a visit to another page. The others describe the screen of one history entry. */
  const LASTING = ['runs', 'keys', 'plan', 'plan-prefix'];
  const currentEntry = () => String(history.state).split(' ')[0];
  const isReload = () => performance.getEntriesByType('navigation').some((it) => 'type' in it && it.type === 'reload');

  /** Removes the separate items that releases up to 2.0.0 kept, and returns them as parts. */
  const takeOlderItems = () => {
    const take = (/** @type {string} */ name) => {
      const text = sessionStorage.getItem(`ringlab-${name}`) ?? undefined;
      sessionStorage.removeItem(`ringlab-${name}`);
      return text;
    };
    const [entry, fragment] = [currentEntry(), location.hash.slice(1)];
    const [left, time] = JSON.parse(take('time') ?? 'null') ?? [];
    return {
      entry,
      // The worker reads this as a run with branches that another release has saved.
      runs: take('timeline')?.startsWith(`${entry} ${fragment} `) ? `${entry} branched older` : undefined,
      time: left === fragment ? String(time) : undefined,
      keys: take('keys'),
      plan: take('plan'),
      'plan-prefix': take('plan-prefix'),
    };
  };

  /** @type {Record<string, string | undefined>} */
  let parts = {};
  /** @type {Storage | undefined} */
  let storage;

  const save = () => {
    const kept = Object.entries({ ...parts, entry: currentEntry(), state: history.state ?? undefined });
    const count = kept.length;
    // If there is no room, the largest parts are left out first.
    for (kept.sort(([, one = ''], [, other = '']) => one.length - other.length); kept.length > 0; kept.pop()) {
      try {
        storage?.setItem(ITEM, JSON.stringify(Object.fromEntries(kept)));
        break;
      } catch {
        storage?.removeItem(ITEM);
      }
    }
    return kept.length === count;
  };

  try {
    storage = sessionStorage;
    const text = storage.getItem(ITEM);
    parts = text ? JSON.parse(text) : takeOlderItems();
    // Chromium drops the history entry's state if the address is rewritten while a reload waits for the server.
    if (history.state === null && parts.state && isReload()) history.replaceState(parts.state, '');
    const isOtherEntry = parts.entry !== currentEntry();
    if (isOtherEntry) parts = Object.fromEntries(LASTING.map((name) => [name, parts[name]]));
    // Without this save, a reload before the app starts would give this entry the state of the previous one.
    if (!text || isOtherEntry) save();
  } catch {
    // A frame may be denied storage. The parts then last as long as the page.
  }

  ringlabLoader.session = { get: (name) => parts[name], set: (name, text) => void (parts[name] = text), save };
}
