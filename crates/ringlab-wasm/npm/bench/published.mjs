// The published keys, which have the same nodes on every platform. It knows no clock.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { home } from '../test/workspace.mjs';

const WEIGHTS = [1, 0.5, 2, 0, 1.5];

// How many of the published keys have other first three nodes here.
export function elsewhere(HashRing) {
  const nodes = Array.from({ length: 40 }, (_, at) => ({ name: `node-${at}`, weight: WEIGHTS[at % 5] }));
  const ring = new HashRing({ nodes, virtualNodes: 160 });
  const text = readFileSync(join(home, '../../ringlab-core/vectors/placement.txt'), 'utf8');
  const lines = text.trimEnd().split('\n').map((line) => line.split(' '));
  return lines.filter(([key, names]) => ring.preferenceList(Buffer.from(key, 'hex'), 3).join() !== names).length;
}
