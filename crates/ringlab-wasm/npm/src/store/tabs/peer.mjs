// A page's or a worker's link to the owner of a store, which may be itself. It follows the elections, holds calls back while
// there is no owner, and replaces one that has stopped answering.

import { ClientError } from '../../client/errors.mjs';
import { storageError, storeError, toFailure } from '../saved/errors.mjs';
import { followPage, isLeaving } from '../saved/page.mjs';
import { REAL_TIMERS, deferred, timer, within } from '../waiting.mjs';
import { Candidate } from './candidate.mjs';
import { PROTOCOL, electionName, inboxName } from './names.mjs';

/** @import { Failure, Request } from '../../client/transport.js' */
/** @import { OpenOptions } from '../../store.js' */
/** @import { Announcement, Message, Task, ToOwner } from './protocol.js' */

/**
 * @typedef {object} Call
 * @property {Task | undefined} task Without one, the call only waits for an owner.
 * @property {(outcome: unknown) => void} settle
 * @property {number} [number] Set while an owner may have it.
 * @property {boolean} [isLocal] Whether that owner is in this page, and so is sure to answer.
 */

/** An owner that has been quiet for longer is pinged first. If it is gone, a write can then wait instead of being in doubt. */
const QUIET_MS = 100;
const PING_INTERVAL_MS = 500;
/** The unanswered pings after which the owner is replaced. Unlike a deadline, a count does not pass while this page is blocked. */
const PINGS_MAX = 5;

export class Peer {
  #id = crypto.randomUUID();
  #name;
  #options;
  #inbox = this.#listen(inboxName(this.#id));
  /** @type {BroadcastChannel | undefined} Closed while the page is frozen, where messages would pile up. */
  #channel;
  #unfollow;
  /** @type {Candidate | undefined} */
  #candidate;
  /** @type {Announcement | undefined} */
  #owner;
  #view = 0;
  #heardAt = -Infinity;
  #pings = 0;
  /** @type {(() => void) | undefined} */
  #cancelTick;
  /** @type {Set<Call>} In the order in which they must run. */
  #unsent = new Set();
  /** @type {Map<number, Call>} */
  #sent = new Map();
  #lastNumber = 0;

  /**
   * @param {string} name
   * @param {() => OpenOptions | undefined} options Gives those with which to load the store, if this peer may own it.
   */
  constructor(name, options) {
    this.#name = name;
    this.#options = options;
    this.#channel = this.#listen(electionName(name));
    this.#unfollow = followPage({
      onLeave: () => {
        this.#dispatch();
        if (this.#candidate?.owner) this.#candidate.owner.resign();
        else this.#withdraw();
      },
      onFreeze: () => {
        this.#candidate?.yield();
        this.#channel?.close();
        this.#channel = undefined;
      },
      onReturn: () => {
        this.#channel ??= this.#listen(electionName(name));
        [this.#heardAt, this.#pings] = [-Infinity, 0];
        this.#candidate?.yield();
        this.#standAgain(false);
        this.#ping();
      },
    });
  }

  get hasOwner() {
    return this.#owner !== undefined && this.#pings < PINGS_MAX;
  }

  /**
   * Has the owner run a task, and gives its outcome or a failure.
   * @param {Task | undefined} task
   * @param {Pick<Request, 'timeout' | 'signal'>} request
   * @returns {Promise<any>}
   */
  async call(task, request) {
    const { promise, resolve } = deferred();
    /** @type {Call} */
    const call = { task, settle: resolve };
    this.#unsent.add(call);
    this.#stand(false);
    this.#dispatch();
    return within(promise, request, () => {
      const { number } = call;
      this.#unsent.delete(call);
      if (number !== undefined && this.#sent.delete(number) && this.#owner)
        this.#tellOwner({ type: 'cancel', from: this.#id, to: this.#owner.id, number });
      const problem = this.#owner
        ? `did not answer within ${request.timeout} ms; raise \`timeout\``
        : `found no owner within ${request.timeout} ms; raise \`timeout\`, and connect somewhere without { canOwn: false }`;
      return { message: storeError(this.#name, 'timeout', problem).message, mayBeStored: number !== undefined };
    });
  }

  async close() {
    const closed = this.#withdraw();
    this.#unfollow();
    this.#cancelTick?.();
    this.#inbox.close();
    this.#channel?.close();
    this.#channel = undefined;
    this.#unsent.clear();
    await closed;
  }

  /** @param {boolean} steals */
  #stand(steals) {
    const options = !this.#candidate && !isLeaving() && this.#options();
    if (!options) return;
    this.#candidate = new Candidate(this.#name, steals, {
      options: () => this.#options() ?? options,
      announce: (announcement) => {
        this.#broadcast(announcement);
        this.#hear(announcement);
      },
      onEnd: (error) => {
        if (!error) return this.#standAgain(false);
        // The next call stands again.
        this.#withdraw();
        this.#failUnsent(loadFailure(this.#name, error));
      },
    });
  }

