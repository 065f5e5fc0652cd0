import type { Key, PackedKeys } from './index.js';

export * from './index.js';

/** What {@link Placement.names} has. */
export type Algorithm =
  | 'ring'
  | 'bounded-loads'
  | 'partitions'
  | 'jump'
  | 'rendezvous'
  | 'maglev'
  | 'multi-probe'
  | 'anchor'
  | 'modulo'
  | 'libmemcached-ketama'
  | 'libmemcached-weighted'
  | 'twemproxy'
  | 'twemproxy-md5'
  | 'nginx'
  | 'haproxy'
  | 'haproxy-djb2'
  | 'haproxy-djb2-avalanche'
  | 'envoy-ring-hash'
  | 'envoy-maglev'
  | 'hashring'
  | 'uhashring'
  | 'uhashring-ketama'
  | 'groupcache'
  | 'stathat'
  | 'libmemcached-modulo'
  | 'pymemcache'
  | 'dalli'
  | 'kafka-java'
  | 'kafka-librdkafka'
  | 'kafka-sarama'
  | 'kafka-kafkajs-legacy'
  | 'carbon_ch'
  | 'fnv1a_ch'
  | 'c-relay-carbon_ch'
  | 'c-relay-fnv1a_ch';

/** Other names for some of those: a client's, for its default, and librdkafka's partitioners. */
export type AlgorithmAlias =
  | 'pylibmc' | 'libmemcached' | 'java' | 'kafkajs' | 'kafka-python' | 'murmur2' | 'murmur2_random' | 'librdkafka'
  | 'confluent-kafka' | 'kcat' | 'consistent_random' | 'sarama' | 'fnv1a_random' | 'kafkajs-legacy';

/** A node as a placement is told of it. */
export interface WeightedNode {
  /** 1 to 128 bytes of text, as the algorithm hashes it. */
  readonly name: string;
  /** Its part beside the others: a whole number, 1 unless told, 0 to own nothing. */
  readonly weight?: number;
  /** The id that a configuration gives it, from 1 on: what HAProxy hashes. */
  readonly id?: number;
}

/** A node that a placement has. */
export interface PlacedNode extends WeightedNode {
  readonly weight: number;
}

/** A call that changed a placement: the method's name, and its arguments. */
export type PlacementChange = ['add', WeightedNode] | ['remove', string] | ['reweight', string, number];

/** The nodes that a placement was created with, and every change since. */
export interface PlacementHistory {
  readonly nodes: WeightedNode[];
  readonly changes: PlacementChange[];
}

export interface PlacementOptions {
  /** Written by `toJSON` for the algorithms whose owners depend on the order of past changes. */
  readonly history?: PlacementHistory;
  /** With `bounded-loads`: how much of the mean a node may have; above 1, 1.25 unless told. */
  readonly loadFactor?: number;
  /** For `envoy-ring-hash` only: Envoy's `minimum_ring_size`. Defaults to 1,024. */
  readonly minimumRingSize?: number;
  /** For `envoy-maglev` only: Envoy's `table_size`, a prime. Defaults to 65,537. */
  readonly tableSize?: number;
}

/**
 * Decides which node a key belongs to: our algorithms, the field's, and those of systems that people
 * run, right to the bit. The same nodes in the same order place every key alike everywhere; with `anchor`
 * and `partitions`, if they also came and went alike.
 */
export class Placement {
  /**
   * Throws `UNKNOWN_ALGORITHM`, `NODE_EXISTS`, `BAD_WEIGHT`, `FULL`, `UNABLE` for a load factor that the
   * algorithm does not have, and `BAD_TOPOLOGY` where two nodes of HAProxy have one id.
   */
  constructor(
    algorithm: Algorithm | AlgorithmAlias,
    nodes?: Iterable<string | WeightedNode>,
    options?: PlacementOptions,
  );

  /** Every algorithm. */
  static readonly names: Algorithm[];

  /** The node that owns a key; undefined where no node can own one. */
  primary(key: Key): string | undefined;
  /** The owners of many keys at once: an array of keys, or bytes one after the other and where each ends. */
  primaryMany(keys: Iterable<Key> | PackedKeys): (string | undefined)[];
  /** The first `n` different nodes of a key, or as many as own keys, its primary first. */
  first(key: Key, n: number): string[];

  /**
   * Assigns a key, or a request, to its node. With `bounded-loads` that node has one more until it is
   * released, and no node gets more than the load factor allows, rounded up; other algorithms
   * count nothing.
   */
  assign(key: Key): string | undefined;
  /**
   * The node has one less of those that were assigned to it. Does nothing for a node that is gone; what was
   * assigned to that one is not to be released once another node has its name.
   */
  release(name: string): this;

  /** The last in order. Throws `UNABLE` where the algorithm cannot, as for `remove` and `reweight`. */
  add(node: string | WeightedNode): this;
  remove(name: string): this;
  reweight(name: string, weight: number): this;

  /** The same placement, to be changed apart from this one. What a class that extends this one adds is not copied. */
  clone(): this;

  /** Its name; `redis` and `cassandra` come from texts alone. */
  readonly algorithm: Algorithm | 'redis' | 'cassandra';
  readonly size: number;
  /** Every node, in the order in which the algorithm counts them. */
  readonly nodes: PlacedNode[];
  /**
   * `new Placement(saved.algorithm, saved.nodes, saved)` has the same owners. The assignments of `bounded-loads`
   * are not saved. Nor are the settings of a parsed configuration, so the constructor refuses JSON with `isParsed`.
   */
  toJSON(): PlacementOptions & { algorithm: Algorithm | 'redis' | 'cassandra'; nodes: PlacedNode[]; isParsed?: true };

  /** Frees its memory now. What is called after that throws `FREED`; freeing again does nothing. */
  free(): void;
  [Symbol.dispose](): void;
}
