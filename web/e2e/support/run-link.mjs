// Writes and reads version 3 links without the product's code.

import { deflateSync, inflateSync } from 'node:zlib';

/** The settings of a first visit. */
const SETTINGS = {
  Strictness: 1,
  Gossip: 1,
  AntiEntropy: 1,
  AntiEntropyInterval: 10_000,
  BucketCount: 64,
  MemtableBytes: 8_192,
  LogSegmentBytes: 8_192,
};

const BUILT_IN = {
  none: { Own: { label: '', keys: 0 } },
  sample: 'Sample',
  words: { Own: { label: 'the sample words', keys: 12 } },
  first: { Own: { label: 'npm-downloads-5k.csv', keys: 5_000 } },
};

/** Returns the fragment of a run. `keys` is a number of generated keys, 'none', 'sample', 'words' or 'first', for a first visit's. */
export function runLink(options = {}) {
  const { nodes = 8, virtualNodes = 256, keys = 1_000, rate = 0, seconds = 0, paused = true } = options;
  const node = (_, index) => ({ id: index + 1, name: `node-${index + 1}`, weight: 1_000, zone: 'abc'[index % 3] });
  const link = {
    view: options.view ?? 'cluster',
    paused,
    spec: {
      seed: 42,
      settings: { virtual_nodes: virtualNodes, chosen: { ...SETTINGS, ...options.settings } },
      keys: BUILT_IN[keys] ?? { Generated: { shape: 'Uniform', keys, seed: 1 } },
      nodes: Array.from({ length: nodes }, node),
      next_id: nodes + 1,
      writes: [],
    },
    workload: { rate, write_percent: 20, skew: 'Dataset' },
    actions: options.actions ?? [],
    at: Math.round(seconds * 1e6),
  };
  return `#v3.${deflateSync(JSON.stringify(link)).toString('base64url')}`;
}

/** Returns the JSON inside a link. */
export function linkText(url) {
  return inflateSync(Buffer.from(url.split('#')[1].split('.')[1], 'base64url')).toString();
}
