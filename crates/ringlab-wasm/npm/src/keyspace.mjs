// Millions of keys with their load, and what a ring makes of them.

import { KeyspaceBuilder } from '#wasm';

import { RingError, attempt, listed, whole, wrong } from './errors.mjs';
import { Handle, LOGGED, RAW, rawOf } from './handle.mjs';
import { ready } from './instance.mjs';
import { Packer, bytesOf, isBytes } from './keys.mjs';
import { Movement } from './movement.mjs';
import { checkArguments, checkFields } from './options.mjs';
import { HashRing } from './ring.mjs';

const NONE = new Float64Array(0);
// No key is longer, in bytes or in characters.
const KEY_MAX = 65_536;
// From here on JavaScript leaves numbers out.
const LOAD_MAX = 2 ** 53;

export class Keyspace extends Handle {
  static name = 'Keyspace';
  static [LOGGED] = ['size', 'total'];

  // Made by `Keyspace.from` and its like.
  constructor(raw) {
    super(raw);
  }

  // Keys, or `{ key, requests, bytes }` where they have a load. A key that comes again adds to it.
  static from(rows) {
    checkArguments('Keyspace.from', arguments, 1, 'from([...a, ...b])');
    const list = listed(rows, 'BAD_KEY', 'a list of keys');
    const batches = new Batches();
    try {
      for (const row of list) batches.push(row);
      return batches.finish();
    } catch (error) {
      batches.drop();
      throw error;
    }
  }

  // A stream of text or bytes (a `ReadableStream`, a Node stream, a `Response`'s body, an async
  // iterable) with one key a line; empty lines are none.
  static async fromLines(stream) {
    checkArguments('Keyspace.fromLines', arguments, 1, 'readKeyFile(stream, options)');
    const batches = new Batches();
    try {
      for await (const line of linesOf(stream)) batches.push(line);
      return batches.finish();
    } catch (error) {
      batches.drop();
      throw error;
    }
  }

  // How many distinct keys there are.
  get size() {
    return this[RAW].total()[0];
  }

  toJSON() {
    return { size: this.size, total: this.total };
  }

  get total() {
    return loadAt(this[RAW].total(), 0);
  }

  // The load of a key; nothing when it is not there.
  get(key) {
    const row = this[RAW].find(bytesOf(key));
    return row < 0 ? undefined : loadAt(this[RAW].loadOf(row), 0);
  }

  // The load of a range of tokens.
  load({ after, to }) {
    if (typeof after !== 'bigint') throw wrong('BAD_ARGUMENT', 'the bounds of the range to be bigint tokens', after);
    if (typeof to !== 'bigint') throw wrong('BAD_ARGUMENT', 'the bounds of the range to be bigint tokens', to);
    return loadAt(this[RAW].load(after, to), 0);
  }

  // Of each node of a ring the load as primary.
  counts(ring) {
    checkArguments('Keyspace.counts', arguments, 1, 'plan(new Topology({ nodes, replicas }), keys)');
    const rows = this[RAW].counts(rawOf(ring, HashRing));
    const loads = new Map();
    for (let at = 0; at < rows.length; at += 4) {
      loads.set(HashRing.nameOf(ring, rows[at]), loadAt(rows, at + 1));
    }
    return ring.nodes.map(({ name }) => ({ node: name, ...(loads.get(name) ?? loadAt(NOTHING, 0)) }));
  }

  // How unevenly the nodes of a ring share keys and requests, each by its weight.
  unevenness(ring) {
    checkArguments('Keyspace.unevenness', arguments, 1, 'plan(new Topology({ nodes, replicas }), keys)');
    const raw = rawOf(ring, HashRing);
    const of = (requests) => {
      const [maxOverMean, deviationOverMean, p99OverMean] = this[RAW].unevenness(raw, requests);
      return { maxOverMean, deviationOverMean, p99OverMean };
    };
    return { keys: of(false), requests: of(true) };
  }

  // The load of what changes hands.
  moved(movement) {
    const told = this[RAW].moved(rawOf(movement, Movement));
    const [moved, rerouted, toCopy, lost] = [0, 3, 6, 9].map((at) => loadAt(told, at));
    return { moved, rerouted, toCopy, lost };
  }

  // Who sends how much to whom.
  transfers(movement) {
    const rows = this[RAW].transfers(rawOf(movement, Movement));
    const sent = new Map();
    for (let at = 0; at < rows.length; at += 5) {
      const [from, to, keys, requests, bytes] = rows.subarray(at, at + 5);
      const pair = `${from} ${to}`;
      const known = sent.get(pair) ?? {
        from: Movement.nameOf(movement, from),
        to: Movement.nameOf(movement, to),
        keys: 0,
        requests: 0,
        bytes: 0,
      };
      known.keys += keys;
      known.requests += requests;
      known.bytes += bytes;
      sent.set(pair, known);
    }
    return [...sent.values()];
  }

  // What `hash mod n` would move when the number of nodes changes.
  movedByModulo(before, after) {
    for (const nodes of [before, after]) whole(nodes, 'BAD_OPTION', 'the number of nodes to be a non-negative integer');
    return loadAt(this[RAW].movedByModulo(before, after), 0);
  }

