/** @jest-environment jsdom */
/* global expect, jest, test */

const { connect } = require('ringlab/client');
const { simulate } = require('ringlab/testing');

test('the client loads beside a document', () => {
  expect(document.body).toBeDefined();
  expect(connect('http://127.0.0.1:3000').get).toBeInstanceOf(Function);
});

test('a simulation stores text and bytes, and reports a failure', async () => {
  await simulate(
    async (sim) => {
      const db = sim.connect();
      await db.put('cart:é', '["tea"]');
      await db.put('cart:bytes', Uint8Array.of(0, 255));
      expect((await db.get('cart:é')).json()).toEqual(['tea']);
      expect([...(await db.get('cart:bytes')).bytes]).toEqual([0, 255]);
      const keys = [];
      for await (const key of db.list('cart:')) keys.push(key);
      expect(keys.sort()).toEqual(['cart:bytes', 'cart:é']);
    },
    { seeds: 3 },
  );
  await expect(simulate(() => expect(1).toBe(2))).rejects.toMatchObject({ code: 'test_failed', seed: 1 });
});

test.each(['useRealTimers', 'useFakeTimers'])("the window's timers are virtual after jest.%s()", async (mode) => {
  jest[mode]();
  const before = [window.setInterval, window.Date];
  await simulate(
    async (sim) => {
      const [start, signal] = [Date.now(), AbortSignal.timeout(2500)];
      let beats = 0;
      window.setInterval(() => (beats += 1), 1000);
      await new Promise((resolve) => setTimeout(resolve, 60_500));
      expect([beats, signal.aborted, new Date() - start, sim.now() - start]).toEqual([60, true, 60_500, 60_500]);
    },
    { seeds: 2, virtualTimers: true },
  );
  expect([window.setInterval, window.Date]).toEqual(before);
  jest.useRealTimers();
});
