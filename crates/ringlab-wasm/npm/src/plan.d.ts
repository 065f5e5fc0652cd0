import type { System } from './import.js';
import type { Bytes, HashRing, Key, KeyRow, Keyspace, NodeSpec } from './index.js';
import type { FileContents, KeyFileOptions } from './keyfile.js';
import type { Algorithm, AlgorithmAlias } from './placement.js';
import type { Balance, Comparison, Failures, Locations, Measure, Plan } from './reports.js';

export * from './index.js';
export * from './keyfile.js';
export * from './reports.js';
export type { Algorithm, AlgorithmAlias, System };

export interface TopologyOptions {
  readonly nodes: Iterable<string | NodeSpec>;
  /** Defaults to `ring`, the placement of `HashRing`. To place keys in a Kafka topic, give its producers' partitioner. */
  readonly algorithm?: Algorithm | AlgorithmAlias;
  /** The copies of each key. */
  readonly replicas?: number;
  /** For `ring`: the points per unit of weight. Defaults to 160. */
  readonly virtualNodes?: number;
}

export interface ParseOptions extends Omit<TopologyOptions, 'nodes'> {
  /** Detected by default. `nodes` is a plain list of nodes. */
  readonly system?: System | 'kafka' | 'graphite' | 'nodes';
  /** The pool, upstream, backend, cluster or topic, if there are several. `failures` can cover all Kafka topics. */
  readonly pool?: string;
  /** The replication factors of Cassandra's `NetworkTopologyStrategy`. */
  readonly datacenters?: Readonly<Record<string, number>>;
  /** Confirms that `replicas` is the factor of `SimpleStrategy`, for a ring whose racks or datacenters would matter. */
  readonly simpleStrategy?: boolean;
  /**
   * For Cassandra a CQL type, such as `text`, `uuid` or `text,int`; for Kafka `string`, `integer`, `long` or `hex`. Placing
   * keys needs it, except that the planner recognizes Kafka keys that can only be strings.
   */
  readonly keyType?: string;
  /** The version that `haproxy -v` prints, such as `2.8.16`. `hash-type consistent` needs it, as does a node list on `haproxy`. */
  readonly haproxyVersion?: string;
  /** Whether the first line of a node list is a heading. It is needed if that line could be one. */
  readonly topologyHeader?: boolean;
  /** Accepts a Redis Cluster with missing slots, which usually mean that the text is truncated. */
  readonly allowUnassignedSlots?: boolean;
}

export interface TopologyNode {
  readonly name: string;
  readonly address: string | null;
  /** In the configuration's units. For Cassandra, the number of tokens. */
  readonly weight: number;
  readonly zone: string | null;
  readonly datacenter: string | null;
  readonly role: 'active' | 'backup' | 'replica';
  readonly isDown: boolean;
}

/** A system's nodes and its way of placing keys on them. It never changes. */
export class Topology implements Disposable {
  constructor(options: TopologyOptions);
  /** Parses a configuration file, a command's output or a list of nodes. Throws `BAD_TOPOLOGY` or `BAD_OPTION`. */
  static parse(text: string | Uint8Array, options?: ParseOptions): Topology;

  /** The system or algorithm, such as `twemproxy` or `ring`. */
  readonly system: string;
  /** The system with its placement settings. */
  readonly description: string;
  readonly pool: string | null;
  /** The most copies of any key. */
  readonly replicas: number;
  /** The points per unit of weight, or `null` unless the algorithm is `ring`. */
  readonly virtualNodes: number | null;
  readonly nodes: TopologyNode[];
  /** The ids of the Kafka brokers, if the text names them. */
  readonly brokers: string[];
  readonly warnings: string[];

  free(): void;
  [Symbol.dispose](): void;
}

/** A node to add. It needs a name or an address. */
export interface NewNode extends Partial<NodeSpec> {
  readonly address?: string;
  /** Its HAProxy server id. */
  readonly id?: number;
  /** The Redis master that it copies. */
  readonly replicaOf?: string;
  /** Its Cassandra datacenter. */
  readonly datacenter?: string;
  /** The positions of its Cassandra tokens. For 16 random ones, add the string `'192.0.2.9 tokens=16'`. */
  readonly tokens?: ReadonlyArray<bigint | string>;
}

/** Edits that are made at once. Existing nodes go by name or address. If there are `brokers`, edits name those. */
export interface Change {
  /** A string is written as on the command line: `'192.0.2.9:6379 weight=2'`. */
  readonly add?: string | NewNode | ReadonlyArray<string | NewNode>;
  readonly remove?: string | readonly string[];
  readonly reweight?: Readonly<Record<string, number>>;
  /** Keeps a node's line but takes it out of service, like nginx's `down`. */
  readonly disable?: string | readonly string[];
  readonly enable?: string | readonly string[];
  /** The number of partitions to which a Kafka topic grows. */
  readonly partitions?: number;
  /** The topology to move to, instead of edits. */
  readonly to?: Topology | HashRing;
}

