// The client on real stores: the contract on each backend, and what only HTTP has.

import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

import { fails } from '../../consumers/client/assert.mjs';
import { CONTRACT } from '../../consumers/client/contract.mjs';
import { nightly } from '../tier.mjs';

const RINGLAB = { contexts: true, conditions: true };
const STORES = {
  'the server': { ...RINGLAB, start: (servers) => servers.ringlab() },
  'the server behind nginx': { ...RINGLAB, start: async (servers) => servers.nginx(await servers.ringlab()) },
  // Sloppy quorums need not overlap, so this server refuses conditional writes.
  'sloppy quorums': { ...RINGLAB, conditions: false, start: (servers) => servers.ringlab('--set=strictness=sloppy') },
  'the Valkey gateway': {
    contexts: false,
    conditions: true,
    start: async (servers) => servers.ringlab(`--backend=${await servers.valkey()}`),
  },
};

export function stores(check, { connect }) {
  for (const [store, { start, ...features }] of Object.entries(STORES)) {
    if (!nightly && store !== 'the server') continue;
    for (const { name, run } of CONTRACT) {
      check(`${store}: ${name}`, async (servers) => {
        const url = await start(servers);
        await run({ ...features, sleep, connect: (options) => connect(url, { timeout: 120_000, ...options }) });
      });
    }
  }

  if (nightly) {
    check('a gateway to Valkey Cluster: the whole contract', async (servers) => {
      const url = await servers.clusterGateway();
      for (const { run } of CONTRACT)
        await run({
          contexts: false,
          conditions: true,
          sleep,
          connect: (options) => connect(url, { timeout: 120_000, ...options }),
        });
    });
  }

  check('a hundred updates at once all count, with two requests each', async (servers) => {
    const spy = mock.fn(fetch);
    const db = connect(await servers.ringlab(), { timeout: 120_000, fetch: spy });
    await Promise.all(
      Array.from({ length: 100 }, () => db.update('visits', (old) => String(Number(old?.text() ?? 0) + 1))),
    );
    assert.equal(spy.mock.callCount(), 200);
    assert.equal((await db.get('visits')).text(), '100');
  });

  check('1,500 gets at once leave connections for others', async (servers) => {
    const url = await servers.ringlab('--nodes=1', '--max-connections=200');
    const [db, other] = [url, url].map((address) => connect(address, { timeout: 120_000, retries: 0 }));
    await Promise.all([...Array.from({ length: 1500 }, () => db.get('k')), other.put('k', 'x')]);
    assert.equal((await fetch(`${url}/readyz`)).status, 200);
  });

  check('nginx repeats no write whose response is lost', async (servers) => {
    const direct = await servers.ringlab();
    const behindNginx = async () => {
      const url = await servers.nginx(await servers.losingFirstWriteResponse(direct));
      // nginx repeats a request that fails on a connection that it has used before.
      await connect(url).get('k');
      return url;
    };
    await fails(
      connect(await behindNginx()).update('k', (old) => `${old?.text() ?? ''}x`),
      'bad_response',
      true,
    );
    await fails(connect(await behindNginx()).increment('n'), 'bad_response', true);
    assert.deepEqual([(await connect(direct).get('k')).text(), (await connect(direct).get('n')).text()], ['x', '1']);
    await assert.rejects(servers.command(await behindNginx(), 'put', 'lock', 'x', '--if-absent', '--json'), {
      stderr: /"may_be_stored":true/,
    });
  });

  check("nginx changes none of the command's keys", async (servers) => {
    const url = await servers.nginx(await servers.ringlab());
    const keys = ['files/%61da', 'files//ada', 'files/a?b#c', 'files/ada', 'files/ben/../ada'];
    for (const key of keys) await servers.command(url, 'put', key, key);
    for (const key of keys) assert.equal(await servers.command(url, 'get', key), key);
    await servers.command(url, 'delete', 'files/ben/../ada');
    assert.equal(await servers.command(url, 'list', '--null'), `${keys.slice(0, -1).join('\0')}\0`);
  });

  check('a batch may exceed the limits on a request and a response', async (servers) => {
    const db = connect(await servers.ringlab('--nodes=1'), { timeout: 120_000 });
    const values = Array.from({ length: 14 }, (_, index) => new Uint8Array(1_000_000).fill(index));
    const puts = await db.batch(values.map((value, index) => ({ op: 'put', key: `large:${index}`, value })));
    assert.deepEqual(
      puts.filter(({ ok }) => !ok),
      [],
    );
    const results = await db.batch(
      ['get', 'delete'].flatMap((op) => values.map((_, index) => ({ op, key: `large:${index}` }))),
    );
    for (const [index, value] of values.entries()) assert.ok(Buffer.compare(results[index].entry.bytes, value) === 0);
    assert.equal((await db.list().next()).done, true);
  });

  check("batches stay within nginx's limit on a body", async (servers) => {
    const db = connect(await servers.nginx(await servers.ringlab('--nodes=1')), { timeout: 120_000 });
    const sizes = [...Array(30).fill(100_000), 1_000_000];
    const puts = await db.batch(
      sizes.map((size, index) => ({ op: 'put', key: `k${index}`, value: new Uint8Array(size) })),
    );
    assert.deepEqual(
      puts.filter(({ ok }) => !ok),
      [],
    );
  });

  check('tokens and quorums reach the server', async (servers) => {
    const url = await servers.ringlab('--token=writer-token', '--read-token=reader-token');
    const [writer, reader] = ['writer-token', 'reader-token'].map((token) => connect(url, { token }));
    await writer.put('..', 'x', { w: 3 });
    assert.equal((await reader.get('..', { r: 1 })).text(), 'x');
    await fails(reader.put('k', 'x'), 'forbidden');
    await fails(connect(url).get('k'), 'unauthorized');
    await fails(writer.put('k', 'x', { w: 4 }), 'bad_request');
    await fails(connect(url, { token: 'reader-token', r: 4 }).get('k'), 'bad_request');
  });

  check('a wrong path is not a missing key', async (servers) => {
    const url = await servers.ringlab();
    assert.equal(await connect(`${url}/`).get('k'), undefined);
    for (const path of ['/store', '/v1']) {
      await fails(connect(url + path).get('k'), 'bad_response');
      await fails(connect(url + path).delete('k'), 'bad_response');
      await fails(
        connect(url + path)
          .list()
          .next(),
        'bad_response',
      );
    }
  });
}
