// What a store on the system's clock must do under a test runner's fake timers. Jest and Vitest both run it.

module.exports = async function followFakeTimers(Store, timers, expect) {
  timers.useFakeTimers();
  try {
    const store = new Store({ nodes: ['a', 'b', 'c'] });
    const db = store.connect();
    await db.put('session', 'ada', { ttl: 60 });
    const watch = db.watch('session');
    expect((await watch.next()).value.expiresAt).toBe(Date.now() + 60_000);
    const expiry = watch.next();
    await timers.advanceTimersByTimeAsync(59_999);
    expect(store.list()).toEqual(['session']);
    await timers.advanceTimersByTimeAsync(1);
    expect(await expiry).toEqual({ value: undefined, done: false });

    // Updates that collide pause before they try again, and nothing advances the timers here.
    await Promise.all([db, store.connect()].map((client) => client.update('visits', (old) => `${old?.text() ?? ''}x`)));
    expect(store.get('visits').text()).toBe('xx');
    for (let read = 0; read < 300; read += 1) await db.get('visits');

    // The fake clock must not run on without a loop, however many calls that makes between two timers.
    for (const [rounds, calls] of [
      [300, 1],
      [3, 300],
    ]) {
      (async () => {
        for (let round = 0; round < rounds; round += 1) {
          await new Promise((resolve) => setTimeout(resolve, 10));
          for (let call = 0; call < calls; call += 1) await db.increment(`beats:${calls}`);
        }
      })();
      await timers.advanceTimersByTimeAsync(10 * rounds);
      expect(store.get(`beats:${calls}`).json()).toBe(rounds * calls);
    }
    expect(timers.getTimerCount()).toBe(0);
  } finally {
    timers.useRealTimers();
  }
};
