// The functions with which a test creates its clients, starts their tasks and chooses their faults.

import { Client } from '../client/client.mjs';
import { invalidArgument } from '../client/errors.mjs';
import { encoder } from '../client/text.mjs';
import { wrong } from '../errors.mjs';
import { SimulatedTransport } from './transport.mjs';

/** @import { Failure } from '../client/transport.js' */
/** @import { Simulation, TaskResult } from '../testing.js' */
/** @import { ClientProcess } from './process.mjs' */
/** @import { Scheduler } from './scheduler.mjs' */

const NAME_BYTES_MAX = 64;
const DELAY_MS_MAX = 86_400_000;

/**
 * @param {Scheduler} scheduler
 * @param {(operation: number, failure: Failure | undefined) => void} onRequestEnd
 * @returns {Pick<Simulation, 'connect' | 'spawn' | 'crashClient' | 'disconnectClient' | 'delayClient' | 'reconnectClient'>}
 */
export function clientFunctions(scheduler, onRequestEnd) {
  let clients = 0;
  /** @type {WeakMap<object, ClientProcess>} */
  const processes = new WeakMap();
  return {
    /**
     * @param {import('../client.js').ClientOptions<any> & { name?: string }} [given]
     * @returns {import('../client.js').Client<any>}
     */
    connect(given = {}) {
      if (typeof given !== 'object' || given === null) {
        throw invalidArgument(
          "the argument of a simulation's connect",
          'an object of options, such as { name: "phone" }',
          given,
        );
      }
      clients += 1;
      const { name = `client-${clients}`, ...options } = given;
      if (typeof name !== 'string' || name === '' || encoder.encode(name).length > NAME_BYTES_MAX) {
        throw invalidArgument('name', `a string of 1 to ${NAME_BYTES_MAX} bytes`, name);
      }
      const process = scheduler.connect(name);
      const client = new Client(new SimulatedTransport(scheduler, process, onRequestEnd), options);
      processes.set(client, process);
      return client;
    },
    spawn(client, task) {
      const process = processes.get(client);
      if (!process)
        throw wrong('BAD_ARGUMENT', "the first argument of spawn to be a client of this run's connect", client);
      if (typeof task !== 'function')
        throw wrong('BAD_ARGUMENT', 'the second argument of spawn to be a function', task);
      return spawn(scheduler, process, () => task(client));
    },
    crashClient: (name) => scheduler.injectClient(checkName('crashClient', name), 'crash'),
    disconnectClient: (name) => scheduler.injectClient(checkName('disconnectClient', name), 'disconnect'),
    reconnectClient: (name) => scheduler.injectClient(checkName('reconnectClient', name), 'reconnect'),
    delayClient(name, ms) {
      checkName('delayClient', name);
      if (typeof ms !== 'number' || !(ms >= 0 && ms <= DELAY_MS_MAX))
        throw wrong('BAD_ARGUMENT', `the delay to be a number of milliseconds from 0 to ${DELAY_MS_MAX}`, ms);
      scheduler.injectClient(name, { delay: Math.ceil(ms) });
    },
  };
}

/**
 * @template T
 * @param {Scheduler} scheduler
 * @param {ClientProcess} process
 * @param {() => T} task
 * @returns {Promise<TaskResult<Awaited<T>>>}
 */
function spawn(scheduler, process, task) {
  if (process.hasCrashed) return Promise.resolve({ crashed: true });
  return new Promise((resolve) => {
    scheduler.use((cluster) => cluster.beginTask(process.name));
    /** @param {TaskResult<Awaited<T>>} result */
    const end = (result) => {
      cancel();
      scheduler.use((cluster) => cluster.endTask(process.name));
      resolve(result);
    };
    const cancel = process.onCrash(() => end({ crashed: true }));
    const result = /** @type {Promise<Awaited<T>>} */ (process.run(async () => task()));
    result.then(
      (value) => !process.hasCrashed && scheduler.checkTurn() && end({ crashed: false, value }),
      (cause) => !process.hasCrashed && scheduler.fail(cause),
    );
  });
}

/**
 * @param {string} method
 * @param {string} name
 */
function checkName(method, name) {
  if (typeof name !== 'string')
    throw wrong('BAD_ARGUMENT', `the first argument of ${method} to be a client's name, such as 'client-1'`, name);
  return name;
}