  /** @param {boolean} steals */
  #standAgain(steals) {
    this.#withdraw();
    this.#stand(steals);
    this.#dispatch();
  }

  #withdraw() {
    const candidate = this.#candidate;
    this.#candidate = undefined;
    if (candidate?.owner) this.#forgetOwner(Infinity);
    return candidate?.close();
  }

  /** Sends the calls that are waiting, if the owner can take them. */
  #dispatch() {
    const [owner, isLocal] = [this.#owner, Boolean(this.#candidate?.owner)];
    const isAlive = isLocal || isLeaving() || performance.now() - this.#heardAt < QUIET_MS;
    if (owner && isAlive && owner.protocol !== PROTOCOL) {
      const problem =
        'is owned by a tab or worker with an incompatible release of ringlab; reload all tabs of this site';
      this.#failUnsent(toFailure(storeError(this.#name, 'locked', problem), false));
    } else if (owner?.isReady && isAlive) {
      for (const call of this.#unsent) {
        this.#unsent.delete(call);
        const [{ task }, number] = [call, (this.#lastNumber += 1)];
        if (task) {
          this.#sent.set(number, Object.assign(call, { number, isLocal }));
          this.#tellOwner({ type: 'call', from: this.#id, to: owner.id, number, task });
        } else call.settle({});
      }
    } else if (!isAlive && this.#pings === 0 && this.#unsent.size > 0) this.#ping();
    if (!isLocal && this.#unsent.size + this.#sent.size > 0)
      this.#cancelTick ??= timer(REAL_TIMERS, PING_INTERVAL_MS)(() => this.#tick());
  }

  #tick() {
    this.#cancelTick = undefined;
    if (this.#candidate?.owner) return;
    if (this.#pings >= PINGS_MAX && this.#options()) {
      this.#pings = 0;
      this.#standAgain(true);
    } else if (performance.now() - this.#heardAt >= PING_INTERVAL_MS) {
      if (this.#pings > 0 && !this.#options()) this.#broadcast({ type: 'unanswered' });
      this.#ping();
    }
    this.#dispatch();
  }

  #ping() {
    this.#pings += 1;
    this.#broadcast({ type: 'ping', from: this.#id, view: this.#view });
  }

  /** @param {Message} message */
  #receive(message) {
    switch (message?.type) {
      case 'ping':
      case 'call':
      case 'cancel':
        return this.#candidate?.owner?.receive(message);
      case 'owner':
        if ((message.view ?? this.#view) !== this.#view && message.id !== this.#owner?.id) return;
        // A worker is not told when its page's locks are dropped. If the other is wrong, another election does no harm.
        if (this.#candidate?.owner) this.#standAgain(false);
        return this.#hear(message);
      case 'answer':
        this.#sent.get(message.number)?.settle(message.outcome);
        this.#sent.delete(message.number);
        if (message.id === this.#owner?.id) this.#hear(this.#owner);
        return;
      case 'resigned':
        if (message.id === this.#owner?.id) this.#forgetOwner(message.lastNumber);
        return this.#dispatch();
      case 'unanswered':
        if (this.#options()) this.call(undefined, { timeout: 2 * PINGS_MAX * PING_INTERVAL_MS });
    }
  }

  /** @param {Announcement} owner */
  #hear(owner) {
    if (owner.id !== this.#owner?.id) this.#forgetOwner(Infinity);
    if (!this.#owner?.isReady) this.#owner = owner;
    [this.#heardAt, this.#pings] = [performance.now(), 0];
    this.#dispatch();
  }

  /**
   * Keeps the reads for the next owner, and the writes that this one has not begun.
   * @param {number} lastNumber The last call that it may have begun.
   */
  #forgetOwner(lastNumber) {
    const repeated = [];
    for (const [number, call] of this.#sent) {
      const { task, isLocal } = call;
      const isWrite = task?.method === 'execute' && task.operations.some(({ op }) => op !== 'get');
      if (isWrite && isLocal) continue;
      this.#sent.delete(number);
      if (isWrite && number <= lastNumber) {
        const problem = 'changed its owner before the answer came; read the key to see what it holds';
        call.settle({ error: toFailure(storeError(this.#name, 'unavailable', problem), true) });
      } else repeated.push(Object.assign(call, { number: undefined }));
    }
    this.#unsent = new Set([...repeated, ...this.#unsent]);
    [this.#owner, this.#heardAt, this.#pings] = [undefined, -Infinity, 0];
    this.#view += 1;
  }

  /** @param {Failure} error */
  #failUnsent(error) {
    for (const { settle } of this.#unsent) settle({ error });
    this.#unsent.clear();
  }

  /** @param {Exclude<ToOwner, { type: 'ping' }>} message */
  #tellOwner(message) {
    const owner = this.#candidate?.owner;
    if (owner) owner.handle(message, (answer) => this.#receive(answer));
    else this.#broadcast(message);
  }

  /** @param {Message} message */
  #broadcast(message) {
    const channel = this.#channel ?? new BroadcastChannel(electionName(this.#name));
    channel.postMessage(message);
    if (channel !== this.#channel) channel.close();
  }

  /** @param {string} name */
  #listen(name) {
    const channel = new BroadcastChannel(name);
    channel.onmessage = ({ data }) => this.#receive(data);
    return channel;
  }
}

/**
 * @param {string} name
 * @param {any} cause
 */
function loadFailure(name, cause) {
  const isStorage = cause instanceof ClientError || cause instanceof DOMException;
  // Otherwise the WebAssembly has probably not arrived, which a retry can mend.
  const error = isStorage
    ? storageError(name, cause)
    : storeError(name, 'unavailable', `cannot start: ${cause.message}`, { cause });
  return toFailure(error, false);
}
