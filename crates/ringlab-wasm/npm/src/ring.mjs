// The hash ring, by the names of its nodes. The wasm numbers them; the names stay here, so that a
// lookup makes no string.

import { HashRing as RawRing } from '#wasm';

import { RingError, attempt, listed, named, whole, wrong } from './errors.mjs';
import { Handle, LOGGED, RAW, alive, rawOf } from './handle.mjs';
import { ready } from './instance.mjs';
import { arePacked, findMany, left, put, token } from './keys.mjs';
import { Movement, rangeOf, replication } from './movement.mjs';
import { checkArguments, checkFields, checkOptions } from './options.mjs';

const RANGE_ROW = 3;
const LIST_OPTIONS = ['spread'];

export class HashRing extends Handle {
  static name = 'HashRing';
  static [LOGGED] = ['nodes', 'virtualNodes'];
  // Names by number, and back.
  #names;
  #numbers;
  #cache;
  #virtualNodes;

  constructor(given) {
    checkArguments('HashRing', arguments, 1, 'new HashRing({ nodes, virtualNodes })');
    const options = typeof given === 'object' && given?.[Symbol.iterator] ? { nodes: given } : given;
    const { nodes = [], virtualNodes = 160, cache = 0 } = named(options);
    checkOptions('HashRing', options, ['nodes', 'virtualNodes', 'cache']);
    const specs = Array.from(listed(nodes, 'BAD_ARGUMENT', 'a list of nodes'), specOf);
    ready();
    checkVirtualNodes(virtualNodes);
    whole(cache, 'BAD_OPTION', 'cache to be a number of keys');
    const column = (name) => specs.map((spec) => spec[name]);
    super(attempt(() => new RawRing(virtualNodes, column('name'), column('weight'), column('zone'))));
    this.#names = column('name');
    this.#numbers = new Map(this.#names.map((name, number) => [name, number]));
    this.#virtualNodes = virtualNodes;
    this.#cache = cache > 0 ? new HotKeys(cache) : undefined;
  }

  free() {
    super.free();
    this.#cache?.clear();
  }

  // The node that holds a key first.
  primary(key) {
    if (arguments.length > 1) checkArguments('HashRing.primary', [key, arguments[1], arguments[2]], 1, 'preferenceList(key, n)');
    const known = this.#cache?.get(key);
    if (known !== undefined) {
      ready();
      return known;
    }
    const raw = this[RAW];
    const length = put(key);
    const number = length < 0 ? raw.primaryOf(token(key)) : raw.primaryAt(length);
    const name = this.#names[number] ?? this.#nobody();
    this.#cache?.put(key, name);
    return name;
  }

