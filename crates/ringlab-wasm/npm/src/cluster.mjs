// The whole simulated store: time, network and disks are simulated from a seed, so the same calls
// give the same history everywhere.

import { Cluster as RawCluster, NewNodes, playScenario, settingNames } from '#wasm';

import { DETACHED, isDetached } from './detached.mjs';
import { RingError, attempt, named, whole, wrong } from './errors.mjs';
import { Handle, LOGGED, RAW, rawOf } from './handle.mjs';
import { INSPECT, inspected, withBigintJson } from './inspect.mjs';
import { ready } from './instance.mjs';
import { bytesOf, isBytes } from './keys.mjs';
import { Keyspace } from './keyspace.mjs';
import { checkArguments, checkFields, checkOptions, closest } from './options.mjs';
import { checkVirtualNodes, specOf, text, weightText } from './ring.mjs';
import { settingsOf } from './settings.mjs';

const NODES = 8;
const NODES_MAX = 1000;
// The most that one call into the wasm takes.
const MICROSECONDS_MAX = 0xffff_ffff;

export class Cluster extends Handle {
  static name = 'Cluster';
  static [LOGGED] = ['now', 'isSettled'];
  #clients = new Map();

  constructor(options) {
    checkArguments('Cluster', arguments, 1, 'new Cluster({ nodes, settings })');
    const { nodes = NODES, virtualNodes = 256, seed = 1, settings, keys, likeServer = false } = named(options);
    ready();
    checkOptions('Cluster', options, ['nodes', 'virtualNodes', 'seed', 'settings', 'keys', 'likeServer'], asSetting);
    checkVirtualNodes(virtualNodes);
    whole(seed, 'BAD_OPTION', 'the seed to be an unsigned 32-bit integer');
    if (typeof likeServer !== 'boolean') throw wrong('BAD_OPTION', 'likeServer to be true or false', likeServer);
    const specs = nodesOf(nodes);
    const chosen = settingsOf(settings);
    const none = keys === undefined ? Keyspace.from([]) : undefined;
    try {
      const loaded = rawOf(keys ?? none, Keyspace);
      super(attempt(() => new RawCluster(seed, virtualNodes, rawNodes(specs), ...chosen, loaded, likeServer)));
    } finally {
      none?.free();
    }
  }

  // A client carries the contexts of what it has read to what it writes: two that write without
  // having read each other's value leave siblings.
  client(name = 'ada') {
    checkArguments('Cluster.client', arguments, 1, 'client(name).get(key, settings)');
    text(name, 'the name of a client', 'BAD_OPTION');
    if (!this.#clients.has(name)) this.#clients.set(name, new Client(this, name));
    return this.#clients.get(name);
  }

  get(key, options) {
    return this.client().get(key, options);
  }

  put(key, value, options) {
    return this.client().put(key, value, options);
  }

  delete(key, options) {
    return this.client().delete(key, options);
  }

  // Nodes join: names, specs, lists of them, or nothing for one that is named and placed.
  add(...nodes) {
    const specs = (nodes.length === 0 ? [{}] : nodes.flat()).map(newNode);
    return this.#do((raw) => raw.add(rawNodes(specs)));
  }

  remove(...names) {
    return this.#do((raw) => raw.remove(checked(names)));
  }

  // Crashed nodes are given up for lost; new ones take their parts.
  replace(...names) {
    return this.#do((raw) => raw.replace(checked(names)));
  }

  reweight(name, weight) {
    checkArguments('Cluster.reweight', arguments, 2, 'reweight(name, weight).rezone(name, zone)');
    return this.#do((raw) => raw.reweight(nodeName(name), weightText(weight)));
  }

  rezone(name, zone) {
    return this.#do((raw) => raw.rezone(nodeName(name), text(zone, 'the zone')));
  }

  // Settings of the store, all at once: `{ n: 5, r: 3, readRepair: 'blocking' }`.
  set(settings) {
    return this.#do((raw) => raw.set(...settingsOf(settings)));
  }

  setVirtualNodes(count) {
    checkVirtualNodes(count);
    return this.#do((raw) => raw.setVirtualNodes(count));
  }

  pause(...names) {
    return this.#fault('pause', names);
  }

  resume(...names) {
    return this.#fault('resume', names);
  }

  // These nodes hear only each other, and all others only each other.
  partition(...names) {
    return this.#fault('partition', names);
  }

  crash(...names) {
    return this.#fault('crash', names);
  }

  restart(...names) {
    return this.#fault('restart', names);
  }

  // They crash, and their disks are emptied.
  wipe(...names) {
    return this.#fault('wipe', names);
  }

  heal() {
    return this.#fault('heal', []);
  }

  // The next event; whether there was one.
  step() {
    return this[RAW].step();
  }

  // Lets simulated milliseconds pass.
  advance(milliseconds) {
    if (!(Number.isFinite(milliseconds) && milliseconds >= 0)) {
      throw wrong('BAD_OPTION', 'a number of milliseconds', milliseconds);
    }
    let left = Math.round(milliseconds * 1000);
    do {
      const now = Math.min(left, MICROSECONDS_MAX);
      this[RAW].advance(now);
      left -= now;
    } while (left > 0);
    return this;
  }

  // Lets changes and requests under way come to their end.
  settle() {
    return this.#do((raw) => raw.settle());
  }

  get isSettled() {
    return this[RAW].isSettled();
  }

  undo() {
    return this.#do((raw) => raw.undo());
  }

  redo() {
    return this.#do((raw) => raw.redo());
  }

  // Simulated milliseconds since it began.
  get now() {
    return this[RAW].now() / 1000;
  }

  // How many events there were, and their digest: equal on every platform.
  history() {
    return withBigintJson({ events: this[RAW].events(), digest: BigInt.asUintN(64, this[RAW].digest()) });
  }

  // All that there is to see, as a plain object.
  snapshot() {
    const seen = attempt(() => this[RAW].snapshot());
    const settings = seen.settings.map(([name, value]) => [camel(name), value]);
    return { ...seen, settings: Object.fromEntries(settings) };
  }

  // Plays a scenario file: steps with what is expected to be seen after each.
  static play(scenario) {
    ready();
    const told = attempt(() => playScenario(text(scenario, 'the scenario', 'BAD_SCENARIO')));
    return { passed: told.differences.length === 0, ...told };
  }

  #fault(kind, names) {
    return this.#do((raw) => raw.fault(kind, checked(names)));
  }

