// Tests `ringlab/store`.

import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { mock } from 'node:test';
import { setImmediate as nextTask } from 'node:timers/promises';
import { inspect } from 'node:util';

import { check } from './harness.mjs';
import { NODES, programs, replay } from './programs.mjs';
import { node } from './workspace.mjs';

const KEYS = Array.from({ length: 200 }, (_, number) => `key-${String(number).padStart(3, '0')}`);

export function store(folder) {
  const require = createRequire(join(folder, 'package.json'));
  const { HashRing, Store } = require('ringlab/store');
  const { ClientError } = require('ringlab/client');
  const create = (options) => new Store({ nodes: ['a', 'b', 'c'], clock: 'virtual', ...options });
  const filled = (options) => {
    const db = create(options);
    for (const key of KEYS) db.put(key, key);
    return db;
  };
  const fails = (call, code, message = /./) =>
    assert.throws(call, (error) => {
      assert.ok(error instanceof ClientError, error.stack);
      assert.deepEqual([error.code, error.mayBeStored], [code, false], error.message);
      assert.match(error.message, message);
      return true;
    });

  for (const program of programs)
    check(`store: ${program.name} has the answers of Rust`, () => replay(program, create({ nodes: NODES })));
  check('store: calls without options give the results of calls with the default quorums', () => {
    const [text, plain, long] = [undefined, {}, { r: 2, w: 2 }].map((options) => {
      const db = create();
      const results = [];
      // The sizes lie on both sides of the buffer through which the short way passes its arguments.
      const values = [
        '',
        'é😀',
        'Ł',
        `${'x'.repeat(99)}é`,
        ...[100, 4070, 4071].map((size) => 'x'.repeat(size)),
        { id: 1 },
        ...[0, 4060, 4061, 4062, 4090].map((size) => new Uint8Array(size).fill(0xf5)),
      ];
      for (const key of ['k', 'clé', 'Ł', new Uint8Array([0xff, 0]), 'k'.repeat(4096), 'k'.repeat(4097)]) {
        const record = (result) => results.push(result, db.lastRoute);
        for (const value of values) [db.put(key, value, options), db.get(key, options)].forEach(record);
        record(db.put(key, 'a', { ...options, ttl: 60, contentType: 'a/b' }));
        record(db.get(key, options));
        record(db.delete(key, options));
        const { context } = db.siblings(key, options);
        for (const value of ['c', 'd']) db.put(key, value, { context });
        record(db.siblings(key, options));
      }
      for (const call of [() => db.get('', options), () => db.put('k', '\ud800'.repeat(99), options)])
        fails(call, 'invalid_argument');
      db.crash('a', 'b');
      for (const call of [() => db.get('k', options), () => db.put('k', '1', options), () => db.delete('k', options)])
        assert.throws(call, (error) => results.push(error.code, error.message, error.mayBeStored) > 0);
      return results;
    });
    assert.deepEqual(plain, long);
    assert.deepEqual(text, long);
  });
  values(create, fails);
  listings(create, filled, fails);
  nodes(filled, fails, HashRing);
  clients(create, folder);
  liveLists(create);
  clocks(create, Store);
  copies(create, filled, fails);
  errors(create, fails);
  slips(require, fails);
}