/** A key file that is streamed instead of loaded. */
export interface KeyFile extends KeyFileOptions {
  readonly file: FileContents;
}

/** A repeated key counts once, and its requests and bytes are summed. */
export type Keys = KeyFile | Keyspace | Iterable<Key | KeyRow>;

export interface InputOptions {
  /** The size of a key for which the input gives none. */
  readonly defaultBytes?: number;
  /** The number of distinct keys whose repeats are recognized. Defaults to 14,000,000. */
  readonly trackedKeys?: number;
  /** Analyses that place each key many times sample larger inputs. Defaults to 500,000. */
  readonly sampleKeys?: number;
}

export interface PlanOptions extends Change, InputOptions {
  /** The load to report on, and to even out with Redis slots. Defaults to `keys`. */
  readonly by?: Measure;
  /**
   * The sizes that fair shares follow. By default, machines are `resized` to their new weights. To get the peaks of
   * `balance`, give `equal`, or `unchanged` if it had `weightsAreCapacity`.
   */
  readonly machines?: 'resized' | 'unchanged' | 'equal';
  /** Bytes per second and node. Defaults to 100,000,000. */
  readonly bandwidth?: number;
  /** The number of hot keys to list. Defaults to 10. */
  readonly hotKeys?: number;
}

export interface BalanceOptions extends InputOptions, Pick<PlanOptions, 'hotKeys'> {
  /** Defaults to `requests`. */
  readonly by?: Measure;
  /** The share of keys that may move. Defaults to 0.1. */
  readonly budget?: number;
  /** Aims for loads in proportion to today's weights, instead of equal loads. */
  readonly weightsAreCapacity?: boolean;
  /** The ring points that the search may build, over all the weights that it tries. Defaults to 24,000,000. */
  readonly searchPoints?: number;
}

export interface FailureOptions extends InputOptions {
  /** Both default to a majority, or for Redis, Graphite and Kafka to 1. Kafka's writes need `min.insync.replicas`. */
  readonly readQuorum?: number;
  readonly writeQuorum?: number;
  /** Counts only the copies in the client's datacenter, as Cassandra's `LOCAL_QUORUM` does. */
  readonly localQuorum?: boolean;
  /** The clients' datacenter, for a local quorum. Defaults to the one that suffers most. */
  readonly datacenter?: string;
  /** The number of worst pairs to list. Defaults to 100. */
  readonly pairs?: number;
}

export interface LocateOptions {
  /** Other clients to show the keys under. `all` stands for the system's other clients and settings. */
  readonly algorithms?: ReadonlyArray<Algorithm | AlgorithmAlias | 'all'>;
}

export interface CompareOptions extends Change, InputOptions, Pick<PlanOptions, 'by' | 'machines'> {
  /** Defaults to the general-purpose algorithms, and the system's other clients and settings. */
  readonly algorithms?: LocateOptions['algorithms'];
}

export interface Proposal<T extends Topology | HashRing = Topology> {
  /**
   * Returns the resulting topology, including any proposed weights and slot moves. For a `HashRing` it returns a new
   * ring, without the disabled nodes and without a `cache`.
   */
  apply(): T;
}

/** One copy to make. `keyBytes` is exact even if the key is not UTF-8. */
export interface KeyMove {
  readonly key: string;
  readonly keyBytes: Bytes;
  readonly from: string;
  readonly to: string;
}

/** Finds the owners of keys. */
export function locate(topology: Topology | HashRing, keys: Key | Iterable<Key>, options?: LocateOptions): Locations;
/** Counts what a change moves. Without a change, reports today's balance and hot keys. With `null` as
 * the keys, this and the other analyses answer in shares of the hash space. */
export function plan<T extends Topology | HashRing = Topology>(topology: T, keys: Keys | null, options?: PlanOptions): Promise<Plan & Proposal<T>>;
/** Proposes weights or slot moves that lower the busiest node's load. */
export function balance<T extends Topology | HashRing = Topology>(topology: T, keys: Keys | null, options?: BalanceOptions): Promise<Balance & Proposal<T>>;
/** Evaluates the outage of each node, pair, host and zone. */
export function failures(topology: Topology | HashRing, keys: Keys | null, options?: FailureOptions): Promise<Failures>;
/** Makes the same change under each algorithm. Without a change, adds one node. */
export function compare(topology: Topology | HashRing, keys: Keys | null, options?: CompareOptions): Promise<Comparison>;
/** Lists the exact keys to copy, once for each new owner. */
export function keysToMove(before: Topology | HashRing, after: Topology | HashRing, keys: Keys): AsyncIterableIterator<KeyMove>;
