import type { Driver } from 'unstorage';

import type { AdapterOptions, Client } from './client.js';

export type { AdapterOptions, Client };

export type DriverOptions = AdapterOptions & {
  /** Seconds until an item expires, unless it is set with a `ttl` of its own. Default: never. */
  ttl?: number | undefined;
  /** Ignored. Nitro and Nuxt pass it on from their configuration. */
  driver?: string | undefined;
};

/** A driver for unstorage: `createStorage({ driver: ringlabDriver({ url }) })`. The default `prefix` is `unstorage:`. */
export function ringlabDriver(options: DriverOptions): Driver<DriverOptions, Client>;

export default ringlabDriver;
