// esbuild does not copy the .wasm file. This reports the error, and follows both of its remedies.

import * as ringlab from 'ringlab';
import * as inline from 'ringlab/inline';
import url from 'ringlab/ring.wasm';

import { exercise } from './exercise.mjs';

const { code, message } = await ringlab.init().catch((error) => error);
await ringlab.init(url);
window.told = { code, message, results: [exercise(ringlab), exercise(inline)] };
