// The promises and advice of docs/guides/recipes.md. Each test takes something like a `Simulation`, and the recipe's module.

import { equal, fails, ok } from './assert.mjs';

const FAILED = Symbol('failed');

const times = (count, task) => Promise.all(Array.from({ length: count }, (_, index) => task(index)));

/** Gives `FAILED` in place of an error of the client. */
const attempt = (promise) =>
  promise.catch((error) => {
    if (error.name !== 'ClientError') throw error;
    return FAILED;
  });

export const RECIPE_TESTS = {
  async sessions(sim, { logIn, currentUser, renew, logOut }) {
    const ended = [];
    await times(3, async (user) => {
      const [db, other] = [sim.connect(), sim.connect()];
      const id = await attempt(logIn(db, user));
      if (id === FAILED) return;
      ok([user, FAILED].includes(await attempt(currentUser(other, id))));
      ok([true, FAILED].includes(await attempt(renew(other, id))));
      ok([user, FAILED].includes(await attempt(currentUser(other, id))));
      const renewal = user === 0 && attempt(renew(other, id));
      while ((await attempt(logOut(db, id))) === FAILED) await sim.sleep(100);
      await renewal;
      ok([false, FAILED].includes(await attempt(renew(other, id))));
      ok([undefined, FAILED].includes(await attempt(currentUser(other, id))));
      ended.push(id);
    });
    await sim.heal();
    for (const id of ended) equal(await currentUser(sim.connect(), id), undefined);
  },

  async 'rate-limiter'(sim, { isAllowed, secondsToWait }) {
    const rule = { limit: 3, seconds: 2 };
    const started = sim.now();
    let allowed = 0;
    await times(3, async () => {
      const db = sim.connect();
      for (let request = 0; request < 4; request += 1) {
        if ((await attempt(isAllowed(db, 'ada', rule))) === true) allowed += 1;
        const windows = Math.floor((sim.now() - started) / (1000 * rule.seconds)) + 1;
        ok(allowed <= windows * rule.limit, `${allowed} requests passed in ${windows} windows`);
      }
    });
    await sim.heal();
    const db = sim.connect();
    for (let tries = 0; !(await isAllowed(db, 'ada', rule)); tries += 1) {
      ok(tries <= rule.seconds, 'the user is locked out');
      await sim.sleep(1000);
    }
    let seconds = 0;
    while (seconds === 0) seconds = await secondsToWait(db, 'ben', rule);
    ok(seconds <= rule.seconds, `${seconds}`);
    // A real timer can fire a moment early.
    await sim.sleep(1000 * seconds + 10);
    equal(await secondsToWait(db, 'ben', rule), 0);
  },

  async lease(sim, { acquire, release }) {
    const heldUntil = [0, 0, 0];
    await times(3, async (holder) => {
      const db = sim.connect();
      let lease;
      for (let round = 0; round < 4; round += 1) {
        const next = await attempt(acquire(db, 'leader', 1, lease));
        lease = next === FAILED ? undefined : next;
        if (lease?.validUntil > Date.now()) {
          ok(
            heldUntil.every((end, other) => other === holder || end <= Date.now()),
            'two holders',
          );
          heldUntil[holder] = lease.validUntil;
        }
        await sim.sleep(500 * sim.random());
        if (lease && sim.random() < 0.5) {
          heldUntil[holder] = 0;
          await attempt(release(db, 'leader', lease));
          lease = undefined;
        }
      }
    });
    await sim.heal();
    await sim.sleep(1000);
    const [paused, next] = [sim.connect(), sim.connect()];
    ok(await acquire(paused, 'leader', 1));
    // A holder that pauses beyond its lease cannot overwrite the next one's work, if both write with ifMatch.
    const { etag } = await paused.put('report', 'draft');
    await sim.sleep(1100);
    ok(await acquire(next, 'leader', 1));
    await next.put('report', 'final', { ifMatch: (await next.get('report')).etag });
    await fails(paused.put('report', 'stale', { ifMatch: etag }), 'precondition_failed');
  },

  async queue(sim, { enqueue, runNext }) {
    const [accepted, done] = [[], new Set()];
    const work = (db) => runNext(db, ({ id }) => done.add(id), 1);
    await times(2, async (worker) => {
      const db = sim.connect();
      for (const id of [worker, worker + 2]) if ((await attempt(enqueue(db, { id }))) !== FAILED) accepted.push(id);
      while ((await attempt(work(db))) === true);
    });
    await sim.heal();
    await sim.sleep(1000);
    const db = sim.connect();
    while (await work(db));
    equal(
      accepted.filter((id) => !done.has(id)),
      [],
    );
    equal((await db.list('job:').next()).done, true);

    // Jobs run oldest first, and one whose worker fails runs again after its lease.
    for (const id of [4, 5, 6]) await Promise.all([enqueue(db, { id }), sim.sleep(2)]);
    equal(await runNext(db, ({ id }) => Promise.reject(id), 1).catch((id) => id), 4);
    await sim.sleep(1100);
    done.clear();
    while (await work(db));
    equal([...done], [4, 5, 6]);
  },

  async configuration(sim, { publish, follow }) {
    const stop = new AbortController();
    const latest = [{ version: 0 }, { version: 0 }];
    const following = times(2, (follower) =>
      follow(
        sim.connect(),
        (config) => {
          ok(config.version >= latest[follower].version, 'the version went backwards');
          latest[follower] = config;
        },
        stop.signal,
      ),
    );
    const publishing = async () => {
      await times(2, async (author) => {
        const db = sim.connect();
        for (let change = 0; change < 2; change += 1) await attempt(publish(db, `${author}.${change}`));
      });
      await sim.heal();
      await publish(sim.connect(), 'last');
      for (let waits = 0; latest.some(({ settings }) => settings !== 'last'); waits += 1) {
        ok(waits < 600, 'a follower missed the last change');
        await sim.sleep(100);
      }
      stop.abort();
    };
    await Promise.all([following, publishing()]);
  },
};