function values(create, fails) {
  check('store: strings, bytes and objects come back with their types', () => {
    const db = create();
    const binary = Uint8Array.of(0xff, 0);
    db.put('text', '\uFEFFé');
    db.put(binary, binary);
    db.put('json', { name: 'ada' });
    db.put('empty', '', { contentType: 'text/csv' });
    const [text, bytes, json, empty] = ['text', binary, 'json', 'empty'].map((key) => db.get(key));
    // The memory grows, which would detach a view of it.
    for (let number = 0; number < 3; number += 1) db.put(`large-${number}`, new Uint8Array(1_000_000));
    assert.deepEqual([text.text(), bytes.bytes, json.json(), empty.text()], ['\uFEFFé', binary, { name: 'ada' }, '']);
    const types = [text, bytes, json, empty].map(({ contentType }) => contentType);
    assert.deepEqual(types, ['text/plain; charset=utf-8', 'application/octet-stream', 'application/json', 'text/csv']);
    assert.deepEqual(db.list().at(-1), binary);
    db.delete('text');
    assert.equal(db.get('text'), undefined);
  });

  check('store: values and counters expire on the virtual clock', () => {
    const startTime = Date.UTC(2030, 0);
    const db = create({ startTime });
    db.put('session', 'ada', { ttl: 60 });
    assert.deepEqual(db.increment('visits', { by: 5, ttl: 30, withExpiry: true }), {
      value: 5,
      expiresAt: startTime + 30_000,
    });
    db.advance(59_999);
    assert.deepEqual(
      [db.now, db.get('session').expiresAt, db.increment('visits')],
      [startTime + 59_999, startTime + 60_000, 1],
    );
    db.advance(1);
    assert.deepEqual(db.list(), ['visits']);
  });

  check('store: siblings fail a get, unless the call or the store can merge them', () => {
    const join = (siblings, key) => `${key}: ${siblings.map((value) => value.text()).sort()}`;
    const [plain, merging] = [create(), create({ merge: join })];
    for (const db of [plain, merging]) {
      const { context } = db.siblings('cart');
      for (const item of ['tea', 'jam']) db.put('cart', item, { context });
    }
    fails(() => plain.get('cart'), 'siblings', /pass the option `merge`/);
    fails(() => plain.get('cart', { merge: async () => 'late' }), 'invalid_argument', /Promise/);
    const merged = plain.get('cart', { merge: join });
    assert.deepEqual(
      [merged, merging.get('cart'), ...merging.entries()].map((entry) => entry.text()),
      Array(3).fill('cart: jam,tea'),
    );
    plain.put('cart', 'both', { context: merged.context });
    assert.equal(plain.get('cart').text(), 'both');
  });
}

function listings(create, filled, fails) {
  check('store: listings take ranges, limits and cursors', () => {
    const db = filled();
    assert.deepEqual([db.list(), db.list('', { pageSize: 7, r: 3 }), db.list('', { limit: 0 })], [KEYS, KEYS, []]);
    assert.deepEqual(db.list('key-1', { start: 'key-110', end: 'key-113', reverse: true }), [
      'key-112',
      'key-111',
      'key-110',
    ]);
    assert.deepEqual(
      db.entries('key-0', { limit: 20, pageSize: 7 }).map((entry) => [entry.key, entry.text()]),
      KEYS.slice(0, 20).map((key) => [key, key]),
    );
    const first = db.page('key', { limit: 150 });
    const last = db.page('key', { cursor: first.cursor, values: true });
    assert.deepEqual([[...first.keys, ...last.keys], first.entries, last.cursor], [KEYS, [], undefined]);
    assert.deepEqual(
      last.entries.map(({ etag }) => etag),
      last.keys.map((key) => db.get(key).etag),
    );
    fails(() => db.page('other', { cursor: first.cursor }), 'invalid_argument', /another prefix/);
  });

  check('store: large values do not shorten a page', () => {
    const db = create({ n: 1 });
    for (const key of KEYS.slice(0, 5)) db.put(key, new Uint8Array(600_000));
    assert.deepEqual(db.page('', { limit: 4 }).keys, KEYS.slice(0, 4));
  });
}

