// Makes random calls on a store's clients without awaiting any, and compares them with a map that takes one call at a time.

const KEYS = ['a', 'b', 'c'];
const CALLS = 120;
/** A batch of this many operations takes two requests. */
const LARGE_BATCH = 1001;

const backupOf = (entries) =>
  [
    { format: 'ringlab-export', version: 1 },
    ...entries.map(([key, text]) => ({ key, siblings: [{ value: btoa(text) }] })),
    { end: true, keys: entries.length },
  ]
    .map((line) => `${JSON.stringify(line)}\n`)
    .join('');

const entriesIn = (backup) =>
  backup
    .trim()
    .split('\n')
    .slice(1, -1)
    .map((line) => JSON.parse(line))
    .map(({ key, siblings }) => [key, atob(siblings[0].value)]);

/** Gives a line for each call that has seen something else than the map. The store must be empty. */
export async function outOfOrder(clients, seed) {
  let state = seed;
  const random = (limit) => (state = (state * 48_271) % 0x7fff_ffff) % limit;
  const [model, results, wrong] = [new Map(), [], []];
  const all = () => [...model].sort();
  for (let index = 0; index < CALLS; index += 1) {
    const [db, key, value] = [clients[random(clients.length)], KEYS[random(KEYS.length)], String(1000 * index)];
    const expect = (name, result, expected) =>
      result.then((seen) => {
        if (JSON.stringify(seen) !== JSON.stringify(expected)) wrong.push(`${name} ${index}: ${seen}, not ${expected}`);
      });
    const next = (text) => String(Number(text ?? 0) + 1);
    const update = () => {
      model.set(key, next(model.get(key)));
      return db.update(key, (old) => next(old?.text()));
    };
    const get = () =>
      expect(
        'get',
        db.get(key).then((entry) => entry?.text()),
        model.get(key),
      );
    const common = [
      update,
      update,
      get,
      get,
      () => (model.set(key, value), db.put(key, value)),
      () => (model.delete(key), db.delete(key)),
      () => expect('increment', db.increment(key), Number(model.set(key, next(model.get(key))).get(key))),
    ];
    const rare = [
      () => (model.clear(), db.clear()),
      () => {
        model.set(key, value);
        const reads = Array.from({ length: LARGE_BATCH - 1 }, () => ({ op: 'get', key: 'missing' }));
        return db.batch([...reads, { op: 'put', key, value }]);
      },
      () => {
        const replace = random(2) === 0;
        if (replace) model.clear();
        model.set(key, value);
        return db.import(new Blob([backupOf([[key, value]])]), { replace });
      },
      () => {
        const failed = db.import(backupOf([[key, value]]).slice(0, -9), { replace: true }).catch(({ code }) => code);
        return expect('cut import', failed, 'bad_request');
      },
      () =>
        expect(
          'export',
          db.export().then((backup) => entriesIn(backup).sort()),
          all(),
        ),
      () =>
        expect(
          'page',
          db.page().then(({ keys }) => keys),
          [...model.keys()].sort(),
        ),
    ];
    const calls = index === CALLS - 1 ? [rare[4]] : random(5) === 0 ? rare : common;
    results.push(calls[random(calls.length)]());
    if (random(10) === 0) await results[random(results.length)];
  }
  await Promise.all(results);
  return wrong;
}
