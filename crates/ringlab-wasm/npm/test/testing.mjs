// `ringlab/testing`: the client's contract on the simulation, its faults, and how it reports failures.

import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { mock } from 'node:test';
import { setTimeout as realSleep } from 'node:timers/promises';
import { inspect } from 'node:util';
import { inflateSync } from 'node:zlib';

import { CONTRACT } from '../consumers/client/contract.mjs';
import { check } from './harness.mjs';
import { node } from './workspace.mjs';

const increment = (old) => String(Number(old?.text() ?? 0) + 1);
const times = (count, task) => Promise.all(Array.from({ length: count }, (_, index) => task(index)));

export function testing(folder) {
  const { simulate, SimulationError, ClientError } = createRequire(join(folder, 'main.cjs'))('ringlab/testing');
  /** Gives the error of a simulation that must fail. */
  const failure = (test, options) =>
    simulate(test, options).then(
      () => assert.fail('every seed passed'),
      (error) => {
        assert.ok(error instanceof SimulationError, error);
        return error;
      },
    );
  contract(simulate);
  touches(simulate);
  stacks(failure);
  likeTheServer(simulate);
  faults(simulate, ClientError);
  chosenFaults(simulate, failure);
  time(simulate);
  timers(simulate, failure);
  reports(simulate, failure, folder);
  misuse(simulate, failure, folder);
}

function contract(simulate) {
  for (const processes of [false, true]) {
    for (const { name, run } of CONTRACT) {
      check(`contract, simulated ${processes ? 'processes' : 'server'}: ${name}`, () =>
        simulate(({ connect, sleep }) => run({ connect, sleep, contexts: true, conditions: !processes }), {
          seeds: 3,
          processes,
        }),
      );
    }
  }
}

function touches(simulate) {
  check('a touch that failed does not bring back a deleted key', async () => {
    let failures = 0;
    await simulate(
      async (sim) => {
        const db = sim.connect();
        try {
          await db.put('session', 'ada', { ttl: 1800 });
          await db.touch('session', { ttl: 1800 }).catch(() => {
            failures += 1;
          });
          await db.delete('session');
        } catch {
          return;
        }
        await sim.heal();
        assert.equal(await db.get('session'), undefined);
        await db.put('session', 'ben', { ifAbsent: true });
      },
      { seeds: 500, faults: 'all' },
    );
    assert.ok(failures > 0);
  });
}

function stacks(failure) {
  check("a failure prints its message first, and then the test's own line", async () => {
    for (const test of [
      async () => assert.fail('no tea'),
      async (sim) => {
        await sim.connect().put('k', 'x', { ifMatch: '*' });
      },
    ]) {
      const printed = inspect(await failure(test, { seeds: 1 }));
      assert.match(printed, /^SimulationError: Seed 1 failed: /);
      assert.ok(/^\s+at .*/m.exec(printed)[0].includes(import.meta.url), printed);
    }
  });
}

function likeTheServer(simulate) {
  const megabyte = (fill) => new Uint8Array(1_000_000).fill(fill);

  check('simulation: concurrent plain puts leave one value', () =>
    simulate(
      async (sim) => {
        await Promise.all(['dark', 'light'].map((value) => sim.connect().put('theme', value)));
        assert.equal((await sim.connect().siblings('theme')).values.length, 1);
      },
      { seeds: 200, faults: [] },
    ),
  );

  check('simulation: the ninth sibling of 1 MB is refused', () =>
    simulate(
      async (sim) => {
        const db = sim.connect();
        const { context } = await db.siblings('photo');
        const codes = [];
        for (let index = 0; index < 10; index += 1)
          codes.push(
            await db.put('photo', megabyte(index), { context }).then(
              () => 'ok',
              ({ code }) => code,
            ),
          );
        assert.deepEqual(codes, [...Array(8).fill('ok'), 'too_many_siblings', 'too_many_siblings']);
      },
      { seeds: 1, faults: [] },
    ),
  );

  check('simulation: a batch of more than 16 MiB reads each value before it deletes it', () =>
    simulate(
      async (sim) => {
        const db = sim.connect();
        await db.put('photo', megabyte(1));
        const results = await db.batch([
          ...Array(16).fill({ op: 'get', key: 'photo' }),
          { op: 'delete', key: 'photo' },
        ]);
        assert.deepEqual(
          results.map(({ error, entry }) => error?.code ?? entry?.bytes.length),
          [...Array(16).fill(1_000_000), undefined],
        );
        assert.equal(await db.get('photo'), undefined);
      },
      { seeds: 1, faults: [] },
    ),
  );
}

