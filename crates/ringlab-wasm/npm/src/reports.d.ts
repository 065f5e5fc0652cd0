import type { Load } from './index.js';
import type { KeyFileReport } from './keyfile.js';

export type Measure = 'keys' | 'bytes' | 'requests';

export interface RenderOptions {
  /** The most rows of each table. Defaults to all. */
  readonly maxRows?: number;
}

/** A result that renders itself. `JSON.stringify` gives its data. */
export interface Report {
  /** The system and its settings. */
  readonly placement: string;
  /** The names that `toCsv` accepts. */
  readonly tables: string[];
  toText(options?: RenderOptions): string;
  toMarkdown(options?: RenderOptions): string;
  /** Returns one table or all, safe to open in a spreadsheet. */
  toCsv(table?: string): string;
}

export interface Analysis extends Report {
  /** The answer in words. */
  readonly summary: string;
  readonly input: Input;
  /** How the keys were read, if they came from a file. */
  readonly keyFile?: KeyFileReport;
  /** Assumptions and caveats. */
  readonly notes: string[];
}

export interface Input {
  /** The number of rows, including repeats. */
  readonly rows: number;
  /** The distinct keys, with their requests and bytes. */
  readonly total: Load;
  /** Rows counted as new keys unchecked, because `trackedKeys` was reached. */
  readonly uncheckedRows: number;
  /** The size of the sample, if some figures are estimated from one. */
  readonly sampledKeys: number | null;
  /** What the system hashes. */
  readonly hashed: string;
  /** The keys that are not hashed, and so count for no node. */
  readonly unhashed: Load;
  /** Whether random keys stand for the hash space. */
  readonly isHashSpace: boolean;
  readonly terms: Terms;
  /** The Kafka records that have no key. They are requests in `total` and, unless `isRecorded`, in `unhashed`. */
  readonly keylessRecords: number;
  /** The Kafka records whose key is binary. They are counted like those without one. */
  readonly unreadRecords: number;
  /** Whether today's loads are those of the partitions in a dump, instead of computed ones. */
  readonly isRecorded: boolean;
  /** Present if the keys come from a dump of Kafka records with their partitions. */
  readonly partitionCheck: PartitionCheck | null;
}

/** The system's nouns: for Kafka `partition`, `partition` and `broker`. */
export interface Terms {
  readonly node: string;
  readonly owner: string;
  readonly machine: string;
}

/** How the partitions in a dump compare with the computed ones. */
export interface PartitionCheck {
  readonly summary: string;
  readonly checked: number;
  readonly matching: number;
  /** The partitioner that explains the keys which are elsewhere, if one surely does. */
  readonly writer: string | null;
}

export interface HotKey {
  /** The key, in printable form. */
  readonly key: string;
  /** The node that serves it today. */
  readonly owner: string | null;
  readonly load: Load;
  /** If false, `load` is a lower bound: the key's first rows came before it stood out. */
  readonly isExact: boolean;
}

export interface Locations extends Report {
  /** The keys, in the order given. */
  readonly keys: Location[];
  /** The answer in words, and any warnings. */
  readonly summary: string;
  /** Assumptions and caveats. */
  readonly notes: string[];
  readonly terms: Terms;
  /** The most owners of any of the keys. */
  readonly copies: number;
  /** Whether the owners are Kafka partitions whose brokers are known. */
  readonly hasBrokers: boolean;
  /** The other placements under which the keys are shown. */
  readonly algorithms: string[];
  /** What the system hashes. */
  readonly hashed: string;
}

export interface Location {
  /** The key, in printable form. */
  readonly key: string;
  /** The node that serves it, then those with other copies. Empty if none does. */
  readonly owners: string[];
  /** Its slot in a Redis Cluster. */
  readonly slot: number | null;
  /** The Kafka broker that leads its partition, if one is known to. */
  readonly leader: string | null;
  /** Its owner under each of `algorithms`. */
  readonly alternatives: Array<string | null>;
}