function nodes(filled, fails, HashRing) {
  check('store: the moves are the difference between the keys of each node', () => {
    const db = filled();
    const copies = () => db.nodes.flatMap(({ name }) => db.keysOn(name).map((key) => `${key} ${name}`));
    const changes = [
      () => db.add({ name: 'd', weight: 2 }),
      () => db.remove('a'),
      () => db.remove('b'),
      () => db.add('e'),
    ];
    for (const change of changes) {
      const [held, ring] = [new Set(copies()), db.ring()];
      const moved = change();
      for (const { key, from, to, changesPrimary } of moved.moves) {
        if (from) assert.ok(held.delete(`${key} ${from}`));
        if (to) held.add(`${key} ${to}`);
        assert.equal(changesPrimary, ring.primary(key) !== db.replicas(key)[0]);
      }
      assert.deepEqual(held, new Set(copies()));
      const count = (field) => moved.moves.filter((move) => move[field]).length;
      assert.deepEqual([moved.keys, moved.copies], [count('changesPrimary'), count('to')]);
    }
    const limited = db.add('f', { limit: 3 });
    assert.deepEqual([limited.moves.length, limited.copies], [3, db.keysOn('f').length]);
  });

  check('store: its ring is a copy that places keys as the store does', () => {
    const zoned = ['a', 'b', 'c', 'd'].map((name, index) => ({
      name,
      weight: 1 + index / 2,
      zone: `zone-${index % 2}`,
    }));
    const db = filled({ nodes: zoned, virtualNodes: 16, n: 2, settings: { spread: 'zones', gossip: true } });
    db.remove('b');
    const ring = db.ring();
    for (const key of KEYS) assert.deepEqual(ring.preferenceList(key, 2, { spread: 'zones' }), db.replicas(key));
    ring.remove('a');
    assert.deepEqual(
      db.nodes,
      zoned.toSpliced(1, 1).map((node) => ({ ...node, isRunning: true })),
    );
    assert.deepEqual(filled().ring().ranges(), new HashRing({ nodes: ['a', 'b', 'c'] }).ranges());
  });

  check('store: a lost quorum gives remedies that work', () => {
    const db = filled();
    db.crash('a', 'b');
    assert.deepEqual(
      db.nodes.map(({ isRunning }) => isRunning),
      [false, false, true],
    );
    fails(
      () => db.get('k'),
      'quorum_unreachable',
      /"[ab]", "[ab]" have crashed; restart them.* pass the option \{ r: 1 \}/,
    );
    fails(() => db.put('k', 'v'), 'quorum_unreachable', /pass the options \{ r: 1, w: 1 \}/);
    fails(() => db.add('d'), 'change_blocked', /restart them/);
    db.put('k', 'v', { r: 1, w: 1 });
    assert.equal(db.get('k', { r: 1 }).text(), 'v');
    assert.deepEqual(db.lastRoute, { coordinator: 'c', replicas: ['c'], fallbacks: [] });
    db.restart('a', 'b');
    assert.ok(db.keysOn('a').includes('k'));
  });
}

function clients(create, folder) {
  check('store: a watch sees each way in which the store can change its key', async () => {
    const db = create();
    db.put('k', 'saved');
    const backup = db.export();
    const watch = db.connect().watch('k');
    await watch.next();
    const after = async (change) => {
      const next = watch.next();
      await nextTask();
      change();
      return (await next).value;
    };
    assert.equal(await after(() => db.delete('k')), undefined);
    assert.equal((await after(() => db.increment('k'))).text(), '1');
    assert.equal((await after(() => db.touch('k', { ttl: 5 }))).expiresAt, db.now + 5000);
    assert.equal(await after(() => db.advance(5000)), undefined);
    assert.equal((await after(() => db.import(backup))).text(), 'saved');
    await assert.rejects(
      after(() => db.free()),
      { code: 'FREED' },
    );
  });

  check('store: a client reports an outage, and its calls and watches outlast one', async () => {
    const db = create();
    db.put('k', 'v');
    db.crash('a', 'b');
    await assert.rejects(db.connect({ retries: 0 }).get('k'), { code: 'quorum_unreachable', status: 503 });
    const read = db.connect().get('k');
    const { value } = await db
      .connect()
      .watch('k', { onError: () => db.restart('a') })
      .next();
    assert.deepEqual([value.text(), (await read).text()], ['v', 'v']);
  });

  check('store: a client that polls lets other tasks run', async () => {
    const db = create().connect();
    setImmediate(() => db.put('ready', 'yes'));
    for (let reads = 0; !(await db.get('ready')); reads += 1) assert.ok(reads < 1000);
  });

  check('store: it also does so under fake timers', async () => {
    const db = create({ nodes: 1 }).connect();
    const giveUp = AbortSignal.timeout(1);
    const fake = mock.method(globalThis, 'setTimeout', () => {});
    try {
      for (let reads = 0; !giveUp.aborted; reads += 1) assert.ok(!(await db.get('ready')) && reads < 200_000);
    } finally {
      fake.mock.restore();
    }
  });

  check('store: only a watch that waits for an expiry keeps Node running', async () => {
    const program = `
      import { Store } from 'ringlab/store';
      const db = new Store({ nodes: ['a', 'b', 'c'] }).connect();
      await db.put('lasting', 'x', { ttl: 3600 });
      await db.put('brief', 'x', { ttl: 1 });
      const idle = db.watch('missing');
      await idle.next();
      idle.next();
      for await (const entry of db.watch('brief')) if (!entry) break;
      setImmediate(() => console.log(process.getActiveResourcesInfo().includes('Timeout')));`;
    assert.equal(await node(folder, '--input-type=module', '--eval', program), 'false');
  });
}

