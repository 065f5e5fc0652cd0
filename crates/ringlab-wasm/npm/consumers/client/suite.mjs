// Runs the contract on a real server, and checks how this runtime's `fetch` fails.

import { equal, fails } from './assert.mjs';
import { CONTRACT } from './contract.mjs';

const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

const NETWORK = {
  async 'a refused connection'(connect, { url, token, closed, provesRefusal }) {
    const db = connect([closed, url], { token });
    equal(await connect([closed, url], { token }).get('failover'), undefined);
    if (!provesRefusal) {
      await fails(db.put('failover', 'x'), 'network', true);
      equal(await db.get('failover'), undefined);
    }
    await db.put('failover', 'x');
    equal((await db.get('failover')).text(), 'x');
  },

  async 'a write whose connection breaks is sent once'(connect, { dropping, resends }) {
    const db = connect(dropping);
    const received = async () => (await db.get('count')).json();
    for (const write of [
      () => db.put('k', 'x'),
      () => db.put('k', ''),
      () => db.delete('k'),
      () => db.put('..', 'x'),
      () => db.increment('k'),
    ]) {
      // The read leaves a connection to reuse, which is when runtimes resend.
      const before = await received();
      await sleep(50);
      await fails(write(), 'network', true);
      if (!resends) equal(await received(), before + 1);
    }
  },

  async 'an update whose response is lost is applied once'(connect, { url, lossy, token }) {
    const failure = await connect(lossy, { token })
      .update('lost', (old) => `${old?.text() ?? ''}x`)
      .catch((error) => error);
    equal(failure.mayBeStored, true);
    equal((await connect(url, { token }).get('lost')).text(), 'x');
  },

  async 'a timeout'(connect, { silent }) {
    await fails(connect(silent, { timeout: 50 }).put('k', 'x'), 'timeout', true);
  },

  async 'a wrong token'(connect, { url }) {
    await fails(connect(url, { token: 'wrong' }).get('k'), 'unauthorized');
  },
};

/** Gives a line for each case that fails, and how many ran. */
export async function runSuite(connect, setup) {
  const { url, token } = setup;
  const environment = {
    connect: (options) => connect(url, { token, timeout: 120_000, ...options }),
    sleep,
    contexts: true,
    conditions: true,
  };
  const runs = [
    ...CONTRACT.map(({ name, run }) => [name, () => run(environment)]),
    ...Object.entries(NETWORK).map(([name, run]) => [name, () => run(connect, setup)]),
  ];
  const failures = [];
  for (const [name, run] of runs) await run().catch((error) => failures.push(`${name}: ${error.message}`));
  return { ran: runs.length, failures };
}
