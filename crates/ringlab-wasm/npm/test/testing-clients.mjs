// `ringlab/testing`: the faults of the application's clients, and tasks that fail.

import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { join } from 'node:path';

import { check } from './harness.mjs';
import { moveCard } from './move-card.mjs';

/** @typedef {typeof import('../src/testing.js').simulate} Simulate */

/** @param {string} folder Where the package is installed. */
export function testingClients(folder) {
  /** @type {{ simulate: Simulate }} */
  const { simulate } = createRequire(join(folder, 'main.cjs'))('ringlab/testing');
  crashes(simulate);
  connections(simulate);
  failedTasks(simulate);
}

/** @param {Simulate} simulate */
function crashes(simulate) {
  check('simulation: a move between two lists fails when its client crashes', async () => {
    await simulate(moveCard, { seeds: 20 });
    await assert.rejects(simulate(moveCard, { faults: ['clientCrash'] }), {
      code: 'test_failed',
      message: /the card is gone[^]*To replay it[^]*#v12\./,
    });
  });

  check("simulation: a crash stops its client's tasks, and may let their requests through", async () => {
    const outcomes = new Set();
    await simulate(
      async ({ connect, spawn, sleep, crashClient }) => {
        const [db, other] = [connect({ name: 'ada' }), connect({ name: 'ben' })];
        let steps = 0;
        const step = () => (steps += 1);
        const task = spawn(db, () => {
          setTimeout(() => setInterval(step, 100), 0);
          return Promise.all([sleep(1000).then(step), sleep(5).then(() => db.put('key', 'value').finally(step))]);
        });
        const bystander = spawn(other, () => sleep(1000).then(() => 'awake'));
        await sleep(5);
        crashClient('ada');
        assert.deepEqual([await task, await bystander], [{ crashed: true }, { crashed: false, value: 'awake' }]);
        assert.deepEqual(await spawn(db, step), { crashed: true });
        await sleep(60_000);
        assert.equal(steps, 0);
        outcomes.add((await connect({ name: 'ada' }).get('key'))?.text());
      },
      { seeds: 12, virtualTimers: true },
    );
    assert.deepEqual(outcomes, new Set(['value', undefined]));
  });

  check('simulation: the test goes on when a task has woken it and then crashes', () =>
    simulate(
      async ({ connect, spawn, sleep, crashClient }) => {
        const { promise: hasWritten, resolve } = Promise.withResolvers();
        void spawn(connect(), (db) => db.put('key', 'value').then(resolve));
        await hasWritten;
        const nap = sleep(10);
        crashClient('client-1');
        await nap;
      },
      { seeds: 1 },
    ),
  );

  check('simulation: a test that waits for a crashed client is told so', () =>
    assert.rejects(
      simulate(({ connect, crashClient }) => {
        const put = connect().put('key', 'value');
        crashClient('client-1');
        return put;
      }),
      { code: 'outside_simulation', message: /"client-1" has crashed/ },
    ),
  );
}

/** @param {Simulate} simulate */
function connections(simulate) {
  check('simulation: one client is cut off, delayed and reconnected', () =>
    simulate(
      async (sim) => {
        const [ada, ben] = [sim.connect({ name: 'ada', retries: 0 }), sim.connect()];
        sim.disconnectClient('ada');
        await assert.rejects(ada.put('key', 'ada'), { code: 'network', mayBeStored: false });
        assert.equal(await ben.get('key'), undefined);
        sim.reconnectClient('ada');
        sim.delayClient('ada', 1000);
        await assert.rejects(ada.put('key', 'late', { timeout: 1500 }), { code: 'timeout' });
        assert.equal((await ben.get('key'))?.text(), 'late');
        await sim.heal();
        await ada.put('key', 'prompt', { timeout: 500 });
      },
      { seeds: 3, faults: [] },
    ),
  );

  check("simulation: a client's fault with the wrong arguments is refused", () =>
    simulate(
      /** @param {any} sim */
      (sim) => {
        const db = sim.connect({ name: 'ada' });
        assert.throws(() => sim.crashClient('eve'), /no client named "eve"; the clients are ada/);
        const calls = [
          () => sim.disconnectClient(db),
          () => sim.delayClient('ada'),
          () => sim.delayClient('ada', Infinity),
          () => sim.spawn('ada', () => {}),
          () => sim.spawn(db, Promise.resolve()),
        ];
        for (const call of calls) assert.throws(call, { code: 'BAD_ARGUMENT' });
      },
      { seeds: 1 },
    ),
  );
}

/** @param {Simulate} simulate */
function failedTasks(simulate) {
  check('simulation: a task that fails fails the test, even if nothing awaits it', async () => {
    const listeners = process.listeners('unhandledRejection');
    const fail = () => Promise.reject(new Error('sold out'));
    /** @type {Parameters<Simulate>[0][]} */
    const tests = [
      ({ connect, spawn, sleep }) => (void spawn(connect(), () => sleep(5).then(fail)), sleep(10)),
      ({ sleep }) => (void sleep(5).then(fail), sleep(10)),
      () => void fail(),
    ];
    for (const test of tests) {
      await assert.rejects(simulate(test), { code: 'test_failed', message: /^Seed 1 failed: sold out/ });
    }
    assert.deepEqual(process.listeners('unhandledRejection'), listeners);
  });
}