function faults(simulate, ClientError) {
  check('simulation: under all faults, an increment counts at most once', () =>
    simulate(
      async (sim) => {
        const outcomes = await times(12, () =>
          sim
            .connect()
            .increment('hits')
            .catch((error) => error),
        );
        await sim.heal();
        const counts = outcomes.filter(Number.isInteger);
        const unknown = outcomes.filter(({ mayBeStored }) => mayBeStored).length;
        const total = await sim.connect().increment('hits', { by: 0 });
        assert.equal(new Set(counts).size, counts.length);
        assert.ok(total >= counts.length && total <= counts.length + unknown, `${total} after ${outcomes}`);
      },
      { seeds: 30, faults: 'all' },
    ),
  );

  check('simulation: the default faults fail no request of a counter with eight clients', () =>
    simulate(
      async (sim) => {
        await times(8, async () => {
          const db = sim.connect({ retries: 0 });
          for (let count = 0; count < 5; count += 1) await db.update('visits', increment);
        });
        assert.equal((await sim.connect().get('visits')).text(), '40');
      },
      { seeds: 40 },
    ),
  );

  for (const [fault, ...codes] of [
    ['loss', 'quorum_unreachable'],
    ['partition', 'quorum_unreachable'],
    ['crash', 'quorum_unreachable', 'timeout'],
    ['disconnect', 'network'],
  ]) {
    check(
      `simulation: under ${fault}, writes fail with ${codes.join(' or ')} and are stored only if they say so`,
      async () => {
        const seen = new Set();
        await simulate(
          async (sim) => {
            const db = sim.connect({ retries: 0 });
            const errors = await times(30, (key) =>
              sim
                .sleep(20 * key)
                .then(() => db.put(`${key}`, 'x'))
                .then(
                  () => undefined,
                  (error) => error,
                ),
            );
            await sim.heal();
            for (const [key, error] of errors.entries()) {
              const isStored = Boolean(await db.get(`${key}`));
              if (!error?.mayBeStored) assert.equal(isStored, !error);
              if (!error) continue;
              assert.ok(error instanceof ClientError);
              assert.ok(codes.includes(error.code), error.message);
              seen.add(isStored ? 'stored' : 'absent');
            }
          },
          { seeds: 30, faults: [fault] },
        );
        assert.ok(seen.has('absent'));
        if (fault === 'disconnect' || fault === 'loss') assert.ok(seen.has('stored'));
      },
    );
  }

  check('simulation: of the writes with one ETag at most one succeeds, under every fault', () =>
    simulate(
      async (sim) => {
        const winners = new Set();
        await times(4, async () => {
          const db = sim.connect({ merge: ([first]) => first });
          for (let round = 0; round < 8; round += 1) {
            const etag = await db.get('lock').then(
              (entry) => entry?.etag,
              () => undefined,
            );
            const won = await db.put('lock', 'mine', etag ? { ifMatch: etag } : { ifAbsent: true }).then(
              () => true,
              () => false,
            );
            assert.ok(!(won && winners.has(etag)), `two writes won ${etag}`);
            if (won) winners.add(etag);
          }
        });
      },
      { seeds: 40, faults: 'all' },
    ),
  );

  check('simulation: weak quorums give stale reads in a cluster of processes, and none after heal', async () => {
    let stale = 0;
    await simulate(
      async (sim) => {
        const db = sim.connect({ merge: (values) => String(Math.max(...values.map((value) => value.json()))) });
        let stored;
        for (let count = 0; count < 20; count += 1) {
          await db.put('key', String(count)).then(
            () => (stored = count),
            () => {},
          );
          stale += await db.get('key').then(
            (entry) => Number((entry?.json() ?? -1) < stored),
            () => 0,
          );
        }
        await sim.heal();
        const reads = await times(10, async () => (await db.get('key')).text());
        assert.equal(new Set(reads).size, 1);
      },
      { seeds: 20, faults: ['loss'], settings: { r: 1, w: 1 }, processes: true },
    );
    assert.ok(stale > 0);
  });
}

