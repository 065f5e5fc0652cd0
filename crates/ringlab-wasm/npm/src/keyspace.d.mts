import type { Keyspace as RawKeyspace } from '#wasm';

import { Handle } from './handle.mjs';
import type { ByteStream } from './index.js';

export class Keyspace extends Handle<RawKeyspace> {}
export function chunksOf(stream: ByteStream): AsyncIterable<Uint8Array | string>;
