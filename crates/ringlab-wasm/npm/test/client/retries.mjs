// What the client repeats, where and when, against servers that answer from a script.

import assert from 'node:assert/strict';
import { getEventListeners } from 'node:events';
import { mock } from 'node:test';

import { fails } from '../../consumers/client/assert.mjs';
import { Client } from '../../src/client/client.mjs';
import { unusedUrl } from './servers.mjs';

const reply = (status, body, headers) => (response) =>
  response.writeHead(status, headers).end(typeof body === 'object' ? JSON.stringify(body) : body);
const error = (code, may_be_stored) => ({ error: { code, message: 'scripted', may_be_stored } });
const found = (text, etag) => reply(200, text, { 'ringlab-context': 'AA', ...(etag && { 'ringlab-etag': etag }) });
const stored = reply(204);
const refused = reply(503, error('overloaded', false));
const uncertain = reply(503, error('quorum_unreachable', true));
const dropped = (response) => response.socket.destroy();

/** Starts a server that gives these answers in turn, and repeats the last. */
async function scripted(servers, ...answers) {
  const requests = [];
  const url = await servers.mock(({ method, url: target, headers }, response, body) => {
    requests.push({ method, target, headers, body: String(body) });
    answers[Math.min(requests.length, answers.length) - 1](response);
  });
  return { url, requests };
}

/** Gives the pauses of a put whose every attempt fails with `failure`. */
async function pauses({ addresses = 1, random, retries, ...failure }) {
  const slept = [];
  const transport = {
    addresses,
    execute: async () => ({ error: { code: 'overloaded', message: 'scripted', mayBeStored: false, ...failure } }),
    sleep: async (ms) => slept.push(ms),
    random: () => random,
  };
  await fails(new Client(transport, { retries }).put('k', 'x'), 'overloaded');
  return slept;
}

