import { connect } from 'ringlab/client';

import { runSuite } from './suite.mjs';

console.log(JSON.stringify(await runSuite(connect, JSON.parse(process.argv.at(-1)))));
