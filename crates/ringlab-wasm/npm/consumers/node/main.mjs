// Node, Deno and Bun: `import`, ready at once.

import * as ringlab from 'ringlab';
import * as everything from 'ringlab/cluster';
import * as inline from 'ringlab/inline';
import * as placement from 'ringlab/placement';
import * as inlinePlacement from 'ringlab/placement/inline';
import { Topology, plan } from 'ringlab/plan';
import * as store from 'ringlab/store';
import * as testing from 'ringlab/testing';

import { exercise, findRace, keep, place } from './exercise.mjs';

await ringlab.init();
exercise(ringlab);
keep(store);
place(placement);
place(inlinePlacement);
exercise(inline);
const { moved } = await plan(new Topology({ nodes: ['a'] }), { file: ['k\n'] }, { add: 'b', remove: 'a' });
if (moved.keys !== 1) throw new Error(`${moved.keys} keys moved`);
await findRace(testing);
console.log(JSON.stringify(exercise(everything)));
