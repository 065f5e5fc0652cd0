// Builds the package, packs it, installs it where nothing else is, and uses it from Node.
// It needs none of the package's development dependencies.
// Usage: node test/run.mjs

import { behaviour } from './behaviour.mjs';
import { recovery } from './cluster.mjs';
import { contents } from './contents.mjs';
import { isExpected } from './expected.mjs';
import { check, report } from './harness.mjs';
import { limits } from './limits.mjs';
import { loading } from './loading.mjs';
import { logging } from './logging.mjs';
import { options } from './options.mjs';
import { queue } from './queue.mjs';
import { placements } from './placements.mjs';
import { rings } from './rings.mjs';
import { planning } from './plan.mjs';
import { steadyWrites } from './steady-writes.mjs';
import { storeClients } from './store-clients.mjs';
import { store } from './store.mjs';
import { testingClients } from './testing-clients.mjs';
import { testing } from './testing.mjs';
import { node, packed } from './workspace.mjs';

const { install } = await packed();

const apart = await install('behaviour');
contents(apart);
loading(apart);
behaviour(apart);
store(apart);
storeClients(apart);
steadyWrites(apart);
limits(apart);
queue();
logging(apart);
placements(apart);
rings(apart);
recovery(apart);
options(apart);
planning(apart);
testing(apart);
testingClients(apart);

const plain = await install('node', 'consumers/node');
check('Node, import', async () => isExpected(await node(plain, 'main.mjs')));
check('Node, require', async () => isExpected(await node(plain, 'main.cjs')));

process.exit(await report() ? 0 : 1);