  #do(command) {
    const raw = this[RAW];
    attempt(() => command(raw));
    return this;
  }
}

// An end user of a cluster. Each call runs simulated time until its answer is there.
class Client {
  #cluster;
  #name;
  #number;

  constructor(cluster, name) {
    this.#cluster = cluster;
    this.#name = name;
    this.#number = cluster[RAW].client(name);
  }

  get name() {
    return this.#name;
  }

  // Keeps Vue from wrapping it in a proxy, which could not reach the private fields.
  get [Symbol.toStringTag]() {
    return 'Client';
  }

  [INSPECT](...args) {
    return inspected('Client', { name: this.#name }, args);
  }

  get(key, settings) {
    checkAttached('BAD_KEY', 'the key', key);
    this.#prefer(settings);
    const told = this.#answer((raw) => raw.get(this.#number, bytesOf(key)));
    if (told.outcome !== 'values') return told;
    return { ...told, context: this.#cluster[RAW].context(this.#number, bytesOf(key)) };
  }

  put(key, value, options) {
    if (typeof value !== 'string' && !isBytes(value)) {
      throw wrong('BAD_VALUE', 'the value to be a string or a Uint8Array', value);
    }
    checkAttached('BAD_VALUE', 'the value', value);
    const bytes = bytesOf(value);
    this.#prepare(key, options, bytes.length);
    return this.#answer((raw) => raw.put(this.#number, bytesOf(key), bytes));
  }

  delete(key, options) {
    this.#prepare(key, options);
    return this.#answer((raw) => raw.delete(this.#number, bytesOf(key)));
  }

  // For this request alone.
  #prefer(settings) {
    attempt(() => this.#cluster[RAW].prefer(this.#number, ...settingsOf(settings)));
  }

  // What another client has read, as its answer told: now this one has read it, too, unless it is refused.
  #prepare(key, options, valueBytes = 0) {
    const { context, ...settings } = named(options);
    checkAttached('BAD_KEY', 'the key', key);
    checkAttached('BAD_CONTEXT', 'the context', context);
    this.#prefer(settings);
    if (context === undefined) return;
    if (!isBytes(context)) throw wrong('BAD_CONTEXT', 'the context from an earlier read or write', context);
    attempt(() => this.#cluster[RAW].takeContext(this.#number, bytesOf(key), context, valueBytes));
  }

  #answer(request) {
    const raw = this.#cluster[RAW];
    const { outcome, steps, fallbacks, ...told } = attempt(() => request(raw));
    return { outcome, ...MEANT[outcome](told), steps, fallbacks };
  }
}

function checkAttached(code, name, data) {
  if (isBytes(data) && isDetached(data)) throw new RingError(code, `${name} ${DETACHED}`);
}

// What each outcome tells.
const MEANT = {
  stored: ({ beside }) => ({ beside }),
  values: ({ values }) => {
    const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
    return { values, texts: values.map((bytes) => decoder.decode(bytes)) };
  },
  unreachable: ({ needed, answered }) => ({ needed, answered }),
  refused: ({ reason }) => ({ reason }),
  unanswered: () => {
    throw new RingError('UNANSWERED', 'the request got no response from the cluster');
  },
};

// Where an option belongs if it is a setting of the store.
function asSetting(name) {
  const setting = closest(name, settingNames().map(camel));
  return setting && `settings: { ${setting} }`;
}

function nodesOf(nodes) {
  if (Array.isArray(nodes)) return nodes.map(specOf);
  whole(nodes, 'BAD_OPTION', `a list of nodes, or a node count from 1 to ${NODES_MAX}`, NODES_MAX, 1);
  return Array.from({ length: nodes }, (_, index) => specOf(`node-${index + 1}`));
}

function newNode(node) {
  checkFields('a node', node, ['name', 'weight', 'zone']);
  const { name, weight = 1, zone } = typeof node === 'string' ? { name: node } : named(node, 'a node name or an object that describes a node');
  return {
    name: name === undefined ? name : nodeName(name),
    weight: weightText(weight),
    zone: zone === undefined ? zone : text(zone, 'the zone'),
  };
}

// Taken over by the call that they are given to.
function rawNodes(specs) {
  const nodes = new NewNodes();
  for (const { name, weight, zone } of specs) nodes.push(name, weight, zone);
  return nodes;
}

const nodeName = (name) => text(name, 'the node name');
const checked = (names) => names.map(nodeName);
const camel = (name) => name.replace(/-([a-z])/g, (_, letter) => letter.toUpperCase());