function chosenFaults(simulate, failure) {
  check('simulation: a chosen crash or partition lasts until the test ends it', () =>
    simulate(
      async ({ connect, crash, restart, partition, heal }) => {
        const db = connect({ retries: 0 });
        await db.put('stock', '7');
        crash('node-1');
        partition('node-2');
        await assert.rejects(db.get('stock'), { code: 'quorum_unreachable' });
        restart('node-1');
        await heal();
        assert.equal((await db.get('stock', { r: 3 })).text(), '7');
      },
      { nodes: 3, seeds: 3 },
    ),
  );

  check('simulation: the link of a failure has the chosen faults', async () => {
    const { link } = await failure(async (sim) => {
      assert.equal(sim.addNode(), 'node-6');
      sim.removeNode('node-1');
      sim.cut('node-2', 'node-3');
      await sim.heal();
      sim.crash('node-1');
    });
    const [version, packed] = link.split('#')[1].split('.');
    const { actions } = JSON.parse(inflateSync(Buffer.from(packed, 'base64url')));
    const [, add, remove, cut, , { Fail }] = actions.map(({ action }) => action);
    assert.equal(version, 'v11');
    assert.deepEqual([add.Command.Add[0].name, remove.Command.Remove, cut.Cut], ['node-6', [1], [2, 3]]);
    assert.match(Fail.message, /no node named "node-1"; the nodes are node-2, .*node-6/);
  });

  check('simulation: a fault with the wrong arguments is refused', () =>
    simulate(
      ({ crash, partition, cut, addNode }) => {
        for (const call of [crash, () => partition(['node-1']), () => cut('node-1'), () => addNode('extra')]) {
          assert.throws(call, { code: 'BAD_ARGUMENT' });
        }
      },
      { seeds: 1 },
    ),
  );
}

function time(simulate) {
  check('simulation: sleep and expiry use virtual time, also under fake timers', async () => {
    mock.timers.enable();
    try {
      await simulate(
        async ({ connect, sleep, now }) => {
          const order = [];
          await Promise.all(
            [
              [20, 'c'],
              [10, 'a'],
              [10, 'b'],
            ].map(([ms, name]) => sleep(ms).then(() => order.push(name))),
          );
          assert.deepEqual([order, now()], [['a', 'b', 'c'], 20]);
          const db = connect();
          await db.put('session', 'ada', { ttl: 1800 });
          const { expiresAt } = await db.get('session');
          await sleep(expiresAt - now() - 1000);
          assert.ok(await db.get('session'));
          await sleep(1000);
          assert.equal(await db.get('session'), undefined);
        },
        { seeds: 3 },
      );
    } finally {
      mock.timers.reset();
    }
  });

  check('simulation: a write that timed out or was aborted still arrives', () =>
    simulate(
      async (sim) => {
        const [db, controller] = [sim.connect(), new AbortController()];
        await assert.rejects(db.put('late', 'x', { timeout: 0.1 }), { code: 'timeout', mayBeStored: true });
        const put = db.put('aborted', 'x', { signal: controller.signal });
        controller.abort();
        await assert.rejects(put, { code: 'aborted', mayBeStored: true });
        await sim.heal();
        assert.ok((await db.get('late')) && (await db.get('aborted')));
      },
      { seeds: 10 },
    ),
  );
}

