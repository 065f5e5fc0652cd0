// Ways to place keys on nodes, by the names of the nodes. The wasm numbers them, in order; the names
// stay here, so that a lookup makes no string.

import { Placement as RawPlacement, placementNames } from '#wasm';

import { RingError, attempt, listed, named, whole, wrong } from './errors.mjs';
import { Handle, LOGGED, RAW, alive } from './handle.mjs';
import { ready } from './instance.mjs';
import { bytesOf, findMany, put } from './keys.mjs';
import { checkArguments, checkFields, checkOptions } from './options.mjs';
import { History } from './placement-history.mjs';

const SIZE_OPTIONS = { minimumRingSize: 'envoy-ring-hash', tableSize: 'envoy-maglev' };

export class Placement extends Handle {
  static name = 'Placement';
  static [LOGGED] = ['algorithm', 'nodes'];
  // By number.
  #names;
  #options;
  #history;
  #isParsed;

  // Instead of an algorithm there may be what the wasm has made already.
  constructor(algorithm, nodes = [], options) {
    // The result of `toJSON` may be passed as the options.
    const { algorithm: _algorithm, nodes: _nodes, history, isParsed, ...given } = named(options);
    if (isParsed) throw new RingError('BAD_OPTION', 'the JSON of a parsed placement lacks the settings that decide its owners; save its text, and parse that again');
    checkOptions('Placement', given, ['loadFactor', 'minimumRingSize', 'tableSize']);
    const { loadFactor, minimumRingSize, tableSize } = named(options);
    const chosen = { loadFactor, minimumRingSize, tableSize };
    ready();
    super(algorithm instanceof RawPlacement ? algorithm : placed(algorithm, nodes, chosen));
    this.#options = Object.fromEntries(Object.entries(chosen).filter(([, value]) => value !== undefined));
    this.#know();
    this.#isParsed = algorithm instanceof RawPlacement;
    if (this.#isParsed) return;
    for (const [option, user] of Object.entries(SIZE_OPTIONS)) {
      if (option in this.#options && this.algorithm !== user) this.#refuse(`only ${user} has the option \`${option}\`; leave it out`);
    }
    this.#history = History.start(this);
    if (history !== undefined && this.#history) this.#restore(history);
  }

  #restore(history) {
    const replayed = History.replay(history, (nodes) => new Placement(this.algorithm, nodes, this.#options));
    const hasSameNodes = JSON.stringify(replayed.nodes) === JSON.stringify(this.nodes);
    [this[RAW], replayed[RAW]] = [replayed[RAW], this[RAW]];
    this.#history = replayed.#history;
    replayed.free();
    if (!hasSameNodes) this.#refuse('`history` ends with other nodes; pass the saved nodes, and then call `add` or `remove`');
  }

  /** @param {string} message Why the constructor fails. */
  #refuse(message) {
    this.free();
    throw new RingError('BAD_OPTION', message);
  }

  // Every algorithm that `new Placement` knows.
  static get names() {
    ready();
    return placementNames();
  }

  // The node that owns a key; undefined where none can.
  primary(key) {
    if (arguments.length > 1) checkArguments('Placement.primary', [key, arguments[1], arguments[2]], 1, 'first(key, n)');
    const raw = this[RAW];
    const length = put(key);
    return this.#names[length < 0 ? raw.primaryOf(bytesOf(key)) : raw.primaryAt(length)];
  }

  // The owners of many keys: an array of keys, or `{ bytes, ends }`.
  primaryMany(keys) {
    checkArguments('Placement.primaryMany', arguments, 1, 'primaryMany([a, b])');
    return findMany(keys, (bytes, ends) => this.#ownersOf(bytes, ends), (key) => this.primary(key));
  }

  #ownersOf(bytes, ends) {
    const names = this.#names;
    const numbers = this[RAW].primaryMany(bytes, ends);
    const owners = new Array(numbers.length);
    for (let at = 0; at < numbers.length; at += 1) owners[at] = names[numbers[at]];
    return owners;
  }

  // The first `n` different nodes of a key, or as many as there are, its primary first.
  first(key, n) {
    checkArguments('Placement.first', arguments, 2, 'HashRing.preferenceList(key, n, { spread })');
    whole(n, 'BAD_N', 'the number of nodes to be a non-negative integer');
    const raw = this[RAW];
    const length = put(key);
    const numbers = length < 0 ? raw.firstOf(bytesOf(key), n) : raw.firstAt(length, n);
    return Array.from(numbers, (number) => this.#names[number]);
  }

  // Bounded loads count what is assigned to a node, until it is released.
  assign(key) {
    checkArguments('Placement.assign', arguments, 1, 'keys.map((key) => placement.assign(key))');
    return this.#names[this[RAW].assign(bytesOf(key))];
  }

  release(name) {
    checkArguments('Placement.release', arguments, 1, 'release(a).release(b)');
    this[RAW].release(nameOf(name));
    return this;
  }

  // The last in order.
  add(node) {
    checkArguments('Placement.add', arguments, 1, 'add({ name, weight }).add(next)');
    const { name, weight, id } = specOf(node);
    attempt(() => this[RAW].add(name, weight, id));
    this.#history?.record(['add', { name, weight, ...(id > 0 && { id }) }]);
    return this.#know();
  }

  remove(name) {
    checkArguments('Placement.remove', arguments, 1, 'remove(a).remove(b)');
    attempt(() => this[RAW].remove(nameOf(name)));
    this.#history?.record(['remove', name]);
    return this.#know();
  }

  reweight(name, weight) {
    attempt(() => this[RAW].reweight(nameOf(name), weightOf(weight)));
    this.#history?.record(['reweight', name, weightOf(weight)]);
    return this;
  }

  // The same placement, to be changed apart from this one.
  clone() {
    // A class that extends this one may be made of other things.
    const copy = Reflect.construct(Placement, [this[RAW].copy(), undefined, this.#options], this.constructor);
    copy.#history = this.#history?.clone();
    copy.#isParsed = this.#isParsed;
    return copy;
  }

  get algorithm() {
    return this[RAW].algorithm();
  }

  get size() {
    return alive(this).#names.length;
  }

  // Every node, in the order in which the algorithm counts them.
  get nodes() {
    const weights = this[RAW].weights();
    const ids = this[RAW].ids();
    return this.#names.map((name, number) => {
      const node = { name, weight: weights[number] };
      return ids[number] > 0 ? { ...node, id: ids[number] } : node;
    });
  }

  // What makes the same placement again, where an algorithm does.
  toJSON() {
    return { algorithm: this.algorithm, nodes: this.nodes, ...this.#options, ...this.#history?.save(), ...(this.#isParsed && { isParsed: true }) };
  }

  #know() {
    this.#names = this[RAW].names();
    return this;
  }
}

function placed(algorithm, nodes, { loadFactor, minimumRingSize, tableSize }) {
  if (typeof algorithm !== 'string') {
    throw wrong('UNKNOWN_ALGORITHM', 'the algorithm name to be a string', algorithm);
  }
  // In the wasm 0 is the usual one.
  const thousandths = loadFactor === undefined ? 0 : Math.round(loadFactor * 1000) || 1;
  const bound = whole(thousandths, 'BAD_OPTION', 'loadFactor to be a number above 1');
  const size = algorithm === 'envoy-ring-hash' ? minimumRingSize : tableSize;
  if (size !== undefined && algorithm.startsWith('envoy')) whole(size, 'BAD_OPTION', 'minimumRingSize or tableSize to be an unsigned 32-bit integer');
  const specs = Array.from(listed(nodes, 'BAD_ARGUMENT', 'a list of nodes'), specOf);
  const column = (name) => specs.map((spec) => spec[name]);
  const [weights, ids] = [Uint32Array.from(column('weight')), Uint32Array.from(column('id'))];
  return attempt(() => new RawPlacement(algorithm, column('name'), weights, ids, bound, size));
}

function specOf(node) {
  checkFields('a node', node, ['name', 'weight', 'id']);
  if (node?.zone) throw new RingError('BAD_OPTION', 'a Placement has no zones; leave `zone` out, or use `HashRing`');
  const { name, weight = 1, id } = typeof node === 'string' ? { name: node } : node ?? {};
  if (name === undefined) throw wrong('BAD_NAME', 'one node, as a string or as { name, weight }', node);
  return { name: nameOf(name), weight: weightOf(weight), id: idOf(id) };
}

function nameOf(name) {
  if (typeof name !== 'string') throw wrong('BAD_NAME', 'the node name to be a string', name);
  return name;
}

/**
 * Accepts an integer, also with a floating-point error. Rounding a real fraction would change the node's share.
 * @param {unknown} weight
 */
function weightOf(weight) {
  const isNearInteger = typeof weight === 'number' && Math.abs(weight - Math.round(weight)) < 1e-9;
  const wanted = 'the weight to be an unsigned 32-bit integer (scale all weights by the same factor)';
  return whole(isNearInteger ? Math.round(weight) : weight, 'BAD_WEIGHT', wanted);
}

// In the wasm 0 is none.
function idOf(id) {
  if (id === 0) throw wrong('BAD_OPTION', 'the id to be at least 1', id);
  return whole(id ?? 0, 'BAD_OPTION', 'the id to be a positive 32-bit integer');
}
