// The client on real stores: the contract on each backend, and what only HTTP has.

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';

import { fails } from '../../consumers/client/assert.mjs';
import { CONTRACT } from '../../consumers/client/contract.mjs';

const STORES = {
  'the server': { contexts: true, conditions: true, start: (servers) => servers.ringlab() },
  // Sloppy quorums need not overlap, so this server refuses conditional writes.
  'sloppy quorums': { contexts: true, conditions: false, start: (servers) => servers.ringlab('--set=strictness=sloppy') },
  'the Valkey gateway': { contexts: false, conditions: true, start: async (servers) => servers.ringlab(`--backend=${await servers.valkey()}`) },
};

export function stores(check, { connect }) {
  for (const [store, { start, ...features }] of Object.entries(STORES)) {
    for (const { name, run } of CONTRACT) {
      check(`${store}: ${name}`, async (servers) => {
        const url = await start(servers);
        await run({ ...features, sleep, connect: (options) => connect(url, { timeout: 120_000, ...options }) });
      });
    }
  }

  check('a hundred updates at once all count', async (servers) => {
    const db = connect(await servers.ringlab(), { timeout: 120_000 });
    await Promise.all(Array.from({ length: 100 }, () => db.update('visits', (old) => String(Number(old?.text() ?? 0) + 1))));
    assert.equal((await db.get('visits')).text(), '100');
  });

  check('a batch may exceed the limits on a request and a response', async (servers) => {
    const db = connect(await servers.ringlab('--nodes=1'), { timeout: 120_000 });
    const values = Array.from({ length: 14 }, (_, index) => new Uint8Array(1_000_000).fill(index));
    const puts = await db.batch(values.map((value, index) => ({ op: 'put', key: `large:${index}`, value })));
    assert.deepEqual(puts.filter(({ ok }) => !ok), []);
    const gets = await db.batch(values.map((_, index) => ({ op: 'get', key: `large:${index}` })));
    for (const [index, { entry, error }] of gets.entries()) assert.ok(entry && Buffer.compare(entry.bytes, values[index]) === 0, error);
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
      await fails(connect(url + path).list().next(), 'bad_response');
    }
  });
}
