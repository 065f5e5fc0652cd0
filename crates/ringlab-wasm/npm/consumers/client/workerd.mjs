import { connect } from './node_modules/ringlab/dist/client.js';
import { runSuite } from './suite.mjs';

export default {
  fetch: async (request) => Response.json(await runSuite(connect, await request.json())),
};
