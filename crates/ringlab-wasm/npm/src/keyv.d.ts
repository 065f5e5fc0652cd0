import type { AdapterOptions, Client } from './client.js';

export type { AdapterOptions, Client };

/**
 * A storage adapter for Keyv 5 and 6: `new Keyv({ store: new KeyvRinglab({ url }) })`. Give each Keyv an
 * adapter of its own, because Keyv keeps its namespace there. The default `prefix` is `keyv:`.
 */
export class KeyvRinglab {
  constructor(options: AdapterOptions);
  readonly client: Client;
  namespace: string | undefined;
  opts: any;
  on(event: string, listener: (...parameters: any[]) => void): this;
  get(key: string): Promise<any>;
  getMany(keys: string[]): Promise<any[]>;
  has(key: string): Promise<boolean>;
  hasMany(keys: string[]): Promise<boolean[]>;
  /** `ttl` is in milliseconds. */
  set(key: string, value: any, ttl?: number): Promise<boolean>;
  setMany(entries: { key: string; value: any; ttl?: number }[]): Promise<any>;
  /** Gives whether the key had a value. */
  delete(key: string): Promise<boolean>;
  /** Gives whether every key had a value, or under Keyv 6 whether each had. */
  deleteMany(keys: string[]): Promise<any>;
  /** Deletes the keys of this namespace. */
  clear(): Promise<void>;
  iterator(): AsyncGenerator<any[], void>;
}

export default KeyvRinglab;
