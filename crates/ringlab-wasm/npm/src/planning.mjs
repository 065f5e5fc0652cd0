// What `ringlab/plan` exports beside `init`.

export * from './index.mjs';
export { readKeyFile } from './keyfile.mjs';
export { balance, compare, failures, keysToMove, locate, plan } from './plan/analyses.mjs';
export { Topology } from './plan/topology.mjs';
