// Runs the modules of docs/guides/recipes.md under every simulated fault and on Valkey Cluster.

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { mock } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';

import { RECIPE_TESTS as tests } from '../../consumers/client/recipe-tests.mjs';
import { nightly } from '../tier.mjs';

const SEEDS = nightly ? 1000 : 20;

/** The recipes that need no conditional writes, and so run on a cluster of processes too. */
const ON_PROCESSES = ['sessions', 'configuration'];

export async function recipes(check, { simulate, connect }, modules, folder) {
  const names = modules.map((code) => /^\/\/ (.*)\.mjs/.exec(code)[1]);
  assert.deepEqual(names, Object.keys(tests));
  const runs = [];
  for (const [index, name] of names.entries()) {
    const file = join(folder, `${name}.mjs`);
    writeFileSync(file, modules[index]);
    const recipe = await import(pathToFileURL(file));
    runs.push((store) => tests[name](store, recipe));
    for (const processes of ON_PROCESSES.includes(name) ? [false, true] : [false]) {
      check(`recipe on ${processes ? 'processes' : 'the server'}: ${name}`, async () => {
        // Keys decide placement, so they must follow the seed for a failure to replay.
        const randomUUID = mock.method(crypto, 'randomUUID');
        await simulate(
          (sim) => {
            randomUUID.mock.mockImplementation(() => String(sim.random()));
            return tests[name](sim, recipe);
          },
          { seeds: SEEDS, faults: 'all', virtualTimers: true, processes },
        ).finally(() => randomUUID.mock.restore());
      });
    }
  }
  if (!nightly) return;
  check('recipes on Valkey Cluster', async (servers) => {
    const url = await servers.clusterGateway();
    const store = {
      connect: () => connect(url, { timeout: 120_000 }),
      sleep,
      now: Date.now,
      random: Math.random,
      heal() {},
    };
    await Promise.all(runs.map((run) => run(store)));
  });
}