function clocks(create, Store) {
  check('store: by default values expire in real or fake time, and a backup keeps their lifetimes', () => {
    // Fake timers often start at 0.
    for (const start of [Date.now(), 0]) {
      let now = start;
      const date = mock.method(Date, 'now', () => now);
      try {
        const [db, restored] = [new Store(), new Store()];
        for (const ttl of [1, 60, 3600]) db.put(`for ${ttl}`, 'x', { ttl });
        now += 1000;
        restored.import(db.export());
        assert.deepEqual([db.list(), restored.get('for 60').expiresAt], [['for 3600', 'for 60'], start + 60_000]);
        db.advance(59_000);
        assert.deepEqual([db.list(), db.now], [['for 3600'], start + 60_000]);
      } finally {
        date.mock.restore();
      }
    }
  });

  check('store: `startTime` or the option `clock` selects a clock that stands still', () => {
    assert.deepEqual(
      [new Store({ startTime: 5000 }).now, new Store({ clock: 'virtual' }).now],
      [5000, Date.UTC(2000, 0)],
    );
  });

  check('store: the system clock follows Date.now() both ways, and revives nothing', () => {
    const start = Date.UTC(2030, 0);
    let now = start;
    const date = mock.method(Date, 'now', () => now);
    try {
      const db = create({ clock: 'system' });
      db.put('old', 'x', { ttl: 60 });
      now = Date.UTC(2031, 0);
      assert.deepEqual([db.now, db.list()], [now, []]);
      now = start;
      db.put('new', 'x', { ttl: 60 });
      assert.deepEqual([db.now, db.list(), db.get('new').expiresAt], [now, ['new'], now + 60_000]);
      db.advance(59_000);
      const copy = db.clone();
      now += 1000;
      assert.deepEqual([copy.now, copy.list(), db.list()], [start + 60_000, [], []]);
    } finally {
      date.mock.restore();
    }
  });
}

function copies(create, filled, fails) {
  check('store: a clone has the data and the options, and shares nothing', async () => {
    const db = filled({ merge: () => 'merged' });
    const { context } = db.siblings('cart');
    db.crash('a');
    const copy = db.clone();
    for (const item of ['tea', 'jam']) copy.put('cart', item, { context });
    assert.deepEqual([db.list(), db.nodes], [KEYS, copy.nodes]);
    db.free();
    assert.deepEqual([copy.list('key'), (await copy.connect().get('cart')).text()], [KEYS, 'merged']);
  });

  check('store: a clone that is taken at another time leaves the original as it was', () => {
    const db = create({ clock: 'system' });
    db.put('session', 'ada', { ttl: 3600 });
    const tomorrow = Date.now() + 86_400_000;
    const date = mock.method(Date, 'now', () => tomorrow);
    const listed = db.clone().list();
    date.mock.restore();
    assert.deepEqual([listed, db.list()], [[], ['session']]);
  });

  check('store: clones and imports repeat no ETag, and a second run has the same ones', () => {
    const run = () => {
      const [db, restored] = [create(), create()];
      const etags = ['first', 'second'].map((value) => db.put('k', value).etag);
      restored.import(db.export());
      etags.push(restored.get('k').etag);
      return [...etags, ...[db.clone(), db.clone(), db, restored].map((it) => it.put('k', 'third').etag)];
    };
    assert.equal(new Set(run()).size, 7);
    assert.deepEqual(run(), run());
  });

  check('store: an import takes text or bytes, and all of a backup or nothing', () => {
    const backup = filled().export({ prefix: 'key-00' });
    for (const saved of [backup, Buffer.from(backup), `\uFEFF${backup.replaceAll('\n', '\r\n')}`]) {
      const db = create();
      fails(() => db.import(saved.slice(0, -40)), 'bad_request', /^import failed: line 11: /);
      assert.deepEqual([db.list(), db.import(saved), db.list()], [[], { keys: 10 }, KEYS.slice(0, 10)]);
      db.delete(KEYS[0]);
      assert.deepEqual(db.import(saved, { missingOnly: true }), { keys: 1, kept: 9 });
    }
  });

  check('store: neither an altered record nor an expired one changes a key', async () => {
    const db = create();
    db.put('balance', '1000');
    const altered = db.export().replace(btoa('1000'), btoa('1008'));
    fails(() => db.import(altered), 'bad_request', /line 2: .* checksum/);
    await assert.rejects(db.connect().import(altered), { code: 'bad_request', message: /checksum/ });
    const expired = JSON.stringify({ key: 'balance', siblings: [{ value: '', expires_at_ms: 1 }] });
    assert.deepEqual([db.import(expired), db.get('balance').text()], [{ keys: 1, expired: 1 }, '1000']);
  });
}

