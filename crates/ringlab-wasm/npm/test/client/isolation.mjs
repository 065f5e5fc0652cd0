// One key, one watch or one tab must not stall the others, also where a round trip takes time.

import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

import { fails } from '../../consumers/client/assert.mjs';
import { onPage } from '../browser.mjs';

/** Only a broken test waits this long. */
const PATIENCE_MS = 60_000;

const range = (length) => Array.from({ length }, (_, index) => index);
const soon = (promise) =>
  Promise.race([promise, sleep(PATIENCE_MS, undefined, { ref: false }).then(() => assert.fail('it never happened'))]);

/** Starts a server that never answers for keys that start with `stuck`, and has no other keys. */
function stalling(servers) {
  return servers.mock(({ url }, response, body) => {
    if (!`${url}${body}`.includes('stuck')) response.writeHead(404, { 'ringlab-context': 'AA' }).end();
  });
}

export function isolation(check, { connect }, folder) {
  check("neither one key, nor batches, nor listings take all of a client's concurrency", async (servers) => {
    const url = await stalling(servers);
    for (const call of [
      (db, options) => db.increment('stuck', options),
      (db, options, index) =>
        db.batch(
          range(2).map(() => ({ op: 'get', key: `stuck:${index}` })),
          options,
        ),
      (db, options, index) => db.page(`stuck:${index}`, options),
    ]) {
      const [db, stop] = [connect(url, { concurrency: 4 }), new AbortController()];
      const stuck = Promise.allSettled(
        range(8).map((index) => call(db, { timeout: Infinity, signal: stop.signal }, index)),
      );
      assert.equal(await db.get('other', { timeout: PATIENCE_MS }), undefined);
      stop.abort();
      await stuck;
    }
  });

  check("the timeout covers the wait in the client's queues", async (servers) => {
    const [db, stop] = [connect(await stalling(servers), { concurrency: 1 }), new AbortController()];
    const stuck = db.update('stuck', () => 'x', { timeout: Infinity, signal: stop.signal });
    await sleep(0);
    const options = { timeout: 20 };
    for (const call of [
      () => db.put('other', 'x', options),
      () => db.get('stuck', options),
      () => db.update('stuck', () => 'x', options),
    ]) {
      assert.match((await fails(soon(call()), 'timeout')).message, /waited behind/);
    }
    stop.abort();
    await fails(stuck, 'aborted');
    assert.equal(await db.get('other'), undefined);
  });

  check(
    "a counter's increments share round trips to a distant Valkey, and another key's get overtakes them",
    async (servers) => {
      const relay = await servers.relay(await servers.valkey(), 50);
      const db = connect(await servers.ringlab(`--backend=${relay.url}`), { timeout: 120_000 });
      const counts = [];
      const increments = Promise.all(range(1000).map(async () => counts.push(await db.increment('limit:busy'))));
      await db.get('session:other');
      assert.ok(counts.length < 500, `${counts.length}`);
      await increments;
      assert.deepEqual(
        counts.sort((a, b) => a - b),
        range(1000).map((index) => index + 1),
      );
    },
  );

  check('a distant watch gets its changes while others keep joining', async (servers) => {
    const url = await servers.ringlab('--nodes=1');
    const db = connect((await servers.relay(url, 150)).url);
    const watch = db.watch('old');
    await watch.next();
    const firsts = [];
    const visitors = setInterval(() => {
      const visitor = db.watch(`visitor:${firsts.length}`);
      firsts.push(
        visitor
          .next()
          .then(() => sleep(30))
          .then(() => {
            visitor.next();
          }),
      );
    }, 40);
    try {
      const change = watch.next();
      await sleep(500);
      await connect(url).put('old', 'new');
      assert.equal((await soon(change)).value.text(), 'new');
      await soon(Promise.all(firsts));
    } finally {
      clearInterval(visitors);
      await db.close();
    }
  });

  check("a watch follows the client's failover, and waits for less than 15 seconds", async (servers) => {
    const url = await servers.ringlab('--nodes=1');
    const [relay, spy] = [await servers.relay(url, 0), mock.fn(fetch)];
    const db = connect([relay.url, url], { timeout: Infinity, fetch: spy });
    const watch = db.watch('k');
    await watch.next();
    relay.freeze();
    const change = watch.next();
    await db.get('k', { timeout: 200, retries: 100 });
    await db.put('k', 'new');
    assert.equal((await soon(change)).value.text(), 'new');
    const waits = spy.mock.calls
      .filter((call) => call.arguments[0].endsWith('/watch'))
      .map((call) => JSON.parse(call.arguments[1].body).wait_ms);
    assert.equal(Math.max(...waits), 10_000);
  });

  check('Chromium: eight tabs with a watch each leave connections for a put, and all see it', (servers) =>
    onPage(folder, async (first) => {
      const url = await servers.ringlab('--nodes=1', `--cors-origin=${new URL(first.url()).origin}`);
      const profile = await first.context().browser().newContext();
      const tabs = await Promise.all(range(8).map(() => profile.newPage()));
      for (const tab of tabs) {
        await tab.goto(first.url());
        await tab.evaluate(async (address) => {
          const watch = window.connect(address).watch('banner');
          await watch.next();
          window.change = watch.next().then(({ value }) => value.text());
        }, url);
      }
      await sleep(500);
      // A connection that a long poll holds would be free again only after ten seconds.
      await tabs[0].evaluate((address) => window.connect(address, { timeout: 8000 }).put('banner', 'hello'), url);
      assert.deepEqual(
        await soon(Promise.all(tabs.map((tab) => tab.evaluate(() => window.change)))),
        Array(8).fill('hello'),
      );
    }),
  );
}
