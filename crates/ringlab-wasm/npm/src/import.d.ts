import type { Key } from './index.js';
import type { ParseOptions } from './plan.js';
import { Placement as Algorithms } from './placement.js';

export * from './placement.js';
export type { ParseOptions };

export type System = 'nginx' | 'haproxy' | 'twemproxy' | 'envoy' | 'redis' | 'valkey' | 'cassandra';

/** A Cassandra table's `keyType`, such as `uuid`, and its copies: so many in all, or so many of each datacenter. */
export type Copies =
  | { readonly keyType: string; readonly replicas?: number; readonly simpleStrategy?: boolean }
  | { readonly keyType: string; readonly [datacenter: string]: number | string };

/** All that a placement of `ringlab/placement` can, and made from the texts of systems that people run. */
export class Placement extends Algorithms {
  /**
   * Parses a configuration file or a command's output, and detects the system. Throws `BAD_TOPOLOGY` with
   * the line and column, or `BAD_OPTION` with the option that is needed.
   */
  static parse(text: string | Uint8Array, options?: Omit<ParseOptions, 'virtualNodes'>): Placement;
  /** Parses a proxy's configuration. `pool` names the upstream, backend, pool or cluster if there are several. */
  static fromText(system: 'nginx' | 'haproxy' | 'twemproxy' | 'envoy', text: string | Uint8Array, pool?: string): Placement;
  /** Parses HAProxy's configuration. `hash-type consistent` needs `haproxyVersion`. */
  static fromText(system: 'haproxy', text: string | Uint8Array, options: Pick<ParseOptions, 'pool' | 'haproxyVersion'>): Placement;
  /**
   * Parses `CLUSTER NODES`, `SHARDS` or `SLOTS`, `nodes.conf` or `redis-cli --cluster check`. Slots without a
   * master throw `BAD_TOPOLOGY`, unless `allowUnassignedSlots` accepts them.
   */
  static fromText(
    system: 'redis' | 'valkey',
    text: string | Uint8Array,
    options?: Pick<ParseOptions, 'allowUnassignedSlots'>,
  ): Placement;
  /** Parses `nodetool ring`, which needs the copies, or `nodetool describering`, which lists them. */
  static fromText(system: 'cassandra', text: string | Uint8Array, copies: Copies): Placement;

  /** The node that owns a key's range. It differs from `primary` only in Cassandra with several datacenters. */
  owner(key: Key): string | undefined;
  /** Caveats about the imported configuration. */
  readonly warnings: string[];
}