function errors(create, fails) {
  check('store: invalid arguments fail with the codes of the client', () => {
    const db = create();
    const { context } = db.siblings('other');
    fails(() => db.get(7), 'invalid_argument');
    fails(() => db.put('k', 7), 'invalid_argument');
    fails(() => db.put('k', 'v', { tll: 1 }), 'invalid_argument', /no option "tll"/);
    fails(() => db.put('k', 'v', { context }), 'bad_request', /another key/);
    fails(() => db.put('k', 'v', { w: 2 ** 32 + 1 }), 'bad_request', /from 1 to 8/);
    fails(() => db.put('k', new Uint8Array(2 ** 20 + 1)), 'too_large');
    fails(() => db.get('k'.repeat(16_385)), 'key_too_long');
    fails(() => db.add('a'), 'conflict');
    fails(() => db.add('d', { limit: -1 }), 'invalid_argument');
    fails(() => db.add({ name: 'd', weight: '2' }), 'invalid_argument');
    fails(() => db.crash('a', 'z'), 'not_found', /use one of/);
    fails(() => db.touch('k', {}), 'invalid_argument', /needs the option `ttl`/);
    fails(() => db.import(null), 'invalid_argument', /a string or a Uint8Array/);
    fails(() => db.export('key'), 'invalid_argument', /an object/);
    fails(() => db.connect({ token: 'x' }), 'invalid_argument', /no option "token"/);
    fails(() => create({ clock: 'real' }), 'invalid_argument', /"virtual" or "system"/);
    fails(() => create({ clock: 'system', startTime: 0 }), 'invalid_argument', /omit `startTime`/);
    db.crash('c');
    fails(() => db.restart('c', 'z'), 'not_found', /use one of/);
    fails(() => db.advance(NaN), 'invalid_argument');
    fails(() => create({ nodes: 'abc' }), 'invalid_argument', /a list of nodes/);
    fails(() => create({ nodes: [] }), 'bad_request', /list one in `nodes`/);
    fails(() => create({ nodes: KEYS }), 'conflict', /use ringlab\/cluster/);
    fails(() => create({ startTime: 1e300 }), 'bad_request', /`startTime`/);
    fails(() => create({ settings: { replicas: 3 } }), 'bad_request', /unknown setting/);
    assert.deepEqual([db.list(), db.nodes.map(({ isRunning }) => isRunning)], [[], [true, true, false]]);
    db.free();
    assert.throws(() => db.get('k'), { code: 'FREED' });
  });
}