function timers(simulate, failure) {
  const virtual = { seeds: 3, virtualTimers: true };
  const globals = () => [
    setTimeout,
    setInterval,
    clearTimeout,
    clearInterval,
    AbortSignal.timeout,
    Date,
    Date.now,
    performance.now,
  ];
  const lease = async (sim) => {
    const db = sim.connect();
    const renew = () => db.put('lease', 'ada', { ttl: 10 });
    await renew();
    const heartbeat = setInterval(renew, 3000);
    await sim.sleep(60_000);
    clearInterval(heartbeat);
    assert.ok(await db.get('lease'), 'the lease was lost');
    await sim.sleep(11_000);
    assert.equal(await db.get('lease'), undefined);
  };

  check('virtual timers: a heartbeat keeps a lease', () => simulate(lease, virtual));

  check('virtual timers: without them, a failure names the real timer and the option', async () => {
    const { message } = await failure(lease);
    assert.match(message, /the lease was lost[^]*\n {2}setInterval at .*test.testing\.mjs:\d+[^]*virtualTimers: true/);
    assert.doesNotMatch((await failure(() => assert.fail(new Date(0).toJSON()))).message, /virtualTimers/);
  });

  check('virtual timers: timeouts fire in order, and can be cleared and refreshed', () =>
    simulate(async (sim) => {
      const [start, fired] = [performance.now(), []];
      const note = (name) => fired.push([name, performance.now() - start]);
      const refreshed = setTimeout(note, 30, 'refreshed').unref();
      setTimeout(() => note('second') && refreshed.refresh(), 20);
      setTimeout(note, undefined, 'first');
      clearTimeout(setTimeout(note, 5, 'cleared'));
      clearTimeout(Number(setTimeout(note, 5, 'cleared by id')));
      const once = setInterval(() => note('once') && clearInterval(once), 25);
      await sim.sleep(100);
      assert.deepEqual(fired, [
        ['first', 1],
        ['second', 20],
        ['once', 25],
        ['refreshed', 50],
      ]);
    }, virtual),
  );

  check('virtual timers: AbortSignal.timeout aborts a request', () =>
    simulate(async (sim) => {
      const signal = AbortSignal.timeout(500);
      const update = sim.connect().update('key', () => sim.sleep(1000).then(() => 'late'), { signal });
      await assert.rejects(update, (error) => error.code === 'aborted' && error.cause.name === 'TimeoutError');
    }, virtual),
  );

  check('virtual timers: Date, now() and expiresAt share a present-day clock', () =>
    simulate(async (sim) => {
      const [db, start] = [sim.connect(), new Date()];
      assert.ok(start instanceof Date && start.getFullYear() > 2020);
      await db.put('session', 'ada', { ttl: 600 });
      const { expiresAt } = await db.get('session');
      assert.equal(Math.round((expiresAt - start) / 10_000), 60);
      await db.update('session', () => 'ben');
      assert.equal((await db.get('session')).expiresAt, expiresAt);
      await sim.sleep(expiresAt - Date.now());
      assert.deepEqual([sim.now(), Date(), new Date(5).getTime()], [expiresAt, String(new Date(expiresAt)), 5]);
      assert.equal(await db.get('session'), undefined);
    }, virtual),
  );

  check('virtual timers: simultaneous runs have their own clocks, and other code has the real ones', async () => {
    const real = globals();
    let kept;
    const runs = times(3, (index) =>
      simulate(async () => {
        kept ??= { setTimeout, now: Date.now };
        const start = kept.now();
        for (let count = 0; count < 10; count += 1) await new Promise((resolve) => kept.setTimeout(resolve, 1 + index));
        assert.equal(Date.now() - start, 10 * (1 + index));
      }, virtual),
    );
    await new Promise(setImmediate);
    assert.deepEqual(globals(), real);
    await runs;
    await new Promise((resolve) => kept.setTimeout(resolve, 1));
    const error = await failure((sim) => setTimeout(() => assert.fail('in a timer'), 5) && sim.sleep(10), virtual);
    assert.deepEqual([error.code, error.cause.message, globals()], ['test_failed', 'in a timer', real]);
  });
}