  // The keys with most requests, most first.
  hottest(most = 10) {
    whole(most, 'BAD_OPTION', 'the number of keys to be a non-negative integer');
    const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
    const raw = this[RAW];
    return Array.from(raw.hottest(most), (row) => {
      const keyBytes = raw.key(row);
      return { key: decoder.decode(keyBytes), keyBytes, ...loadAt(raw.loadOf(row), 0) };
    });
  }
}

const NOTHING = new Float64Array(3);

// Rows on their way into the wasm, many at a time.
class Batches {
  #builder;
  #packer = new Packer(1 << 18);
  #requests = [];
  #bytes = [];
  #rows = 0;

  constructor() {
    ready();
    this.#builder = new KeyspaceBuilder();
  }

  push(row) {
    this.#rows += 1;
    try {
      this.#take(row);
      const { last } = this.#packer;
      // A key that is refused is refused at once, while it is known which row it is of.
      if (last === 0 || last > KEY_MAX) this.#flush();
    } catch (error) {
      // What is too much together is no fault of this row.
      const isOfRow = error instanceof RingError && error.code !== 'FULL';
      throw isOfRow ? new RingError(error.code, `row ${this.#rows}: ${error.message}`) : error;
    }
  }

  #take(row) {
    const isKey = typeof row === 'string' || isBytes(row);
    if (isKey && this.#requests.length === 0) return this.#pack(row);
    // Only the first row of each batch is checked, since there may be millions.
    if (this.#requests.length === 0) checkFields('a row of keys', row, ['key', 'requests', 'bytes']);
    this.#pushWithLoad(isKey ? { key: row } : row ?? {});
  }

  finish() {
    this.#flush();
    const raw = this.#builder.finish();
    return new Keyspace(raw);
  }

  drop() {
    this.#builder.free();
  }

  #pushWithLoad({ key, requests = 1, bytes }) {
    for (const load of [requests, bytes === undefined ? 0 : bytes]) {
      whole(load, 'BAD_LOAD', 'requests and bytes to be integers from 0 to 2^53', LOAD_MAX);
    }
    // A batch has loads for all of its keys or for none.
    if (this.#packer.ends.length > this.#requests.length) this.#flush();
    if ((bytes === undefined) !== (this.#bytes.length === 0)) this.#flush();
    this.#pack(key);
    this.#requests.push(requests);
    if (bytes !== undefined) this.#bytes.push(bytes);
  }

  #pack(key) {
    if (this.#packer.push(key)) return;
    this.#flush();
    this.#packer.push(key);
  }

  #flush() {
    const { bytes, ends } = this.#packer.take();
    const [requests, sizes] = [this.#requests, this.#bytes].map((list) =>
      list.length === 0 ? NONE : Float64Array.from(list));
    [this.#requests, this.#bytes] = [[], []];
    attempt(() => this.#builder.push(bytes, ends, requests, sizes));
  }
}

export function loadAt(numbers, at) {
  return { keys: numbers[at], requests: numbers[at + 1], bytes: numbers[at + 2] };
}

async function* linesOf(stream) {
  const decoder = new TextDecoder('utf-8', { fatal: true });
  const decoded = (chunk, options) => {
    if (chunk !== undefined && chunk?.byteLength === undefined) {
      throw wrong('BAD_ARGUMENT', 'each chunk to be a string or bytes', chunk);
    }
    try {
      return decoder.decode(chunk, options);
    } catch {
      throw new RingError('BAD_KEY', 'the lines are not UTF-8; use `readKeyFile`, or pass the keys as bytes to `Keyspace.from`');
    }
  };
  // A decoder leaves out the mark that some texts begin with.
  let [rest, begin] = ['', /^\ufeff/];
  // A lone CR ends a line only if the text has no LF where its first line should end.
  let lineEnd;
  for await (const chunk of chunksOf(stream)) {
    const text = typeof chunk === 'string' ? chunk.replace(begin, '') : decoded(chunk, { stream: true });
    begin = '';
    rest += text;
    if (lineEnd === undefined) {
      if (text.includes('\n') && rest.indexOf('\n') <= KEY_MAX + 1) lineEnd = /\r?\n/;
      else if (rest.length > KEY_MAX + 1) lineEnd = /[\r\n]/;
      else continue;
    }
    const lines = rest.split(lineEnd);
    rest = lines.pop();
    for (const line of lines) if (line !== '') yield line;
    // With the first half of its end.
    if (rest.length > KEY_MAX + 1) throw new RingError('BAD_KEY', `a line has more than ${KEY_MAX} characters; put each key on a line of its own, and shorten longer keys`);
  }
  rest += decoded();
  for (const line of rest.split(lineEnd ?? '\r')) if (line !== '') yield line;
}

// Not every browser iterates over a `ReadableStream` by itself.
export async function* chunksOf(stream) {
  if (typeof stream?.getReader !== 'function') {
    yield* stream?.[Symbol.asyncIterator] ? stream : listed(stream, 'BAD_ARGUMENT', 'a stream');
    return;
  }
  const reader = stream.getReader();
  try {
    for (let part; !(part = await reader.read()).done;) yield part.value;
  } finally {
    // Who stops half way wants nothing more of it.
    await reader.cancel();
  }
}
