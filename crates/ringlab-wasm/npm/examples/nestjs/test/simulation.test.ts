import assert from 'node:assert/strict';
import { test } from 'node:test';

import { Test } from '@nestjs/testing';
import { ThrottlerStorage } from '@nestjs/throttler';
import { type Client, ClientError, type SimulateOptions, type Simulation, simulate } from 'ringlab/testing';

import { AppModule } from '../src/app.module.js';
import { IDLE_SECONDS, NEW_TOKEN, SessionsService } from '../src/sessions.service.js';
import { STORE } from '../src/store.module.js';

let current: { sim: Simulation, db: Client } | undefined;

// Nest imports files as it compiles a module, which a simulation cannot wait for. So the application's own module is
// compiled once, with providers that forward to the current run.
const app = await Test.createTestingModule({ imports: [AppModule] })
  .overrideProvider(STORE).useValue(new Proxy({}, { get: (_, name: keyof Client) => current?.db[name]?.bind(current.db) }))
  .overrideProvider(NEW_TOKEN).useValue(() => String(current?.sim.random()))
  .compile();
const sessions = app.get(SessionsService);
const storage = app.get<ThrottlerStorage>(ThrottlerStorage);

/** Runs a test on the application, with a new simulated store for each seed. */
function simulateApp(run: (sim: Simulation) => Promise<void>, options: SimulateOptions): Promise<void> {
  return simulate((sim) => {
    current = { sim, db: sim.connect() };
    return run(sim);
  }, { virtualTimers: true, ...options });
}

/** Gives `'failed'` in place of an error of the store. */
async function attempt<T>(call: Promise<T>): Promise<T | 'failed'> {
  try {
    return await call;
  } catch (error) {
    if (error instanceof ClientError) return 'failed';
    throw error;
  }
}

test('a session stays logged out, whatever happens to a request that renews it', () => simulateApp(async (sim) => {
  const token = await attempt(sessions.logIn('ada'));
  if (token === 'failed') return;
  const request = attempt(sessions.resume(token));
  await sim.sleep(100 * sim.random());
  while (await attempt(sessions.logOut(token)) === 'failed') await sim.sleep(100);
  await request;
  await sim.heal();
  assert.equal(await sessions.resume(token), undefined);
}, { faults: 'all' }));

test('a session lasts while it is used, and no longer', () => simulateApp(async (sim) => {
  const token = await sessions.logIn('ada');
  for (const [seconds, expected] of [[IDLE_SECONDS - 60, 'ada'], [120, 'ada'], [IDLE_SECONDS + 1, undefined]] as const) {
    await sim.sleep(seconds * 1000);
    assert.equal((await sessions.resume(token))?.user, expected);
  }
}, { seeds: 1 }));

test('a visitor who waits for Retry-After is let in again', () => simulateApp(async (sim) => {
  const visit = () => storage.increment('ada', 10_000, 2, 10_000, 'default');
  const visits = await Promise.all([visit(), visit(), visit()]);
  const blocked = visits.filter(({ isBlocked }) => isBlocked);
  assert.equal(blocked.length, 1);
  await sim.sleep(blocked[0].timeToBlockExpire * 1000);
  assert.equal((await visit()).isBlocked, false);
}, { seeds: 20 }));