function reports(simulate, failure, folder) {
  const racy = async (sim) => {
    await times(2, async (index) => {
      const db = sim.connect();
      await sim.sleep(index * 300 * sim.random());
      await db.put('visits', increment(await db.get('visits')));
    });
    assert.equal((await sim.connect().get('visits')).text(), '2');
  };

  check('simulation: a failure replays exactly, also beside other simulations', async () => {
    const error = await failure(racy);
    assert.equal(error.code, 'test_failed');
    assert.ok(error.cause instanceof Error);
    assert.ok(
      error.message.includes(`RINGLAB_SEED=${error.seed} `) && error.message.endsWith(`\n${error.link}`),
      error.message,
    );
    const replays = await times(3, () => failure(racy, { seed: error.seed }));
    for (const { link, digest } of replays) assert.deepEqual([link, digest], [error.link, error.digest]);
  });

  check('simulation: a test that depends on more than its seed is not said to replay', async () => {
    let runs = 0;
    const { message } = await failure(async (sim) => {
      runs += 1;
      await sim.connect().put('key', String(runs));
      throw new Error('no');
    });
    assert.match(message, /behaved differently/);
    assert.doesNotMatch(message, /RINGLAB_SEED/);
  });

  check('simulation: a long run is saved as a file', async () => {
    const test = async (sim) => {
      await sim.connect().put(
        'noise',
        Uint8Array.from({ length: 100_000 }, () => 256 * sim.random()),
      );
      throw 'not an Error';
    };
    const saved = await failure(test, { directory: join(folder, 'runs') });
    assert.equal(saved.link, undefined);
    assert.ok(saved.message.startsWith('Seed 1 failed: not an Error') && saved.message.endsWith(saved.file));
    assert.equal(readFileSync(saved.file, 'utf8'), saved.recording);
    const unsaved = await failure(test, { seed: 1, directory: saved.file });
    assert.match(unsaved.message, /could not be saved/);
    assert.equal(unsaved.recording, saved.recording);
  });

  check('simulation: leftover tasks do not keep the process alive or reject', async () => {
    writeFileSync(
      join(folder, 'leftover.mjs'),
      `
      import { simulate } from 'ringlab/testing';
      await simulate(async (sim) => {
        const db = sim.connect();
        (async () => { for (;;) await db.put('heartbeat', 'x'); })();
        await sim.sleep(100);
      }, { seeds: 3 });
      console.log('done');`,
    );
    assert.equal(await node(folder, 'leftover.mjs'), 'done');
  });
}

function misuse(simulate, failure, folder) {
  const forever = async (step) => {
    for (;;) await step().catch(() => {});
  };
  for (const [name, code, message, test, options] of [
    ['a real timer', 'outside_simulation', /waits for something/, () => realSleep(1)],
    ['a deadlock', 'outside_simulation', /deadlocked/, () => new Promise(() => {})],
    [
      'a real task beside virtual ones',
      'outside_simulation',
      /was resumed by/,
      (sim) =>
        Promise.all([
          forever(() => sim.sleep(1)),
          new Promise(setImmediate).then(() => forever(() => sim.connect().get('key'))),
        ]),
    ],
    ['endless short sleeps', 'limit_exceeded', /slept more than/, (sim) => forever(() => sim.sleep(0))],
    [
      'endless long sleeps',
      'limit_exceeded',
      /raise `timeLimit`/,
      (sim) => forever(() => sim.sleep(1000)),
      { timeLimit: 5000 },
    ],
    [
      'endless retries',
      'limit_exceeded',
      /10,000 requests/,
      (sim) => {
        const db = sim.connect();
        return forever(() => db.get('key'));
      },
    ],
  ]) {
    check(`simulation: a run fails on ${name}`, async () => {
      const error = await failure(test, { ...options, directory: join(folder, 'runs') });
      assert.equal(error.code, code);
      assert.match(error.message, message);
    });
  }

  check('simulation: a client does not outlive its run', async () => {
    let db;
    await simulate((sim) => (db = sim.connect()), { seeds: 1 });
    await assert.rejects(db.get('key'), /run of the simulation has ended/);
  });

  check('simulation: invalid options are refused', async () => {
    for (const options of [
      { seeds: 0 },
      { seed: -1 },
      { nodes: 101 },
      { faults: 'crash' },
      { faults: ['fire'] },
      { timeLimit: Infinity },
      { virtualTimers: 1 },
    ]) {
      await assert.rejects(
        simulate(() => {}, options),
        { code: 'BAD_OPTION', message: new RegExp(Object.keys(options)[0]) },
      );
    }
    await assert.rejects(
      simulate(() => {}, { settings: { r: 9 } }),
      { code: 'BAD_SETTING' },
    );
    await assert.rejects(simulate({ seeds: 1 }), { code: 'BAD_ARGUMENT' });
    assert.match((await failure((sim) => sim.connect('http://127.0.0.1:3000'))).message, /an object of options/);
  });
}
