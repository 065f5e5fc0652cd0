// The types of `ringlab/store`, and that its values and options carry over to a client.

import type { Client } from 'ringlab/client';
import { ClientError, HashRing, Store, type Entry, type KeyMove, type PutOptions } from 'ringlab/store';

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
