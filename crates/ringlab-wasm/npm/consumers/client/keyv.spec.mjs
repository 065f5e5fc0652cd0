// Keyv's own tests of a storage adapter, on the server at RINGLAB_URL or else on a store in memory.

import keyvTestSuite, { keyvIteratorTests } from '@keyv/test-suite';
import Keyv from 'keyv';
import { KeyvRinglab } from 'ringlab/keyv';
import { Store as MemoryStore } from 'ringlab/store';
import timekeeper from 'timekeeper';
import * as vitest from 'vitest';

// Three tests read a value within its ttl of a few seconds, which a busy machine cannot promise. For them,
// Keyv's clock stands still, and the server keeps values for an hour longer. No test here waits for the
// server's expiry: the contract and test/client/adapters.mjs cover that.
const HOUR_MS = 3_600_000;

vitest.beforeEach(({ task }) => {
  if (/sets a value that expires|should return array values/.test(task.name)) timekeeper.freeze(new Date());
  return () => timekeeper.reset();
});

class Store extends KeyvRinglab {
  set(key, value, ttl) {
    return super.set(key, value, ttl && timekeeper.isKeepingTime() ? ttl + HOUR_MS : ttl);
  }
}

const url = process.env.RINGLAB_URL;
const options = url ? { url, timeout: 120_000 } : { client: new MemoryStore({ nodes: ['a', 'b', 'c'] }).connect() };
const store = () => new Store(options);

keyvTestSuite(vitest, Keyv, store);
keyvIteratorTests(vitest, Keyv, store);
