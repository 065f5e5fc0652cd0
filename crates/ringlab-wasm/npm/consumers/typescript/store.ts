// The types of `ringlab/store`, and that its values and options carry over to a client.

import { connect, type Client } from 'ringlab/client';
import { ClientError, HashRing, Store, type Entry, type KeyMove, type PutOptions } from 'ringlab/store';
import type { BatchOperation, BatchResult, Change, ClientGetOptions, GetOptions, StoreClient } from 'ringlab/store';
import { simulate } from 'ringlab/testing';

export async function copy(client: Client, options: PutOptions): Promise<KeyMove[]> {
  using store = new Store({ nodes: ['a', { name: 'b', weight: 2 }], n: 2, settings: { strictness: 'sloppy' } });
  store.put('user:42', { name: 'ada' }, options);
  const entry: Entry | undefined = store.get('user:42', { merge: (siblings) => siblings.map((value) => value.json()) });
  const ring: HashRing = store.ring();
  const visits: number = store.increment('visits') + store.increment('visits', { withExpiry: true }).value;
  for (const { key, bytes } of store.entries('user:')) await client.put(key, bytes, options);
  try {
    // @ts-expect-error A number is no value.
    store.put('visits', 1);
  } catch (error) {
    if (error instanceof ClientError) console.log(error.code, entry?.etag, ring.size, visits, store.lastRoute?.coordinator);
  }
  return store.add('c', { limit: 10 }).moves;
}

export async function wrapped(db: StoreClient, change: Change, operations: BatchOperation[]): Promise<BatchResult[]> {
  const options: ClientGetOptions = { merge: async ([first]) => first ?? '' };
  const synchronous: GetOptions = { merge: ([first]) => first ?? '' };
  await db.update('cart', change, synchronous);
  return db.batch(operations, options);
}

export async function stringKeys(): Promise<string[]> {
  const store = new Store<string>({ nodes: ['a'], clock: 'system', merge: (_, key) => key.toUpperCase() }).clone();
  const db = store.connect();
  const restored: { keys: number } = await db.import(new File([await db.export()], 'backup'), { replace: true });
  await db.import(new Uint8Array(restored.keys), { missingOnly: true, onProgress: (fraction) => fraction.toFixed(2) });
  // Code that takes any client, such as an adapter, takes this one.
  await copy(db, {});
  // @ts-expect-error A listing could not give this key as a string.
  store.put(Uint8Array.of(255), '');
  const keys = [...store.list(), ...store.keysOn('a'), ...store.page().keys, ...(await connect<string>('').page()).keys];
  for (const { key } of [...store.entries(), ...store.add('b').moves]) keys.push(key);
  for await (const key of db.list()) keys.push(key);
  for await (const { key } of db.entries()) keys.push(key);
  await simulate(async (sim) => void keys.push(...(await sim.connect<string>().page()).keys));
  return keys;
}