export function retries(check, { connect }) {
  check('a write is repeated while it is certainly not stored', async (servers) => {
    const { url, requests } = await scripted(servers, refused, reply(429, 'slow down'), stored);
    await connect(url).put('k', 'x');
    assert.deepEqual(
      requests.map(({ body }) => body),
      ['x', 'x', 'x'],
    );
    // The server remembers the id of a request that it has refused. After a proxy's refusal, a copy may still be on its way.
    const [first, second, third] = requests.map(({ headers }) => headers['ringlab-request-id']);
    assert.deepEqual([first === second, second === third], [false, true]);
    const busy = await scripted(servers, refused);
    assert.match(
      (await fails(connect(busy.url, { retries: 1 }).put('k', 'x'), 'overloaded')).message,
      /^put "k" failed: scripted\. It had no effect/,
    );
    assert.equal(busy.requests.length, 2);
  });

  check('a write that may be stored is not repeated, and the next call goes elsewhere', async (servers) => {
    for (const [answer, code] of [
      [uncertain, 'quorum_unreachable'],
      [dropped, 'network'],
      [reply(502, 'Bad Gateway'), 'bad_response'],
      [reply(503, ''), 'bad_response'],
      [reply(408, 'stream timeout'), 'bad_response'],
    ]) {
      const [first, second] = [await scripted(servers, answer), await scripted(servers, stored)];
      const db = connect([first.url, second.url]);
      assert.match((await fails(db.put('k', 'x'), code, true)).message, /may have taken effect/);
      assert.deepEqual([first.requests.length, second.requests.length], [1, 0]);
      await db.put('k', 'y');
      assert.deepEqual([first.requests.length, second.requests.length], [1, 1]);
    }
  });

  check('an update does not start again after a write that may be stored', async (servers) => {
    for (const code of ['precondition_failed', 'unsupported']) {
      const { url, requests } = await scripted(servers, found('1', '"a"'), reply(412, error(code, true)));
      await fails(
        connect(url, { merge: ([first]) => first }).update('k', () => '2'),
        code,
        true,
      );
      assert.equal(requests.length, 2);
    }
  });

  check('an update that changes nothing has its state confirmed, and goes on from a newer one', async (servers) => {
    const state = (change) => reply(200, { changes: [{ index: 0, ...change }] });
    const holds = (text) =>
      state({ status: 200, etag: `"${text}"`, siblings: [{ value: btoa(text), content_type: 'text/plain' }] });
    const add = (old) => (old?.text().includes('b') ? undefined : `${old?.text()}b`);
    for (const [answers, expected] of [
      [[refused, holds('ab')], 'ab'],
      [[holds('abc')], 'abc'],
      [[holds('ac'), stored], 'acb'],
    ]) {
      const { url, requests } = await scripted(servers, found('ab', '"ab"'), ...answers);
      assert.equal((await connect(url).update('k', add)).text(), expected);
      assert.deepEqual(JSON.parse(requests[1].body), { keys: [{ key: 'k' }], wait_ms: 0, confirm: true });
      assert.equal(requests.length, 1 + answers.length);
    }
    const { url } = await scripted(servers, found('ab', '"ab"'), state({ status: 503, ...error('timeout', true) }));
    await fails(connect(url, { retries: 0 }).update('k', add), 'timeout');
  });

  check('a live list outlasts failures, and sorts what the server cannot', async (servers) => {
    const listing = (...keys) =>
      reply(200, {
        values: keys.map(() => ({
          status: 200,
          etag: '"a"',
          context: 'AA',
          siblings: [{ value: '', content_type: 'text/plain' }],
        })),
        keys,
        cursor: null,
      });
    const { url } = await scripted(servers, refused, reply(501, error('unsupported', false)), listing('b', 'a', 'b'));
    const [db, codes] = [connect(url, { retries: 0 }), []];
    const { value } = await db.watchEntries('', { onError: ({ code }) => codes.push(code) }).next();
    assert.deepEqual([codes, value.map(({ key }) => key)], [['overloaded'], ['a', 'b']]);
    for (const method of ['clear', 'export']) await fails(db[method](), 'unsupported');
  });

  check('a read is repeated after any transient failure', async (servers) => {
    const truncated = (response) =>
      response.writeHead(200, { 'ringlab-context': 'AA', 'content-length': 9 }).write('par', () => dropped(response));
    const { url } = await scripted(
      servers,
      uncertain,
      dropped,
      truncated,
      found('x'),
      reply(504, ''),
      reply(200, { keys: ['a'], cursor: null }),
    );
    assert.equal((await connect(url).get('k')).text(), 'x');
    assert.equal((await connect(url).list().next()).value, 'a');
  });

  check('no get waits behind writes that the server holds, and none of those fails', async (servers) => {
    const held = [];
    let isHolding = true;
    const url = await servers.mock(({ method }, response) => {
      if (method === 'GET') found('x')(response);
      else if (isHolding) held.push(response);
      else stored(response);
    });
    const db = connect(url);
    const puts = Array.from({ length: 400 }, (_, id) => db.put(id % 2 ? 'busy' : `key${id}`, 'x'));
    for (const key of ['other', 'busy']) assert.equal((await db.get(key)).text(), 'x');
    isHolding = false;
    held.forEach((response) => stored(response));
    await Promise.all(puts);
  });

  check('other failures are not repeated', async (servers) => {
    const { url, requests } = await scripted(servers, reply(507, error('disk_full', false)));
    assert.equal((await fails(connect(url).put('k', 'x'), 'disk_full')).status, 507);
    assert.equal(requests.length, 1);
  });

  check('no address accepts a connection', async () => {
    const { message } = await fails(
      connect([await unusedUrl(), await unusedUrl()], { retries: 0 }).put('k', 'x'),
      'network',
    );
    assert.match(message, /could not connect to http:\/\/127\.0\.0\.1/);
  });

  check('pauses double, have jitter, and follow Retry-After', async (servers) => {
    assert.deepEqual(await pauses({ random: 0.5, retries: 7 }), [50, 100, 200, 400, 800, 1000, 1000]);
    assert.deepEqual(await pauses({ random: 0.25, retries: 2, addresses: 3, retryAfter: 1000 }), [1025, 1050]);
    const inAnHour = new Date(Date.now() + 3_600_000).toUTCString();
    for (const header of ['3600', inAnHour]) {
      const { url, requests } = await scripted(
        servers,
        reply(503, error('unavailable', false), { 'retry-after': header }),
      );
      const { retryAfter } = await fails(connect(url).get('k'), 'unavailable');
      assert.ok(retryAfter > 1_800_000 && retryAfter <= 3_600_000, `${retryAfter}`);
      assert.equal(requests.length, 1);
    }
  });

  check('a signal ends a request or a pause', async (servers) => {
    const during = new AbortController();
    const silent = await scripted(servers, () => during.abort());
    await fails(connect(silent.url, { timeout: Infinity }).put('k', 'x', { signal: during.signal }), 'aborted', true);
    const between = new AbortController();
    const abortSoon = async () => {
      setTimeout(() => between.abort());
      return new Response(JSON.stringify(error('overloaded', false)), {
        status: 503,
        headers: { 'retry-after': '30' },
      });
    };
    await fails(connect(silent.url, { fetch: abortSoon }).put('k', 'x', { signal: between.signal }), 'aborted');
    const { signal } = new AbortController();
    await connect((await scripted(servers, refused, stored)).url).put('k', 'x', { signal });
    assert.deepEqual(getEventListeners(signal, 'abort'), []);
  });

  check("another site's answers are not results", async (servers) => {
    const target = await scripted(servers, stored);
    for (const answer of [
      reply(404, 'Not Found'),
      reply(200, '<html>'),
      reply(200, {}),
      reply(307, '', { location: target.url }),
    ]) {
      const db = connect((await scripted(servers, answer)).url);
      await fails(db.get('k'), 'bad_response');
      await fails(db.list().next(), 'bad_response');
      await assert.rejects(db.put('k', 'x'), { code: 'bad_response' });
      await assert.rejects(db.put('.', 'x'), { code: 'bad_response' });
    }
    assert.deepEqual(target.requests, []);
  });

  check('update writes only conditionally, and never after an unknown outcome', async (servers) => {
    const tagged = await scripted(servers, found('1', '"one"'), uncertain);
    await fails(
      connect(tagged.url).update('k', () => '2'),
      'quorum_unreachable',
      true,
    );
    assert.deepEqual(
      tagged.requests.map(({ headers }) => headers['if-match']),
      [undefined, '"one"'],
    );
    const untagged = await scripted(servers, found('1'));
    await fails(
      connect(untagged.url).update('k', () => '2'),
      'bad_response',
    );
    assert.equal(untagged.requests.length, 1);
    await fails(
      connect((await scripted(servers, dropped)).url, { retries: 0 }).update('k', () => '2'),
      'network',
    );
  });

  check('a watch reports each failure, and resumes from the state that it gave last', async (servers) => {
    const changed = (value, etag) =>
      reply(200, {
        changes: [
          {
            index: 0,
            status: 200,
            context: 'AA',
            etag,
            siblings: [{ content_type: 'text/plain', value: btoa(value) }],
          },
        ],
      });
    const { url, requests } = await scripted(
      servers,
      changed('a', '"1"'),
      dropped,
      reply(504, ''),
      reply(200, { changes: [] }),
      changed('b', '"2"'),
      reply(401, error('unauthorized', false)),
    );
    const codes = [];
    const watch = connect(url, { retries: 0 }).watch('k', { onError: ({ code }) => codes.push(code) });
    assert.deepEqual([(await watch.next()).value.text(), (await watch.next()).value.text()], ['a', 'b']);
    await fails(watch.next(), 'unauthorized');
    assert.deepEqual(codes, ['network', 'bad_response']);
    assert.deepEqual(
      requests.map(({ body }) => JSON.parse(body).keys[0].after),
      [undefined, '"1"', '"1"', '"1"', '"1"', '"2"'],
    );
  });

  check(
    'a listing by prefix goes on in any order where the server has none, without its earlier keys',
    async (servers) => {
      const answers = [
        reply(200, { keys: ['a', 'b'], cursor: 'kYw' }),
        reply(501, error('unsupported', false)),
        reply(200, { keys: ['d', 'b', 'ba', 'a'], cursor: null }),
      ];
      const keys = [];
      for await (const key of connect((await scripted(servers, ...answers)).url).list()) keys.push(key);
      assert.deepEqual(keys, ['a', 'b', 'd', 'ba']);
      await fails(connect((await scripted(servers, ...answers)).url).page(), 'unsupported');
    },
  );

  check("a read bypasses the runtime's cache", async (servers) => {
    const spy = mock.fn(fetch);
    await connect((await scripted(servers, found('x'))).url, { fetch: spy }).get('k');
    assert.equal(spy.mock.calls[0].arguments[1].cache, 'no-store');
  });

  check('a batch repeats only what is safe and stays in order', async (servers) => {
    const [no, maybe, yes] = [
      { status: 503, ...error('overloaded', false) },
      { status: 504, ...error('timeout', true) },
      { status: 204 },
    ];
    const { url, requests } = await scripted(
      servers,
      reply(200, { results: [no, maybe, no, yes, no, no] }),
      reply(200, { results: [yes, yes, yes] }),
    );
    const keys = ['refused', 'uncertain', 'overtaken', 'overtaken', 'twice', 'twice'];
    const results = await connect(url).batch(keys.map((key) => ({ op: 'put', key, value: 'x' })));
    assert.deepEqual(
      JSON.parse(requests[1].body).operations.map(({ key }) => key),
      ['refused', 'twice', 'twice'],
    );
    assert.deepEqual(
      results.map((result) => result.error?.mayBeStored),
      [undefined, true, false, undefined, undefined, undefined],
    );
  });

  check('connect refuses invalid addresses and tokens without quoting secrets', () => {
    const url = 'http://127.0.0.1:3000';
    for (const args of [
      ['localhost:3000'],
      [[]],
      [undefined],
      [`${url}?a`],
      ['http://ada:secret@127.0.0.1'],
      [url, { token: 'secret\n' }],
      [url, { timout: 1 }],
    ]) {
      assert.throws(
        () => connect(...args),
        ({ code, message }) => code === 'invalid_argument' && !message.includes('secret'),
      );
    }
  });
}
