// Tests watches and live lists while writes leave no gap: on a store, which reports its changes, and on a simulated server, which
// is polled.

import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { setImmediate as nextTask } from 'node:timers/promises';

import { check } from './harness.mjs';

/** A watch that is silent for this many writes would stay so. */
const WRITES_MAX = 20_000;

const textIn = (entries, key) => entries.find((entry) => entry.key === key)?.text();

/** Keeps two calls of `write` in progress until `task` has ended. That gets a function that gives the latest text. */
async function whileWriting(write, task) {
  let [count, isDone] = [0, false];
  const writer = async () => {
    while (!isDone) {
      assert.ok(count < WRITES_MAX, 'the watch is silent');
      await write(String((count += 1)));
    }
  };
  const writers = Promise.all([writer(), writer()]);
  await Promise.race([writers, task(() => String(count))]).finally(() => (isDone = true));
  await writers;
}

const WRITES = {
  put: (db, text) => db.put('note/mine', text),
  batch: (db, text) => db.batch([{ op: 'put', key: 'note/mine', value: text }]),
  update: (db, text) => db.update('note/mine', () => text),
  'async update': (db, text) => db.update('note/mine', async () => text),
  increment: (db) => db.increment('note/mine'),
  delete: (db) => db.delete('note/mine'),
};

async function listGoesOn(connect, kind) {
  const [db, other] = [connect(), connect()];
  const lists = db.watchEntries('note/');
  await whileWriting(
    (text) => WRITES[kind](db, text),
    async (latest) => {
      for (const text of ['first', 'second']) {
        await other.put('note/other', text);
        for (let entries = []; textIn(entries, 'note/other') !== text;) {
          entries = (await lists.next()).value;
          if (kind !== 'increment')
            assert.equal(textIn(entries, 'note/mine'), kind === 'delete' ? undefined : latest());
        }
      }
    },
  );
  // A list without the key is already the stored one.
  if (kind !== 'delete') assert.deepEqual((await lists.next()).value, await Array.fromAsync(db.entries('note/')));
  await lists.return();
}

async function otherClientGoesOn(connect) {
  const [db, other] = [connect(), connect()];
  for (const states of [db.watch('note/mine'), db.watchEntries('note/')]) {
    await whileWriting(
      (text) => other.put('note/mine', text),
      async () => {
        for (let count = 0; count < 3; count += 1) await states.next();
      },
    );
    await states.return();
  }
}

async function updatesRunOnce(connect) {
  const [db, other] = [connect(), connect()];
  const lists = db.watchEntries('note/');
  let calls = 0;
  const add = (old) => ((calls += 1), String(Number(old?.text() ?? 0) + 1));
  let total;
  await whileWriting(
    (count) => ((total = count), db.update('note/mine', add)),
    async (latest) => {
      for (let round = 0; round < 3; round += 1) {
        await other.increment('note/other');
        assert.equal(textIn((await lists.next()).value, 'note/mine'), latest());
      }
    },
  );
  await lists.return();
  assert.deepEqual([(await db.get('note/mine')).text(), String(calls)], [total, total]);
}

export function steadyWrites(folder) {
  const require = createRequire(join(folder, 'package.json'));
  const [{ Store }, { simulate }] = [require('ringlab/store'), require('ringlab/testing')];
  const places = {
    'a store': (test, store = new Store()) => test(() => store.connect()),
    'a simulation': (test) => simulate((sim) => test(() => sim.connect()), { seeds: 1 }),
  };
  for (const [place, run] of Object.entries(places)) {
    check(`steady writes on ${place}: a live list shows other keys, and the latest value of its own`, async () => {
      for (const kind of Object.keys(WRITES)) await run((connect) => listGoesOn(connect, kind));
    });
    check(`steady writes on ${place}: another client's watches go on`, () => run(otherClientGoesOn));
    check(`steady writes on ${place}: an update that a list has run early does not run again`, () =>
      run(updatesRunOnce),
    );
  }

  check('steady writes: a pending entry keeps to the order and the limit, and its ETag matches nothing', async () => {
    const store = new Store();
    for (const key of ['b', 'd', 'f']) store.put(key, 'old');
    const [db, other] = [store.connect(), store.connect()];
    const keys = ['a', 'e', 'g'];
    await whileWriting(
      (text) => db.batch([...keys.map((key) => ({ op: 'put', key, value: text })), { op: 'delete', key: 'f' }]),
      async (latest) => {
        const lists = db.watchEntries('', { reverse: true, limit: 3 });
        const { value } = await lists.next();
        assert.deepEqual(
          value.map((entry) => `${entry.key}=${entry.text()}`),
          [`g=${latest()}`, `e=${latest()}`, 'd=old'],
        );
        await assert.rejects(other.put('g', 'x', { ifMatch: value[0].etag }), { code: 'precondition_failed' });
        await lists.return();
      },
    );
  });

  check('steady writes: a live list goes on while the store itself writes in every task', async () => {
    const store = new Store();
    const lists = store.connect().watchEntries();
    await whileWriting(
      (text) => (store.put('mine', text), nextTask()),
      async (latest) => assert.equal(textIn((await lists.next()).value, 'mine'), latest()),
    );
    await lists.return();
  });
}
