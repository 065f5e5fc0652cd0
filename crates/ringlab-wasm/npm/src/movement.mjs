// What changes hands between two rings, as plain rows.

import { whole, wrong } from './errors.mjs';
import { Handle, LOGGED, RAW, alive } from './handle.mjs';
import { withBigintJson } from './inspect.mjs';

const REPLICAS_MAX = 8;
const RING_WIDTH = 2 ** 64;

export class Movement extends Handle {
  static name = 'Movement';
  static [LOGGED] = ['movedShare', 'reroutedShare', 'toCopyShare', 'lostShare'];
  #names;
  #shares;

  // Made by `HashRing.movementTo`, which knows the names of the numbers.
  constructor(raw, names) {
    super(raw);
    this.#names = names;
    this.#shares = raw.shares();
  }

  // Parts of the ring, 0 to 1: with another primary; of that, what the new one has already and
  // what has to be sent to it; what no living node has.
  get movedShare() {
    return alive(this).#shares[0];
  }

  get reroutedShare() {
    return alive(this).#shares[1];
  }

  get toCopyShare() {
    return alive(this).#shares[2];
  }

  get lostShare() {
    return alive(this).#shares[3];
  }

  // Ranges with another primary.
  get primaries() {
    return this.#rows(this[RAW].primaries(), ['from', 'to']);
  }

  // Who sends which range to whom.
  get copies() {
    return this.#rows(this[RAW].copies(), ['from', 'to']);
  }

  // Who holds which range from now on, and who no longer.
  get gains() {
    return this.#rows(this[RAW].gains(), ['node']);
  }

  get drops() {
    return this.#rows(this[RAW].drops(), ['node']);
  }

  get rerouted() {
    return this.#rows(this[RAW].rerouted(), []);
  }

  get toCopy() {
    return this.#rows(this[RAW].toCopy(), []);
  }

  get lost() {
    return this.#rows(this[RAW].lost(), []);
  }

  toJSON() {
    const fields = [...Movement[LOGGED], 'primaries', 'copies', 'gains', 'drops', 'rerouted', 'toCopy', 'lost'];
    return Object.fromEntries(fields.map((field) => [field, this[field]]));
  }

  // The node of a number that the wasm told.
  static nameOf(movement, number) {
    return movement.#names[number];
  }

  #rows(numbers, nodes) {
    const width = 2 + nodes.length;
    return Array.from({ length: numbers.length / width }, (_, at) => {
      const [after, to, ...told] = numbers.subarray(at * width, (at + 1) * width);
      const row = { range: rangeOf(after, to) };
      nodes.forEach((name, node) => (row[name] = this.#names[told[node]]));
      return row;
    });
  }
}

export const rangeOf = (after, to) => withBigintJson({ after, to, share: shareOf(after, to) });

// The part of the ring that a range is; the whole when it ends where it begins.
function shareOf(after, to) {
  return after === to ? 1 : Number(BigInt.asUintN(64, to - after)) / RING_WIDTH;
}

export function replication(n, { spread = 'any' } = {}) {
  whole(n, 'BAD_N', `n to be an integer from 1 to ${REPLICAS_MAX}`, REPLICAS_MAX, 1);
  if (spread !== 'any' && spread !== 'zones') {
    throw wrong('BAD_OPTION', "spread to be 'any' or 'zones'", spread);
  }
  return { zones: spread === 'zones' };
}
