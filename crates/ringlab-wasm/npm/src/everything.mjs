// What `ringlab/cluster` exports beside `init`.

export * from './index.mjs';
export { Cluster } from './cluster.mjs';
export { readKeyFile } from './keyfile.mjs';
