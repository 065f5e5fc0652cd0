// Checks the client against the error codes, limits and rules for repeating that Rust's tests read too.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { fails } from '../../consumers/client/assert.mjs';
import { root } from '../../paths.mjs';
import { Client } from '../../src/client/client.mjs';
import { TIMEOUT_MS, isTransient } from '../../src/client/sender.mjs';
import { unusedUrl } from './servers.mjs';

const CASES = JSON.parse(readFileSync(join(root, 'crates/dev/ringlab-contract/cases.json'), 'utf8'));
const { limits } = CASES;

const range = (length) => Array.from({ length }, (_, index) => index);

/** Gives a client whose transport has these methods, and never pauses. */
const scripted = (methods) =>
  new Client({ addresses: 1, watchKeysMax: 1, sleep: async () => {}, random: () => 0, now: () => 0, ...methods });

function call(db, { op, key_bytes, value_bytes, ttl, by }) {
  const key = 'k'.repeat(key_bytes);
  if (op === 'put') return db.put(key, new Uint8Array(value_bytes), { ttl });
  if (op === 'list') return Array.fromAsync(db.list(key));
  return db[op](key, { ttl, by });
}

function respond(answer, response) {
  if (answer === 'reset') return response.socket.destroy();
  const { status, code, may_be_stored, retry_after } = answer;
  response.writeHead(status, retry_after ? { 'retry-after': retry_after } : {});
  response.end(code ? JSON.stringify({ error: { code, message: 'scripted', may_be_stored } }) : '<html></html>');
}

export function sharedCases(check, { connect, Store }) {
  check('shared cases: which codes are transient, and which a watch outlasts', async () => {
    for (const { name: code, status, transient, watch_goes_on } of CASES.codes) {
      const error = { code, status, message: 'scripted', mayBeStored: false };
      const answers = [{ error }, { changes: [{ index: 0, result: {} }] }];
      const first = scripted({ watch: async () => answers.shift() })
        .watch('k')
        .next();
      const goesOn = await first.then(
        () => true,
        () => false,
      );
      assert.deepEqual([isTransient(error), goesOn], [transient, watch_goes_on], code);
    }
  });

  check('shared cases: the calls, on a server and on a Store', async (servers) => {
    for (const db of [connect(await servers.ringlab()), new Store().connect()]) {
      for (const row of CASES.calls) {
        const code = await call(db, row).then(
          () => null,
          (error) => error.code,
        );
        assert.equal(code, row.code, `${row.op}: ${row.name}`);
      }
    }
  });

  check('shared cases: which requests are repeated', async (servers) => {
    for (const { name, op, response: answer, ...expected } of CASES.repeats) {
      const url = await (answer === 'refused' ? unusedUrl() : servers.mock((_, response) => respond(answer, response)));
      let requests = 0;
      const db = connect(url, { retries: 1, fetch: (...args) => ((requests += 1), fetch(...args)) });
      const { code, mayBeStored } = await call(db, { op, key_bytes: 1, value_bytes: 1 }).catch((error) => error);
      assert.deepEqual({ code, may_be_stored: mayBeStored, repeated: requests > 1 }, expected, `${op}: ${name}`);
    }
  });

  check('shared cases: the limits of repeats, batches, pages and watches', async (servers) => {
    /** Counts the writes that a call sends, if each fails in this way. */
    const writesOf = async (send, failure) => {
      let writes = 0;
      const fail = () => ((writes += 1), { error: { message: 'scripted', mayBeStored: false, ...failure } });
      await assert.rejects(send(scripted({ execute: async ([{ op }]) => [op === 'get' ? {} : fail()] })));
      return writes;
    };
    const put = (db) => db.put('k', 'x');
    assert.equal(
      await writesOf((db) => db.update('k', () => 'x'), { code: 'precondition_failed' }),
      limits.update_attempts,
    );
    assert.equal(
      await writesOf(put, { code: 'overloaded', retryAfter: limits.retry_after_max_ms }),
      1 + limits.retries,
    );
    assert.equal(await writesOf(put, { code: 'overloaded', retryAfter: limits.retry_after_max_ms + 1 }), 1);

    const partsOf = async (count, bytes) => {
      const parts = [];
      const db = scripted({
        execute: async (operations) => (parts.push(operations.length), operations.map(() => ({}))),
      });
      await db.batch(range(count).map((id) => ({ op: 'put', key: `k${id}`, value: new Uint8Array(bytes) })));
      return parts;
    };
    assert.deepEqual(await partsOf(limits.batch_operations + 1, 0), [limits.batch_operations, 1]);
    // In base64, each of two such values takes half of a request.
    const half = (limits.batch_split_bytes * 3) / 8;
    assert.deepEqual([await partsOf(2, half - 1000), await partsOf(2, half)], [[2], [1, 1]]);

    const polled = [];
    const spy = (url, init) => (
      url.endsWith('/watch') && polled.push(JSON.parse(init.body).keys.length),
      fetch(url, init)
    );
    const db = connect(await servers.ringlab(), { fetch: spy, timeout: 120_000 });
    await db.page('', { limit: limits.page_keys });
    await fails(db.page('', { limit: limits.page_keys + 1 }), 'invalid_argument');
    await Promise.all(range(limits.watch_keys + 1).map((id) => db.watch(`k${id}`).next()));
    await db.close();
    assert.deepEqual(polled.slice(0, 2), [limits.watch_keys, 1]);
  });

  check("shared cases: the default timeout outlasts a gateway's longest wait", () => {
    assert.ok(TIMEOUT_MS > limits.longest_wait_ms);
  });
}