export interface Plan extends Analysis {
  /** If false, the plan describes today's cluster. */
  readonly hasChange: boolean;
  /** The measure of the peaks, and the one that slot moves even out. */
  readonly by: Measure;
  /** The highest load of any node relative to its fair share. */
  readonly peakBefore: number;
  /** The same after the change. */
  readonly peakAfter: number;
  /** Whether the fair shares after the change take new weights for resized machines. */
  readonly resizesMachines: boolean;
  /** The keys that one node gives up and another gets. */
  readonly moved: Load;
  /** The keys that get a new copy, and stay on all their nodes. */
  readonly gained: Load;
  /** The keys that keep some copies, but no longer a majority, or Kafka's `min.insync.replicas`. */
  readonly lostQuorum: Load;
  /** Whether the change leaves a Redis Cluster without most masters, or without one for some slot. */
  readonly stopsCluster: boolean;
  /** The keys that lose their only server. */
  readonly stranded: Load;
  /** The keys that keep fewer copies. */
  readonly degraded: Load;
  /** Whether the nodes are Kafka partitions, so that nothing is copied. */
  readonly recordsStay: boolean;
  /** The load on the partitions that each Kafka broker leads. */
  readonly brokers: { readonly name: string; readonly before: Load; readonly after: Load }[];
  /** All new copies. Its bytes are the cluster's extra disk space until old copies are deleted. */
  readonly copied: Load;
  /** The fewest copies that could give the same key counts: the sum of the nodes' net gains. */
  readonly minimumCopies: number;
  /** The share of all copies that a perfectly even placement would move. */
  readonly idealShare: number;
  /** Bytes per second and node. */
  readonly bandwidth: number;
  /** The time of the node that sends or receives most. `null` if the keys have no sizes. */
  readonly seconds: number | null;
  /** The most extra disk space on one node, if all copies are made before any is deleted. */
  readonly peakExtraBytes: number | null;
  /** The nodes, with new ones last. */
  readonly nodes: NodeLoad[];
  /** The transfers, largest first. */
  readonly transfers: Transfer[];
  /** The Redis slots to move. */
  readonly slotMoves: SlotMove[];
  readonly hotKeys: HotKey[];
}

export interface NodeLoad {
  readonly name: string;
  /** Its weight before the change, or 0 if it serves no keys. */
  readonly weightBefore: number;
  /** Its weight after the change. */
  readonly weightAfter: number;
  /** Its fair share of all copies. */
  readonly shareBefore: number;
  /** The same after the change. */
  readonly shareAfter: number;
  /** Its load before the change. */
  readonly before: Load;
  /** Its load after the change. */
  readonly after: Load;
  /** The copies that it sends. */
  readonly sent: Load;
  /** The copies that it receives. */
  readonly received: Load;
  /** If it is a Kafka partition, the broker that leads it. */
  readonly leaderBefore: string | null;
  readonly leaderAfter: string | null;
}

export interface Transfer {
  readonly from: string;
  readonly to: string;
  /** The keys that are copied. */
  readonly load: Load;
}

export interface SlotMove {
  readonly from: string;
  readonly to: string;
  /** The first and last slot of each range, in ascending order. */
  readonly ranges: [number, number][];
  /** The number of slots. */
  readonly slots: number;
  /** The keys in those slots. */
  readonly load: Load;
}

export interface Balance extends Analysis {
  /** The load that was balanced. */
  readonly by: Measure;
  /** The highest load of any node relative to its fair share. */
  readonly peakBefore: number;
  /** The same under the proposal. */
  readonly peakAfter: number;
  /** The share of keys that the proposal moves. */
  readonly movedShare: number;
  /** Whether a better balance was found that moves too many keys. */
  readonly isLimitedByBudget: boolean;
  /** A key whose load alone exceeds a node's fair share. */
  readonly limitingKey: HotKey | null;
  /** The weights to change. */
  readonly weights: WeightChange[];
  /** The Redis slots to move. */
  readonly slotMoves: SlotMove[];
  readonly nodes: NodeLoad[];
  readonly hotKeys: HotKey[];
}

