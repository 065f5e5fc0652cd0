// Tests the queue and the timeouts of `Store.connect` without a browser.

import assert from 'node:assert/strict';
import { mock } from 'node:test';

import { Queue } from '../src/store/tabs/queue.mjs';
import { Timeouts } from '../src/store/tabs/timeouts.mjs';
import { REAL_TIMERS } from '../src/store/waiting.mjs';
import { check } from './harness.mjs';

const REFUSED = { error: { code: 'unavailable', mayBeStored: false } };

export function queue() {
  check('the next owner gets the calls that were not stored, in order, and no write passes a read of its key', () => {
    const [calls, failed] = [new Queue(), []];
    const add = (op, key) =>
      calls.add({ method: 'execute', operations: [{ op, key: [key] }] }, ({ error }) => error && failed.push(key));
    const send = (op, key) => add(op, key) && calls.take('old', false, false);
    const requests = [send('put', 1), send('put', 2), send('get', 3), send('put', 4)];
    assert.equal(send('put', 5), undefined);
    add('put', 3);
    for (const index of [3, 1]) assert.equal(calls.answer(requests[index].number, [REFUSED]), 'refusal');
    assert.equal(calls.take('new', false, false), undefined);
    calls.takeBack(() => true, { code: 'unavailable', mayBeStored: true });
    for (const keys of [[2, 3, 4, 5], [3]]) {
      const { number, task } = calls.take('new', false, false);
      assert.deepEqual(
        task.operations.flatMap(({ key }) => key),
        keys,
      );
      assert.equal(calls.take('new', false, false), undefined);
      calls.answer(
        number,
        keys.map(() => ({})),
      );
    }
    assert.deepEqual([failed, calls.isEmpty], [[1], true]);
  });

  check('a read fails rather than see a write that a leaving page has sent after it', () => {
    const operation = (op, key) => ({ method: 'execute', operations: [{ op, key: [key] }] });
    const tasks = {
      get: operation('get', 1),
      otherGet: operation('get', 2),
      list: { method: 'list' },
      put: operation('put', 1),
      laterGet: operation('get', 1),
    };
    const failuresAfter = (doubt) => {
      const [calls, failed] = [new Queue(), []];
      for (const [name, task] of Object.entries(tasks)) calls.add(task, ({ error }) => error && failed.push(name));
      while (calls.hasWaiting) assert.ok(calls.take('old', false, true));
      calls.takeBack(() => true, doubt);
      while (!calls.isEmpty) calls.answer(calls.take('new', false, false).number, {});
      return failed;
    };
    assert.deepEqual(failuresAfter({ code: 'unavailable', mayBeStored: true }), ['put', 'get', 'list']);
    assert.deepEqual(failuresAfter(undefined), []);
  });

  check('a call times out only after its time has passed without progress', () => {
    let [now, step, firedAt] = [0];
    const timers = mock.method(REAL_TIMERS, 'setTimeout', (fire, ms) => (step = () => fire((now += ms))));
    try {
      const timeouts = new Timeouts();
      timeouts.add(800, () => (firedAt ??= now));
      for (; now < 5000; step()) if (now < 3000) timeouts.noteProgress();
      assert.equal(firedAt, 3800);
    } finally {
      timers.mock.restore();
    }
  });
}
