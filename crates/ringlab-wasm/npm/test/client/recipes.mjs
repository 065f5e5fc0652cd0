// Runs the modules of docs/recipes.md under every simulated fault, and checks what that page promises.

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { mock } from 'node:test';
import { pathToFileURL } from 'node:url';

const SEEDS = 1000;
const FAILED = Symbol('failed');

const times = (count, task) => Promise.all(Array.from({ length: count }, (_, index) => task(index)));

/** Gives `FAILED` in place of an error of the client. */
const attempt = (promise) => promise.catch((error) => {
  if (error.name !== 'ClientError') throw error;
  return FAILED;
});

const tests = {
  async sessions(sim, { logIn, currentUser, logOut }) {
    await times(3, async (user) => {
      const [db, other] = [sim.connect(), sim.connect()];
      const id = await attempt(logIn(db, user));
      if (id === FAILED) return;
      assert.ok([user, FAILED].includes(await attempt(currentUser(other, id))));
      while (await attempt(logOut(db, id)) === FAILED) await sim.sleep(100);
      for (let read = 0; read < 3; read += 1) assert.ok([undefined, FAILED].includes(await attempt(currentUser(other, id))));
    });
  },

  async 'rate-limiter'(sim, { isAllowed }) {
    const rule = { limit: 3, seconds: 2 };
    const started = sim.now();
    let allowed = 0;
    await times(3, async () => {
      const db = sim.connect();
      for (let request = 0; request < 4; request += 1) {
        if (await attempt(isAllowed(db, 'ada', rule)) === true) allowed += 1;
        const windows = Math.floor((sim.now() - started) / (1000 * rule.seconds)) + 1;
        assert.ok(allowed <= windows * rule.limit, `${allowed} requests passed in ${windows} windows`);
      }
    });
    await sim.heal();
    const db = sim.connect();
    for (let tries = 0; !(await isAllowed(db, 'ada', rule)); tries += 1) {
      assert.ok(tries <= rule.seconds, 'the user is locked out');
      await sim.sleep(1000);
    }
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
          assert.ok(heldUntil.every((end, other) => other === holder || end <= Date.now()), 'two holders');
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
    assert.ok(await acquire(sim.connect(), 'leader', 1));
  },

  async queue(sim, { enqueue, runNext }) {
    const [accepted, done] = [[], new Set()];
    const work = (db) => runNext(db, ({ id }) => done.add(id), 1);
    await times(2, async (worker) => {
      const db = sim.connect();
      for (const id of [worker, worker + 2]) if (await attempt(enqueue(db, { id })) !== FAILED) accepted.push(id);
      while (await attempt(work(db)) === true);
    });
    await sim.heal();
    await sim.sleep(1000);
    const db = sim.connect();
    while (await work(db));
    assert.deepEqual(accepted.filter((id) => !done.has(id)), []);
    assert.equal((await db.list('job:').next()).done, true);
  },

  async configuration(sim, { publish, follow }) {
    const stop = new AbortController();
    const latest = [{ version: 0 }, { version: 0 }];
    const following = times(2, (follower) => follow(sim.connect(), (config) => {
      assert.ok(config.version >= latest[follower].version, 'the version went backwards');
      latest[follower] = config;
    }, stop.signal));
    const publishing = async () => {
      await times(2, async (author) => {
        const db = sim.connect();
        for (let change = 0; change < 2; change += 1) await attempt(publish(db, `${author}.${change}`));
      });
      await sim.heal();
      await publish(sim.connect(), 'last');
      for (let waits = 0; latest.some(({ settings }) => settings !== 'last'); waits += 1) {
        assert.ok(waits < 600, 'a follower missed the last change');
        await sim.sleep(100);
      }
      stop.abort();
    };
    await Promise.all([following, publishing()]);
  },
};

/** The recipes that need no conditional writes, and so run on a cluster of processes too. */
const ON_PROCESSES = ['sessions', 'configuration'];

export async function recipes(check, { simulate }, modules, folder) {
  const names = modules.map((code) => /^\/\/ (.*)\.mjs/.exec(code)[1]);
  assert.deepEqual(names, Object.keys(tests));
  for (const [index, name] of names.entries()) {
    const file = join(folder, `${name}.mjs`);
    writeFileSync(file, modules[index]);
    const recipe = await import(pathToFileURL(file));
    for (const processes of ON_PROCESSES.includes(name) ? [false, true] : [false]) {
      check(`recipe on ${processes ? 'processes' : 'the server'}: ${name}`, async () => {
        // Keys decide placement, so they must follow the seed for a failure to replay.
        const randomUUID = mock.method(crypto, 'randomUUID');
        await simulate((sim) => {
          randomUUID.mock.mockImplementation(() => String(sim.random()));
          return tests[name](sim, recipe);
        }, { seeds: SEEDS, faults: 'all', virtualTimers: true, processes }).finally(() => randomUUID.mock.restore());
      });
    }
  }
}