  // The primaries of many keys: an array of keys, or `{ bytes, ends }`.
  primaryMany(keys) {
    checkArguments('HashRing.primaryMany', arguments, 1, 'primaryMany([a, b])');
    return findMany(keys, (bytes, ends) => this.#primariesOf(bytes, ends), (key) => this.primary(key));
  }

  // The same of keys in one piece as numbers, for those who have millions: no array of names is made.
  primaryNumbers(keys) {
    if (!arePacked(keys)) throw wrong('BAD_KEY', 'keys in the form `{ bytes, ends }`', keys);
    return { names: [...this.#names], numbers: this.#numbersOf(keys.bytes, keys.ends) };
  }

  #primariesOf(bytes, ends) {
    const names = this.#names;
    const numbers = this.#numbersOf(bytes, ends);
    const found = new Array(numbers.length);
    for (let at = 0; at < numbers.length; at += 1) found[at] = names[numbers[at]];
    return found;
  }

  #numbersOf(bytes, ends) {
    const numbers = this[RAW].primaryMany(bytes, ends);
    if (numbers[0] < 0) this.#nobody();
    return numbers;
  }

  // The `n` nodes that hold a key, its primary first.
  preferenceList(key, n, options) {
    const { zones } = replication(n, options === undefined ? options : named(options));
    if (options !== undefined) checkOptions('preferenceList', options, LIST_OPTIONS);
    const raw = this[RAW];
    const length = put(key);
    const found = length < 0
      ? raw.preferenceListOf(token(key), n, zones)
      : raw.preferenceListAt(length, n, zones);
    if (found === 0) this.#nobody();
    if (found < n) {
      throw new RingError('TOO_FEW_NODES', `${n} nodes were requested, but only ${found} on this ring can store keys; walk(key) gives as many as there are`);
    }
    const numbers = left();
    // One that grows would take room for 17 at once.
    const list = new Array(n);
    for (let at = 0; at < n; at += 1) list[at] = this.#names[numbers[at]];
    return list;
  }

  *walk(key) {
    checkArguments('HashRing.walk', arguments, 1, 'preferenceList(key, n, { spread })');
    const start = token(key);
    // Each batch starts from the key again, so the caller may remove nodes on the way.
    const seen = new Set();
    for (let count = 4; ; count *= 4) {
      const numbers = this[RAW].walk(start, count);
      for (const number of numbers) {
        const name = this.#names[number];
        if (name === undefined || seen.has(name)) continue;
        seen.add(name);
        yield name;
      }
      if (numbers.length < count) return;
    }
  }

  add(node) {
    checkArguments('HashRing.add', arguments, 1, 'add({ name, weight, zone }).add(next)');
    const { name, weight, zone } = specOf(node);
    const number = attempt(() => this[RAW].add(name, weight, zone));
    this.#names[number] = name;
    this.#numbers.set(name, number);
    this.#cache?.clear();
    return this;
  }

  remove(name) {
    checkArguments('HashRing.remove', arguments, 1, 'remove(a).remove(b)');
    const number = this.#number(name);
    attempt(() => this[RAW].remove(number));
    delete this.#names[number];
    this.#numbers.delete(name);
    this.#cache?.clear();
    return this;
  }

  reweight(name, weight) {
    checkArguments('HashRing.reweight', arguments, 2, 'reweight(name, weight).rezone(name, zone)');
    const number = this.#number(name);
    attempt(() => this[RAW].reweight(number, weightText(weight)));
    this.#cache?.clear();
    return this;
  }

  rezone(name, zone) {
    const number = this.#number(name);
    attempt(() => this[RAW].rezone(number, text(zone, 'the zone')));
    return this;
  }

  // The same ring, to be changed apart from this one.
  clone() {
    const cache = this.#cache?.limit ?? 0;
    const twin = new HashRing({ virtualNodes: this.#virtualNodes, cache });
    twin[RAW].free();
    twin[RAW] = this[RAW].copy();
    twin.#names = [...this.#names];
    twin.#numbers = new Map(this.#numbers);
    return twin;
  }

  get size() {
    return alive(this).#numbers.size;
  }

  get virtualNodes() {
    return alive(this).#virtualNodes;
  }

  has(name) {
    return alive(this).#numbers.has(name);
  }

  // Every node, in the order in which they came.
  get nodes() {
    const raw = this[RAW];
    return Array.from(this.#numbers, ([name, number]) => ({
      name,
      weight: raw.weight(number) / 1000,
      zone: raw.zone(number),
      virtualNodes: raw.virtualNodesOf(number),
    }));
  }

  // The part of the ring that a node owns, 0 to 1.
  share(name) {
    return this[RAW].share(this.#number(name));
  }

  // Every range and its node, clockwise.
  ranges() {
    const rows = this[RAW].ranges();
    return Array.from({ length: rows.length / RANGE_ROW }, (_, row) => {
      const [after, to, number] = rows.subarray(row * RANGE_ROW, (row + 1) * RANGE_ROW);
      return { range: rangeOf(after, to), node: this.#names[number] };
    });
  }

  // What changes hands when this ring becomes the other one.
  movementTo(other, options) {
    const wanted = named(options);
    const { n = 1, dead = [] } = wanted;
    checkOptions('movementTo', wanted, ['n', 'spread', 'dead']);
    const { zones } = replication(n, wanted);
    const names = listed(dead, 'BAD_ARGUMENT', 'a list of dead nodes');
    const dying = Uint32Array.from(names, (name) => this.#number(name));
    const after = rawOf(other, HashRing);
    const both = this.#namesWith(other);
    const raw = attempt(() => this[RAW].movementTo(after, both.numbers, n, zones, dying));
    return new Movement(raw, both.names);
  }

  // What makes the same ring again.
  toJSON() {
    const nodes = this.nodes.map(({ name, weight, zone }) => ({ name, weight, zone }));
    return { nodes, virtualNodes: this.#virtualNodes };
  }

  // The node of a number that the wasm told.
  static nameOf(ring, number) {
    return ring.#names[number];
  }

  // The names of this ring and then of another one's new nodes, and the numbers that all nodes of
  // the other have among them; none where they are its own.
  #namesWith(other) {
    const names = [...this.#names];
    const numbers = [];
    let isSame = true;
    for (const [name, number] of other.#numbers) {
      let here = this.#numbers.get(name);
      if (here === undefined) {
        // As it is, if it can be.
        here = number >= names.length ? number : names.length;
        names[here] = name;
      }
      isSame &&= here === number;
      numbers.push(here);
    }
    return { names, numbers: Uint32Array.from(isSame ? [] : numbers) };
  }

  #number(name) {
    const number = this.#numbers.get(name);
    if (number === undefined) {
      if (typeof name !== 'string') throw wrong('BAD_NAME', 'the node name to be a string', name);
      throw new RingError('UNKNOWN_NODE', `no node named ${JSON.stringify(name)} is on the ring`);
    }
    return number;
  }

  #nobody() {
    throw new RingError('EMPTY_RING', 'the ring has no node that can store keys; add a node with a weight above 0');
  }
}

// The last answers, about so many: when there are more, those that were not asked for of late go.
// Objects without a prototype find a string in two thirds of the time of a `Map`. Bytes may be changed
// by whoever has them: only strings are kept.
class HotKeys {
  #young = Object.create(null);
  #old = Object.create(null);
  #size = 0;

  constructor(limit) {
    this.limit = limit;
  }

  get(key) {
    return typeof key === 'string' ? this.#young[key] ?? this.#again(key) : undefined;
  }

  #again(key) {
    const old = this.#old[key];
    if (old !== undefined) this.put(key, old);
    return old;
  }

  // A key that it does not have.
  put(key, name) {
    if (typeof key !== 'string') return;
    if (this.#size >= this.limit / 2) {
      this.#old = this.#young;
      this.#young = Object.create(null);
      this.#size = 0;
    }
    this.#young[key] = name;
    this.#size += 1;
  }

  clear() {
    this.#old = Object.create(null);
    this.#young = Object.create(null);
    this.#size = 0;
  }
}

export function specOf(node) {
  checkFields('a node', node, ['name', 'weight', 'zone']);
  const { name, weight = 1, zone = '' } = typeof node === 'string' ? { name: node } : node ?? {};
  if (name === undefined) throw wrong('BAD_NAME', 'one node, as a string or as { name, weight }', node);
  return {
    name: text(name, 'the node name'),
    weight: weightText(weight),
    zone: text(zone, 'the zone'),
  };
}

export function weightText(weight) {
  if (typeof weight !== 'number') throw wrong('BAD_WEIGHT', 'the weight to be a number', weight);
  // As in `Weight::try_from`, which would add float formatting to the module.
  const rounded = Math.round(weight * 1000) / 1000;
  return String(rounded === 0 && Math.abs(weight) >= 1e-9 ? weight : rounded);
}

export function checkVirtualNodes(count) {
  whole(count, 'BAD_VIRTUAL_NODES', 'the number of virtual nodes to be a positive integer');
}

export function text(value, wanted, code = 'BAD_NAME') {
  if (typeof value !== 'string') throw wrong(code, `${wanted} to be a string`, value);
  return value;
}
