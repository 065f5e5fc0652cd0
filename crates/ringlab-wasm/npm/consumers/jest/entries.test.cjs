/** @jest-environment jsdom */
/* global beforeEach, expect, jest, test */

// Each entry must supply the text codecs itself, and not rely on one that was loaded before.
beforeEach(() => {
  jest.resetModules();
  delete globalThis.TextDecoder;
  delete globalThis.TextEncoder;
});

test.each(['', '/store', '/cluster', '/placement', '/import', '/plan'])('ringlab%s loads on its own', (entry) => {
  const { HashRing } = require(`ringlab${entry}`);
  expect(new HashRing({ nodes: [{ name: 'é', zone: 'ü' }] }).nodes[0].zone).toBe('ü');
});

test.each([
  ['testing', 'simulate'],
  ['client', 'connect'],
  ['keyv', 'KeyvRinglab'],
  ['unstorage', 'ringlabDriver'],
])('ringlab/%s loads on its own', (entry, name) => {
  expect(require(`ringlab/${entry}`)[name]).toBeInstanceOf(Function);
});

test('a store takes keys and values of this realm', () => {
  const { Store } = require('ringlab/store');
  const store = new Store({ nodes: ['a', 'b'] });
  store.put('é', { name: 'ada' });
  store.put(Uint8Array.of(255), Uint8Array.of(0));
  expect([store.get('é').json(), store.get(Uint8Array.of(255)).bytes]).toEqual([{ name: 'ada' }, Uint8Array.of(0)]);
  expect(store.add('c').moves.map(({ key }) => key)).toContain('é');
});

test('a store follows fake timers', () => require('./fake-timers.cjs')(require('ringlab/store').Store, jest, expect));

test('the planner takes keys of this realm', async () => {
  const { Topology, locate, plan } = require('ringlab/plan');
  const topology = new Topology({ nodes: ['a'] });
  expect(locate(topology, ['é']).toText()).toContain('é');
  expect((await plan(topology, { file: ['é\n'] }, { add: 'b', remove: 'a' })).moved.keys).toBe(1);
});
