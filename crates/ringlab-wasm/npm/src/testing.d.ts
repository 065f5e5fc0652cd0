import type { Client, ClientOptions, Key } from './client.js';
import type { Settings } from './cluster.js';

export * from './calls.js';
export { ClientError } from './client.js';
export { RingError, init } from './index.js';
export type { RingErrorCode, WasmSource } from './index.js';
export type { Settings };

/**
 * - `delay`: late requests and responses, and slow or paused nodes.
 * - `loss`: lost messages between nodes.
 * - `partition`: one or two nodes are cut off from the others.
 * - `crash`: a node stops, and restarts from its disk.
 * - `disconnect`: a client's connection is refused, or breaks before or after the server has the request.
 * - `clientCrash`: a client crashes while it runs a task of `spawn`. Other clients are spared.
 */
export type Fault = 'delay' | 'loss' | 'partition' | 'crash' | 'disconnect' | 'clientCrash';

/** How a client's task has ended. */
export type TaskResult<T> = { crashed: false; value: T } | { crashed: true; value?: undefined };

export interface SimulateOptions {
  /** Runs the seeds from 1 to this. Default: 100. */
  seeds?: number;
  /** Runs only this seed, from 0 to 4,294,967,295. Default: the environment variable `RINGLAB_SEED`. */
  seed?: number;
  /** Default: `['delay']`, which reorders requests and fails none. The others can make a request fail. */
  faults?: readonly Fault[] | 'all';
  /** The number of nodes, from 1 to 100. Default: 5. */
  nodes?: number;
  /** Settings of the store. Default: three replicas, and strict quorums of two. */
  settings?: Settings;
  /** Simulates a cluster of processes, where conditional writes fail with `unsupported`. */
  processes?: boolean;
  /**
   * Makes the global `setTimeout`, `setInterval`, `AbortSignal.timeout`, `Date` and `performance.now` follow virtual
   * time while the test runs. The clock then starts at a fixed present-day date instead of 0. Default: `false`.
   */
  virtualTimers?: boolean;
  /** The most virtual milliseconds that one run may take, up to 30 days. Default: one day. */
  timeLimit?: number;
  /** The dashboard's address, for the link. Default: `http://127.0.0.1:8080/`, as for `ringlab dashboard`. */
  dashboard?: string;
  /** Where to save a failed run that is too long for a link. Default: the system's temporary directory. */
  directory?: string;
}

/**
 * One run of a test on a new, empty cluster, whose nodes are `node-1`, `node-2` and so on. Its functions can be destructured.
 *
 * A fault that the test chooses takes effect at once, and lasts until the test ends it. The random `faults` come on top.
 */
export interface Simulation {
  readonly seed: number;
  /** Creates a client. The dashboard shows its `name`, which is `client-1`, `client-2` and so on by default. Clients of one name share their faults. */
  connect<K extends Key = Key>(this: void, options?: ClientOptions<K> & { name?: string }): Client<K>;
  /**
   * Calls `task` as work of `client`, and resolves when it ends or the client crashes. If the task throws, the test fails.
   *
   * A crash stops the task at its request, sleep or virtual timer. In a browser, it stops only at a request.
   */
  spawn<C extends Client<any>, T>(this: void, client: C, task: (client: C) => T): Promise<TaskResult<Awaited<T>>>;
  /** Waits for virtual milliseconds. Without `virtualTimers`, use it in place of `setTimeout`. */
  sleep(this: void, ms: number): Promise<void>;
  /** Gives the virtual time in milliseconds, on the clock of `expiresAt`. It starts at 0, or under `virtualTimers` equals `Date.now()`. */
  now(this: void): number;
  /** Gives a number in [0, 1) that depends on the seed. Use it in place of `Math.random`. */
  random(this: void): number;
  /** Stops nodes. They keep what they had synced to their disks. */
  crash(this: void, ...nodes: string[]): void;
  /** Starts crashed nodes from their disks. */
  restart(this: void, ...nodes: string[]): void;
  /** Cuts nodes off from the others and from the clients. This replaces any earlier partition, so `partition()` ends it. */
  partition(this: void, ...nodes: string[]): void;
  /** Drops the messages from one node to another until `heal`. The other direction still works. */
  cut(this: void, from: string, to: string): void;
  /** Begins to add a node, and gives its name. The keys move while the test goes on, and a further change waits for its turn. */
  addNode(this: void): string;
  /** Begins to remove nodes. One that is down is declared lost, unless it has the last copy of some keys. */
  removeNode(this: void, ...nodes: string[]): void;
  /**
   * Crashes the client with this name. Its tasks stop where they are, and the seed decides whether its requests in flight
   * still arrive. None of its calls ends any more, so connect again to restart it.
   */
  crashClient(this: void, name: string): void;
  /** Cuts a client off from the server. Its requests fail with `network`, and those in flight may have taken effect. */
  disconnectClient(this: void, name: string): void;
  /** Adds up to a day to each further request of a client, and to each response. This replaces any earlier delay. */
  delayClient(this: void, name: string, ms: number): void;
  /** Ends a client's disconnection and its delay. */
  reconnectClient(this: void, name: string): void;
  /**
   * Ends the chosen faults, and the random ones for the rest of the run. Then waits, for up to a virtual minute, until earlier
   * requests and changes of the nodes have ended, every node is up and the replicas agree. Call it before the final assertions.
   */
  heal(this: void): Promise<void>;
}

/**
 * Runs `test` once for each seed, and rejects with a `SimulationError` at the first that fails. That seed
 * is run a second time, to check that it replays.
 *
 * The test may await only the simulation's clients and functions, virtual timers, and promises built from them.
 */
export function simulate(test: (simulation: Simulation) => unknown, options?: SimulateOptions): Promise<void>;

export class SimulationError extends Error {
  private constructor();
  /**
   * - `test_failed`: the test or one of its tasks threw `cause`.
   * - `outside_simulation`: it waited for something that the simulation does not control.
   * - `limit_exceeded`: it did not end within the limits of a run.
   */
  readonly code: 'test_failed' | 'outside_simulation' | 'limit_exceeded';
  readonly seed: number;
  /** Opens the run in the dashboard. Undefined if the run is too long for a link. */
  readonly link: string | undefined;
  /** The path of the saved run, if it is too long for a link and could be saved. */
  readonly file: string | undefined;
  /** The contents of such a file, for runtimes that cannot save one. Name it `NAME.ringlab`. */
  readonly recording: string | undefined;
  /** The digest that the dashboard shows under Settings > History. */
  readonly digest: string;
}
