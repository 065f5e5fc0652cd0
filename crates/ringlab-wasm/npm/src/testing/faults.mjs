// The functions with which a test chooses its faults. The wasm checks that the nodes exist.

import { wrong } from '../errors.mjs';

/** @import { Simulation } from '../testing.js' */
/** @import { Scheduler } from './scheduler.mjs' */

/**
 * @param {Scheduler} scheduler
 * @returns {Pick<Simulation, 'crash' | 'restart' | 'partition' | 'cut' | 'addNode' | 'removeNode'>}
 */
export function chosenFaults(scheduler) {
  return {
    crash: (...nodes) => names('crash', nodes, 1).forEach((crash) => scheduler.inject({ crash })),
    restart: (...nodes) => names('restart', nodes, 1).forEach((restart) => scheduler.inject({ restart })),
    partition: (...nodes) => scheduler.inject({ partition: names('partition', nodes, 0) }),
    cut: (...nodes) => scheduler.inject({ cut: names('cut', nodes, 2, 2) }),
    addNode(...nodes) {
      names('addNode', nodes, 0, 0);
      const name = scheduler.use((cluster) => cluster.nextNode());
      scheduler.inject('add');
      return name;
    },
    removeNode: (...nodes) => names('removeNode', nodes, 1).forEach((remove) => scheduler.inject({ remove })),
  };
}

/**
 * Checks that `nodes` are between `least` and `most` strings.
 * @param {string} method
 * @param {string[]} nodes
 * @param {number} least
 */
function names(method, nodes, least, most = Infinity) {
  if (nodes.length < least || nodes.length > most) {
    const wanted = `the number of nodes for ${method} to be ${least === most ? '' : 'at least '}${least}`;
    throw wrong('BAD_ARGUMENT', wanted, nodes.length);
  }
  for (const node of nodes) {
    if (typeof node !== 'string')
      throw wrong('BAD_ARGUMENT', `each argument of ${method} to be a node's name, such as 'node-1'`, node);
  }
  return nodes;
}
