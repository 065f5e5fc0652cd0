// A page that a bundler builds: the wasm becomes a file of its own beside the script.

import * as ringlab from 'ringlab';
import * as everything from 'ringlab/cluster';
import * as placement from 'ringlab/placement';
import * as inlineStore from 'ringlab/store/inline';
import * as testing from 'ringlab/testing';

import { exercise, findRace, keep, place } from './exercise.mjs';

await Promise.all([ringlab.init(), everything.init(), placement.init(), testing.init()]);
exercise(ringlab);
keep(inlineStore);
place(placement);
await findRace(testing);
window.told = exercise(everything);
