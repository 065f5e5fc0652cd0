// Topologies, and the changes that the planner applies to them.

import { Topology as RawTopology } from '#wasm';

import { RingError, attempt, listed, named, wrong } from '../errors.mjs';
import { Handle, rawOf } from '../handle.mjs';
import { ready } from '../instance.mjs';
import { bytesOf, isBytes } from '../keys.mjs';
import { checkArguments, checkFields, checkOptions } from '../options.mjs';

/** @import { HashRing } from '../index.js' */
/** @import { Change, NewNode, ParseOptions, TopologyOptions } from '../plan.js' */

export const CHANGE_OPTIONS = ['add', 'remove', 'reweight', 'disable', 'enable', 'partitions', 'to'];
const LIST_OPTIONS = ['algorithm', 'replicas', 'virtualNodes'];
const PARSE_OPTIONS = [
  'system',
  'pool',
  'datacenters',
  'simpleStrategy',
  'keyType',
  'haproxyVersion',
  'topologyHeader',
  'allowUnassignedSlots',
  ...LIST_OPTIONS,
];

/** @extends {Handle<RawTopology>} */
export class Topology extends Handle {
  static name = 'Topology';

  /** @param {TopologyOptions | RawTopology} options */
  constructor(options) {
    checkArguments('Topology', arguments, 1, 'new Topology({ nodes, replicas })');
    ready();
    const raw = options instanceof RawTopology ? options : fromNodes(named(options));
    super(raw);
    Object.assign(this, raw.describe());
  }

  /**
   * @param {string | Uint8Array} text
   * @param {ParseOptions} [options]
   */
  static parse(text, options) {
    ready();
    if (typeof text !== 'string' && !isBytes(text))
      throw wrong('BAD_TOPOLOGY', 'the topology to be a string or a Uint8Array', text);
    const { datacenters, ...others } = named(options);
    checkOptions('Topology.parse', options, PARSE_OPTIONS);
    const factors = Object.entries(named(datacenters, 'an object that maps datacenters to replication factors'));
    return new Topology(
      attempt(
        () => new RawTopology(bytesOf(text), { ...others, datacenters: factors, allTopics: others.pool === undefined }),
      ),
    );
  }
}

/**
 * Recognizes the ring of any entry point, although each has a class of its own.
 * @param {any} value
 * @returns {value is HashRing}
 */
export const isRing = (value) => value?.[Symbol.toStringTag] === 'HashRing';

/**
 * Returns the generated object of a topology, or of a ring as it is now.
 * @param {unknown} given
 * @returns {RawTopology}
 */
export function rawTopology(given) {
  ready();
  if (isRing(given)) return attempt(() => RawTopology.ofRing(given.toJSON()));
  if (given instanceof Topology) return rawOf(given, Topology);
  throw wrong('BAD_ARGUMENT', 'a HashRing, or a Topology from the same entry point', given);
}

/**
 * Builds a ring of the same class as `original` that gives keys the owners that `topology` does.
 * @param {RawTopology} topology
 * @param {HashRing} original
 */
export function toRing(topology, original) {
  const { nodes, virtualNodes, description } = topology.describe();
  if (virtualNodes === null) {
    throw new RingError(
      'BAD_OPTION',
      `option \`to\`: no HashRing places keys like ${description}; use that topology itself`,
    );
  }
  // The keys of a disabled node go where they would without it.
  const live = nodes.filter(({ isDown }) => !isDown);
  const Ring = /** @type {typeof HashRing} */ (original.constructor);
  return new Ring({ nodes: live.map(({ name, weight, zone }) => ({ name, weight, zone: zone ?? '' })), virtualNodes });
}

/**
 * Converts a change for the one wasm call that consumes it.
 * @param {RawTopology} topology
 * @param {Change} change
 */
export function rawChange(topology, { add = [], remove = [], reweight, disable = [], enable = [], partitions, to }) {
  const edits = {
    add: [add].flat().map(nodeText),
    remove: [remove].flat(),
    reweight: Object.entries(named(reweight, 'an object that maps node names to weights')),
    disable: [disable].flat(),
    enable: [enable].flat(),
  };
  if (to === undefined) return attempt(() => topology.edits({ ...edits, partitions }));
  if (partitions !== undefined) throw wrong('BAD_OPTION', '`to` to be the only change', 'partitions');
  const edit = Object.entries(edits).find(([, list]) => list.length > 0);
  if (edit) throw wrong('BAD_OPTION', '`to` to be the only change', edit[0]);
  return rawTopology(to).asTarget();
}

/** @param {TopologyOptions} options */
function fromNodes(options) {
  checkOptions('Topology', options, ['nodes', ...LIST_OPTIONS]);
  const { nodes, algorithm, replicas, virtualNodes } = options;
  const list = Array.from(listed(nodes, 'BAD_ARGUMENT', 'a list of nodes'), (node) => {
    checkFields('a node', node, ['name', 'weight', 'zone']);
    const {
      name,
      weight = 1,
      zone,
    } = typeof node === 'string' ? { name: node } : named(node, 'a node name or an object that describes a node');
    if (!Number.isFinite(weight)) throw wrong('BAD_WEIGHT', 'the weight to be a finite number', weight);
    return { name, weight, zone };
  });
  const text = bytesOf(JSON.stringify(list));
  return attempt(() => new RawTopology(text, { system: 'nodes', algorithm, replicas, virtualNodes }));
}

/**
 * Writes a node as on the command line, so that it gets its system's defaults.
 * @param {string | NewNode} node
 */
function nodeText(node) {
  if (typeof node === 'string') return node;
  const {
    name,
    address,
    weight,
    zone,
    datacenter,
    id,
    replicaOf,
    tokens = [],
  } = named(node, 'an object that describes a node');
  checkOptions('a new node', node, ['name', 'address', 'weight', 'zone', 'datacenter', 'id', 'replicaOf', 'tokens']);
  const rounded = tokens.find((token) => typeof token === 'number' && !Number.isSafeInteger(token));
  if (rounded !== undefined) throw wrong('BAD_OPTION', 'the token to be a bigint or a string', rounded);
  const attributes = Object.entries({ name: address && name, weight, zone, datacenter, id, 'replica-of': replicaOf });
  const words = [
    address ?? name ?? '',
    ...attributes.filter(([, value]) => value !== undefined).map((pair) => pair.join('=')),
    ...tokens.map((token) => `token=${token}`),
  ];
  const split = words.find((word) => /[\s,]/.test(word));
  if (split) throw wrong('BAD_NAME', 'the fields of a new node to have no spaces or commas', split);
  return words.join(' ');
}
