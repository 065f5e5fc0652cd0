// The elected owner of a store: it loads the data, and runs the calls of all peers.

import { bytesOf } from '../../client/value.mjs';
import { hasStopped } from '../../instance.mjs';
import { Backend } from '../backend.mjs';
import { LEASE_MS } from '../saved/database.mjs';
import { failureOf, toFailure } from '../saved/errors.mjs';
import { refusalOf, withOptions } from '../saved/load.mjs';
import { SavedStore } from '../saved/saved.mjs';
import { SavedTransport } from '../saved/transport.mjs';
import { runInTasks } from '../steps.mjs';
import { REAL_TIMERS, firstOf, timer } from '../waiting.mjs';
import { PROTOCOL, inboxName } from './names.mjs';
import { isCancellable, isWatch } from './queue.mjs';

/** @import { OpenOptions } from '../../store.js' */
/** @import { Metadata } from '../saved/database.mjs' */
/** @import { Announcement, CallMessage, Task, ToOwner, ToPeer } from './protocol.js' */

/** How long a watch is held. A tab that crashes does not cancel its own. */
const WATCH_MS = 300_000;
/** Nor does it say that it has gone, so the peer that was heard from longest ago makes room. */
const PEERS_MAX = 64;
const PROGRESS_INTERVAL_MS = 50;

export class Owner {
  id = crypto.randomUUID();
  #name;
  #announce;
  #onDeposed;
  /** Keeps the calls that wait for long work from timing out. */
  #onProgress = throttled(() => this.#announce({ type: 'progress', id: this.id }));
  #closed = new AbortController();
  /** @type {Promise<unknown> | undefined} */
  #loading;
  /** @type {{ saved: SavedStore, transport: SavedTransport } | undefined} */
  #store;
  /** @type {Map<string, { inbox: BroadcastChannel, lastNumber: number }>} */
  #peers = new Map();
  #hasForgottenPeers = false;
  /** @type {Map<string, { task: Task, cancel: AbortController | undefined, answered: Promise<unknown> }>} By peer and number. */
  #calls = new Map();
  #isServing = true;

  /**
   * @param {string} name
   * @param {(message: ToPeer) => void} announce Sends a message to all peers.
   * @param {() => void} onDeposed Is called when it can no longer serve.
   */
  constructor(name, announce, onDeposed) {
    this.#name = name;
    this.#announce = announce;
    this.#onDeposed = onDeposed;
  }

  /** @returns {Announcement} */
  get announcement() {
    return { type: 'owner', id: this.id, protocol: PROTOCOL, isReady: this.#store !== undefined };
  }

  /**
   * @param {OpenOptions} options
   * @param {boolean} mayHaveRival Whether the previous owner may still be running.
   */
  load(options, mayHaveRival) {
    const { signal } = this.#closed;
    const opening = SavedStore.open(this.#name, { ...options, signal, onProgress: this.#onProgress }, this.#onDeposed);
    return (this.#loading = opening.then(async (saved) => {
      if (mayHaveRival) await firstOf([timer(REAL_TIMERS, LEASE_MS)], signal);
      const backend = new Backend(() => saved.cluster, 0, saved);
      saved.onChange = () => backend.watches.wakeAll();
      this.#store = { saved, transport: new SavedTransport(backend, saved) };
      this.#store.transport.clears.latest = saved.lastClear;
    }));
  }