function slips(require, fails) {
  const { Store } = require('ringlab/store');
  check('store: a likely slip works, or names its remedy', async () => {
    const store = new Store();
    assert.deepEqual([store.nodes.length, new Store({ nodes: 5 }).nodes.at(-1).name], [3, 'node-5']);
    const [{ KeyvRinglab }, { ringlabDriver }] = [require('ringlab/keyv'), require('ringlab/unstorage')];
    const calls = [() => store.update('k', String), () => require('ringlab/client').connect(store)];
    for (const options of [store, { store }, { client: store }])
      calls.push(
        () => new KeyvRinglab(options),
        () => ringlabDriver(options),
      );
    for (const call of calls) fails(call, 'invalid_argument', /store\.connect\(\)/);
    await assert.rejects(Store.open('shop'), { code: 'unsupported', message: /export\(\).*ringlab serve/ });
  });

  check('store: a logged entry shows its text, and clients and stores can be disposed of', async () => {
    const store = new Store();
    const db = store.connect();
    await db.put('cart', ['tea']);
    assert.match(inspect(await db.get('cart')), /^Entry {\s+text: '\["tea"\]'/);
    await db[Symbol.asyncDispose]();
    await assert.rejects(db.get('cart'), { code: 'closed' });
    await store[Symbol.asyncDispose]();
    assert.throws(() => store.get('cart'), { code: 'FREED' });
  });
}

function liveLists(create) {
  check('store: live lists equal entries() after random writes, with seed 7', async () => {
    const store = create();
    const db = store.connect();
    let state = 7;
    const random = (limit) => (state = (state * 48_271) % 0x7fff_ffff) % limit;
    const keys = ['a', 'a1', 'a11', 'a2', 'a3', 'a\uffff', 'a\u{10000}', Uint8Array.of(97, 255), 'b'];
    const ranges = [
      {},
      { limit: 3 },
      { limit: 2, reverse: true },
      { start: 'a11', end: 'a3' },
      { end: '' },
      { limit: 0 },
    ];
    const latest = [];
    const loops = ranges.map(async (options, index) => {
      for await (const list of db.watchEntries('a', options)) {
        assert.notDeepEqual(list, latest[index]);
        latest[index] = list;
      }
    });
    for (let step = 0; step < 150; step += 1) {
      for (let writes = random(20) === 0 ? 40 : 1 + random(3); writes > 0; writes -= 1) {
        const [key, kind] = [keys[random(keys.length)], random(7)];
        if (kind === 0) store.advance(600);
        else if (kind < 3) store.delete(key);
        else store.put(key, String(step), { ttl: kind === 3 ? 1 : undefined });
        if (step % 2 === 0) await undefined;
      }
      // A read and its repetition can each be put off until the next task, and the state then gets a task of its own.
      for (let task = 0; task < 4; task += 1) await nextTask();
      assert.deepEqual(
        latest,
        ranges.map((options) => store.entries('a', options)),
        `step ${step}`,
      );
    }
    await Promise.all([db.close(), ...loops]);
  });

  check('store: a live list follows expiry, merges, imports and clear, and skips what changes nothing', async () => {
    const store = create();
    const db = store.connect({ concurrency: 1, merge: (siblings) => `${siblings.length} siblings` });
    const lists = db.watchEntries('a/');
    const after = async (change) => {
      const next = lists.next();
      await nextTask();
      store.put('b', 'outside');
      store.delete('a/missing');
      await nextTask();
      await change();
      return (await next).value.map((entry) => entry.text());
    };
    assert.deepEqual((await lists.next()).value, []);
    const { context } = store.siblings('a/1');
    const burst = () => [1, 2].map((ttl) => store.put('a/1', `for ${ttl} s`, { ttl, context }));
    assert.deepEqual(await after(burst), ['2 siblings']);
    assert.deepEqual(await after(() => store.advance(1000)), ['for 2 s']);
    const backup = await db.export({ prefix: 'a/' });
    const logOut = () =>
      Promise.allSettled([db.put('c', 'x'), db.put('d', 'x'), db.update('e', () => 'x'), db.clear()]);
    assert.deepEqual([await after(logOut), store.list()], [[], []]);
    assert.deepEqual(await after(() => store.import(backup)), ['for 2 s']);
    // This happens while the application is not waiting.
    store.advance(1000);
    assert.deepEqual((await lists.next()).value, []);
    assert.equal((await Promise.all([lists.next(), db.close()]))[0].done, true);
  });
}
