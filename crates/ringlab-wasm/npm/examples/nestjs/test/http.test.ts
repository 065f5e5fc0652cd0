import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { test } from 'node:test';

import { NestFactory } from '@nestjs/core';
import type { NestExpressApplication } from '@nestjs/platform-express';

import { AppModule, THROTTLE } from '../src/app.module.js';

test('two instances share sessions and a throttler', async (context) => {
  const [first, second] = await Promise.all([0, 1].map(async () => {
    const app = await NestFactory.create<NestExpressApplication>(AppModule, { logger: ['error'] });
    context.after(() => app.close());
    app.set('trust proxy', true);
    await app.listen(0, '127.0.0.1');
    return `${await app.getUrl()}/session`;
  }));
  // An address of its own lets the test run again within the throttler's window.
  const visitor = { 'x-forwarded-for': randomUUID() };
  const login = await fetch(first, { method: 'POST', headers: visitor, body: new URLSearchParams({ user: 'ada' }) });
  const { token } = await login.json() as { token: string };
  const headers = { ...visitor, authorization: `Bearer ${token}` };
  assert.deepEqual(await (await fetch(second, { headers })).json(), { user: 'ada' });
  assert.equal((await fetch(second, { method: 'DELETE', headers })).status, 204);

  for (let request = 1; request < THROTTLE.limit; request += 1) assert.equal((await fetch(first, { headers })).status, 401);
  const refused = await fetch(second, { headers });
  const seconds = Number(refused.headers.get('retry-after'));
  assert.equal(refused.status, 429);
  assert.ok(seconds >= 1 && seconds <= THROTTLE.ttl / 1000, `${seconds}`);
});
