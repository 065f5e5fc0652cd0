// Placements from the texts of systems that people run: all that those without texts can, and this.

import { Placement as RawPlacement } from '#wasm';

import { RingError, attempt, named, whole, wrong } from './errors.mjs';
import { RAW } from './handle.mjs';
import { ready } from './instance.mjs';
import { bytesOf, isBytes } from './keys.mjs';
import { checkArguments, checkOptions } from './options.mjs';
import { Placement as Algorithms } from './placement.mjs';

// Systems whose texts are read.
const SYSTEMS = ['nginx', 'haproxy', 'twemproxy', 'envoy', 'redis', 'valkey', 'cassandra'];
const PARSE_OPTIONS = ['system', 'pool', 'algorithm', 'replicas', 'datacenters', 'simpleStrategy', 'keyType', 'haproxyVersion', 'topologyHeader', 'allowUnassignedSlots'];

export class Placement extends Algorithms {
  static name = 'Placement';

  // The placement that a system with this configuration has.
  static fromText(system, text, option) {
    checkArguments('Placement.fromText', arguments, 3, 'Placement.parse(text, options)');
    if (!SYSTEMS.includes(system)) throw wrong('BAD_OPTION', `the system to be one of ${SYSTEMS.join(', ')}`, system);
    const options = { system, ...optionsOf(system, option) };
    try {
      return Placement.parse(text, options);
    } catch (error) {
      // This method reports copies that do not fit the text as a fault of the text.
      if (system === 'cassandra' && option && error.code === 'BAD_OPTION' && !error.message.includes('`keyType`')) {
        throw new RingError('BAD_TOPOLOGY', error.message);
      }
      throw error;
    }
  }

  // The same, with the system detected.
  static parse(text, options) {
    if (typeof text !== 'string' && !isBytes(text)) throw wrong('BAD_TOPOLOGY', 'the topology to be a string or a Uint8Array', text);
    const { datacenters, ...others } = named(options);
    checkOptions('Placement.parse', options, PARSE_OPTIONS);
    const given = { ...others, datacenters: Object.entries(named(datacenters)) };
    ready();
    return new Placement(attempt(() => RawPlacement.parse(bytesOf(text), given)));
  }

  owner(key) {
    return this[RAW].owner(bytesOf(key));
  }

  get warnings() {
    return this[RAW].warnings();
  }
}

// The last argument of `fromText` as options of `parse`.
function optionsOf(system, option) {
  if (option === undefined) return {};
  if (system === 'redis' || system === 'valkey') return redisOptions(named(option));
  if (system === 'cassandra') return copiesOf(option);
  if (system === 'haproxy' && typeof option === 'object' && option !== null) {
    checkOptions('Placement.fromText', option, ['pool', 'haproxyVersion']);
    return option;
  }
  if (typeof option !== 'string') throw wrong('BAD_OPTION', 'the pool name to be a string', option);
  return { pool: option };
}

function redisOptions(options) {
  checkOptions('Placement.fromText', options, ['allowUnassignedSlots']);
  return { allowUnassignedSlots: options?.allowUnassignedSlots };
}

// `{ replicas: 3 }`, or how many each datacenter has, and the key type.
function copiesOf(option) {
  const wanted = 'a replication factor such as { replicas: 3 }, or one per datacenter such as { dc1: 3 }';
  if (typeof option !== 'object' || option === null) throw wrong('BAD_OPTION', wanted, option);
  const { keyType, ...copies } = option;
  const names = Object.keys(copies).filter((name) => name !== 'simpleStrategy');
  // `nodetool describering` lists the copies.
  if (names.length === 0 && keyType !== undefined) return option;
  if (names.length === 0) throw new RingError('BAD_OPTION', `expected ${wanted}, but got {}`);
  for (const name of names) whole(option[name], 'BAD_OPTION', wanted);
  const isSimple = names.length === 1 && names[0] === 'replicas';
  return isSimple ? option : { datacenters: copies, keyType };
}