export interface WeightChange {
  readonly name: string;
  readonly before: number;
  readonly after: number;
}

export interface Failures extends Analysis {
  /** The most copies of any key. */
  readonly copies: number;
  /** The copies that a read needs. */
  readonly readQuorum: number;
  /** The copies that a write needs. */
  readonly writeQuorum: number;
  /** The nodes that are down today. */
  readonly alreadyDown: string[];
  /** Whether the nodes are a Kafka topic's brokers. */
  readonly hasBrokers: boolean;
  /** The Kafka topics, if there are several. Shares and loads are then of partitions, not of keys. */
  readonly topics: string[];
  readonly nodes: Outage[];
  readonly pairs: Outage[];
  /** Every host, if some have several nodes. */
  readonly hosts: Outage[];
  /** Every zone and datacenter. */
  readonly zones: Outage[];
  /** The number of pairs. */
  readonly pairsEvaluated: number;
  /** The number of pairs that leave some key without a quorum. */
  readonly pairsWithLosses: number;
}

export interface Outage {
  /** The host or zone, or the nodes' names. */
  readonly name: string;
  readonly nodes: string[];
  /** The share of keys with too few copies for a read. */
  readonly noReadQuorum: number;
  /** The share of keys with too few copies for a write. */
  readonly noWriteQuorum: number;
  /** The share of keys with no copy left. */
  readonly noCopy: number;
  /** Whether a Redis Cluster serves nothing, for want of most masters or of one for some slot. */
  readonly stopsCluster: boolean;
  /** Whether it loses its majority of masters, and so stops even with `cluster-require-full-coverage` off. */
  readonly losesMajority: boolean;
  /** Whether the zone is a whole datacenter. */
  readonly isDatacenter: boolean;
  /** Among several Kafka topics, those with a partition that lacks a quorum. */
  readonly topics: string[];
  /** The keys that these nodes served and others take over. */
  readonly inherited: Load;
  /** The number of nodes that take over keys. */
  readonly heirCount: number;
  /** The ten that take over the most requests. */
  readonly heirs: Heir[];
}

export interface Heir {
  readonly name: string;
  /** The keys that it takes over. */
  readonly load: Load;
}

export interface Comparison extends Analysis {
  /** The measure of the peaks. */
  readonly by: Measure;
  /** The share of keys that a perfectly even placement would move. */
  readonly idealShare: number;
  /** The placement to use, if the system has a choice and there are enough keys to tell. It is the current one unless another is much more even, or moves much less. */
  readonly recommended: string | null;
  /** The topology's own placement, then each algorithm with its default settings. */
  readonly contenders: Contender[];
  /** The ring's peak load on today's nodes, by number of virtual nodes. */
  readonly curve: CurvePoint[];
}

export interface Contender {
  /** The algorithm or system. */
  readonly name: string;
  /** Whether this is the topology's own placement. */
  readonly isCurrent: boolean;
  /** Whether the topology's own software can be set to use it. */
  readonly isOffered: boolean;
  /** The share of keys whose owner changes. */
  readonly movedShare: number | null;
  /** For another client of the same servers, the share of keys that it sends elsewhere today. */
  readonly disputedShare: number | null;
  /** For another placement that the system offers, the share of keys that switching to it moves. */
  readonly switchShare: number | null;
  /** The highest load of any node relative to its fair share. */
  readonly peakBefore: number | null;
  /** The same after the change. */
  readonly peakAfter: number | null;
  /** A caveat, or the reason that there are no figures. */
  readonly note: string | null;
}

export interface CurvePoint {
  /** Virtual nodes for a node of median weight. */
  readonly virtualNodes: number;
  readonly low: number;
  readonly median: number;
  readonly high: number;
}
