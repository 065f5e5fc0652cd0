// Makes `page.rs` look like as much of the npm package's `Store` as the tests use.

import init, * as exported from './tab.js';

await init();

export { exported };

const entry = (text) => (text === undefined ? undefined : { text: () => text, json: () => JSON.parse(text) });

function states(follow, convert) {
  return new ReadableStream({
    start: (queue) => void follow((state) => queue.enqueue(convert(state))).catch((error) => queue.error(error)),
  }).getReader();
}

async function* iterate(reader) {
  for (;;) yield (await reader.read()).value;
}

export const Store = {
  async connect(name, { canOwn = true, onDamage } = {}) {
    const page = await exported.Store.connect(name, canOwn, onDamage);
    return {
      get: (key) => page.get(key).then(entry),
      put: (key, value, { ifMatch, context } = {}) =>
        page.put(key, value, ifMatch, context).then(([etag, context]) => ({ etag, context })),
      delete: (key) => page.delete(key),
      increment: (key) => page.increment(key),
      update: (key, change) => page.update(key, (old) => JSON.stringify(change(entry(old)))).then(entry),
      page: (prefix, { limit }) => page.page(prefix, limit).then((keys) => ({ keys, entries: keys.map(entry) })),
      import: (backup) => page.import(backup),
      watch: (key) => iterate(states((report) => page.watch(key, report), entry)),
      watchEntries: (prefix) =>
        iterate(
          states(
            (report) => page.watchEntries(prefix, report),
            (texts) => texts.map(entry),
          ),
        ),
    };
  },
};