  /** @param {ToOwner} message From another peer. */
  receive(message) {
    if (!this.#isServing || (message.type !== 'ping' && message.to !== this.id)) return;
    // Another peer's WebAssembly may still work.
    if (hasStopped()) return this.#onDeposed();
    const { from } = message;
    if (message.type === 'ping') return this.#send(from, { ...this.announcement, view: message.view });
    if (message.type === 'awaiting') {
      const numbers = message.numbers.filter((number) => !this.#calls.has(callId(from, number)));
      if (numbers.length > 0) this.#send(from, { type: 'ended', numbers });
      return;
    }
    if (message.type === 'call') this.#peer(from).lastNumber = message.number;
    this.handle(message, (answer) => this.#send(from, answer));
  }

  /**
   * @param {CallMessage} message
   * @param {(answer: ToPeer) => void} reply
   */
  handle(message, reply) {
    const { from, number } = message;
    const id = callId(from, number);
    if (message.type === 'cancel') return this.#calls.get(id)?.cancel?.abort();
    const { task } = message;
    const cancel = isCancellable(task) ? new AbortController() : undefined;
    const wasWorking = !hasStopped();
    const running = this.#run(message, cancel, reply);
    // A call that causes a trap gets its error, because it would stop the next owner too. Other calls go to that owner.
    // An export or an import goes on in later tasks, and is the likely cause of a trap in those.
    const hasCausedTrap = wasWorking && (hasStopped() || task.method === 'export' || task.method === 'import');
    const answered = running
      .catch((cause) => {
        const isStopped = hasStopped();
        if (isStopped) this.#onDeposed();
        return isStopped && !hasCausedTrap ? undefined : { error: failureOf(this.#name, cause, true) };
      })
      .then(async (/** @type {any} */ outcome) => {
        const partsSent = outcome?.parts?.length > 1 ? outcome.parts.length : 0;
        if (partsSent > 0)
          await runInTasks(sendParts(outcome.parts.splice(0), number, reply), { signal: cancel?.signal });
        this.#calls.delete(id);
        if (!outcome) return reply({ type: 'ended', numbers: [number] });
        const clearedAt = this.#store?.transport.clears.latest?.time ?? 0;
        if (clearedAt > 0 && (task.method === 'clear' || task.method === 'import'))
          this.#announce({ type: 'cleared', time: clearedAt });
        reply({ type: 'answer', id: this.id, number, outcome, partsSent, clearedAt });
      });
    this.#calls.set(id, { task, cancel, answered });
  }

  /** Tells the other peers which of their calls to take to the next owner. Calls from this page still run. */
  resign() {
    this.#isServing = false;
    for (const { inbox, lastNumber } of this.#peers.values())
      inbox.postMessage({ type: 'resigned', id: this.id, lastNumber });
  }

  /** Answers the calls that have begun, and releases the store. */
  async close() {
    this.#isServing = false;
    this.#closed.abort();
    const calls = [...this.#calls.values()];
    for (const { task, cancel } of calls) if (isWatch(task)) cancel?.abort();
    await Promise.allSettled([this.#loading, ...calls.map(({ answered }) => answered)]);
    this.resign();
    for (const { inbox } of this.#peers.values()) inbox.close();
    const closed = this.#store?.saved.close();
    this.#store?.saved.cluster.free();
    // A write that fails here has failed before, and its client was told.
    await closed?.catch(() => {});
  }

  /**
   * @param {CallMessage & { type: 'call' }} message
   * @param {AbortController | undefined} cancel
   * @param {(answer: ToPeer) => void} reply
   */
  async #run({ task, from: peer, number }, cancel, reply) {
    const { saved, transport } =
      /** @type {{ saved: SavedStore, transport: SavedTransport }} Peers wait for `isReady`. */ (this.#store);
    const { r, w, durability } = task;
    // The caller keeps the time.
    const request = { address: 0, timeout: Infinity, signal: cancel?.signal, r, w, durability, peer };
    if (task.method === 'execute') return transport.execute(task.operations, request);
    if (task.method === 'list') {
      const page = await transport.list(task.query, request);
      // In the protocol, a page's keys are bytes.
      return page.error ? page : { ...page, keys: page.keys.map(bytesOf) };
    }
    if (task.method === 'clear') return transport.clear({ ...request, startedAt: task.startedAt });
    if (task.method === 'export') return transport.export(task.prefix, { ...request, onProgress: this.#onProgress });
    if (task.method === 'import') {
      const onProgress = throttled((fraction) => {
        this.#onProgress();
        reply({ type: 'importing', number, fraction });
      });
      return transport.import(task.backup, task.mode, { ...request, startedAt: task.startedAt, onProgress });
    }
    if (task.method === 'connect') return task.options ? tryOptions(saved.metadata, task.options) : {};
    const stopTimer = timer(REAL_TIMERS, WATCH_MS)(() => cancel?.abort());
    try {
      const outcome = await (task.method === 'watch'
        ? transport.watch(task.keys, WATCH_MS, request)
        : transport.watchList(task.query, task.after, request));
      return cancel?.signal.aborted ? { changes: [] } : outcome;
    } finally {
      stopTimer();
    }
  }

  /**
   * @param {string} to
   * @param {ToPeer} message
   */
  #send(to, message) {
    this.#peer(to).inbox.postMessage(message);
  }

  /** @param {string} id */
  #peer(id) {
    const lastNumber = this.#hasForgottenPeers ? Infinity : 0;
    const peer = this.#peers.get(id) ?? { inbox: new BroadcastChannel(inboxName(id)), lastNumber };
    this.#peers.delete(id);
    this.#peers.set(id, peer);
    if (this.#peers.size > PEERS_MAX) {
      const [[oldest, { inbox }]] = this.#peers;
      inbox.close();
      this.#peers.delete(oldest);
      this.#hasForgottenPeers = true;
    }
    return peer;
  }
}

/**
 * Drops the reports of progress that follow another too soon.
 * @param {(fraction?: number) => void} report
 * @returns {typeof report}
 */
function throttled(report) {
  let reportedAt = -Infinity;
  return (fraction) => {
    if (performance.now() - reportedAt < PROGRESS_INTERVAL_MS) return;
    reportedAt = performance.now();
    report(fraction);
  };
}

/** @type {(peer: string, number: number) => string} */
const callId = (peer, number) => `${peer}:${number}`;

/**
 * @param {unknown[]} parts
 * @param {number} number That of the request.
 * @param {(message: ToPeer) => void} reply
 */
function* sendParts(parts, number, reply) {
  for (const part of parts) yield reply({ type: 'part', number, part });
  return {};
}

/**
 * Gives the failure that a peer would otherwise meet only when it takes over.
 * @param {Metadata} saved
 * @param {Metadata} options
 */
function tryOptions(saved, options) {
  const wanted = withOptions(saved, options);
  // A message has each number of the settings as a string.
  /** @type {(metadata: Metadata) => string} */
  const text = ({ virtualNodes, settings = {} }) =>
    JSON.stringify([virtualNodes, Object.entries(settings).map(String)]);
  const refusal = text(wanted) !== text(saved) && refusalOf(wanted, 'Store.connect');
  return refusal ? { error: toFailure(refusal, false) } : {};
}
