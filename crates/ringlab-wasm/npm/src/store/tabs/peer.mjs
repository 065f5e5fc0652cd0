// A page's or a worker's link to the owner of a store, which may be itself. It follows the elections, sends the queue's
// requests, and replaces an owner that has stopped answering.

import { aborted } from '../../client/errors.mjs';
import { isLoaded } from '../../instance.mjs';
import { CallOrder } from '../order.mjs';
import { failureOf, storeError, toFailure } from '../saved/errors.mjs';
import { followPage, isLeaving } from '../saved/page.mjs';
import { runInTasks } from '../steps.mjs';
import { REAL_TIMERS, timer } from '../waiting.mjs';
import { hasLongBackup, portable, portableSteps } from './backup-message.mjs';
import { Candidate } from './candidate.mjs';
import { PROTOCOL, electionName, inboxName } from './names.mjs';
import { Queue, isCancellable, isWrite } from './queue.mjs';
import { Timeouts } from './timeouts.mjs';

/** @import { Failure, Request } from '../../client/transport.js' */
/** @import { OpenOptions } from '../../store.js' */
/** @import { Announcement, CallMessage, Message, Task } from './protocol.js' */

/**
 * @typedef {OpenOptions & { refuse?: (error: Failure) => void }} OwnerOptions
 *   A client that is still connecting has `refuse`, which fails its `connect` and withdraws these options.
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
  #queue = new Queue();
  #isDispatchDue = false;
  #isClosed = false;
  timeouts = new Timeouts();
  order = new CallOrder({ isSaved: true, timer: (ms) => (fire) => this.timeouts.add(ms, fire) });

  /**
   * @param {string} name
   * @param {() => OwnerOptions | undefined} options Gives those with which to load the store, if this peer may own it.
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

  /**
   * Has the owner run a task, and gives its outcome or a failure.
   * @param {Task} task
   * @param {Pick<Request, 'timeout' | 'signal' | 'onProgress'>} request
   * @returns {Promise<any>}
   */
  call(task, { timeout, signal, onProgress }) {
    return new Promise((resolve) => {
      if (signal?.aborted) return resolve({ error: aborted(signal, false) });
      const call = this.#queue.add(task, (outcome) => {
        cancelTimeout();
        signal?.removeEventListener('abort', giveUp);
        resolve(outcome);
      });
      call.onProgress = onProgress;
      const giveUp = () => {
        const { request } = call;
        this.#queue.withdraw(call);
        if (request && isCancellable(task))
          this.#tellOwner({ type: 'cancel', from: this.#id, to: request.owner, number: request.number });
        const mayBeStored = request !== undefined && isWrite(task);
        call.settle({ error: signal?.aborted ? aborted(signal, mayBeStored) : this.#timedOut(timeout, mayBeStored) });
        this.#dispatchSoon();
      };
      const cancelTimeout = this.timeouts.add(timeout, giveUp);
      signal?.addEventListener('abort', giveUp);
      this.#stand(false);
      this.#dispatchSoon();
    });
  }

  /** Stands for election before the first call, so that the database can be read while the WebAssembly downloads. */
  standEarly() {
    this.#stand(false, true);
  }

  async close() {
    this.#isClosed = true;
    const closed = this.#withdraw();
    this.#unfollow();
    this.#cancelTick?.();
    this.#inbox.close();
    this.#channel?.close();
    this.#channel = undefined;
    await closed;
  }

  /**
   * @param {number} timeout
   * @param {boolean} mayBeStored
   */
  #timedOut(timeout, mayBeStored) {
    const problem =
      this.#owner || this.#options()
        ? `did not answer for ${timeout} ms, perhaps because another tab is blocked or holds it with Store.open(); raise \`timeout\``
        : `found no owner within ${timeout} ms; raise \`timeout\`, and connect somewhere without { canOwn: false }`;
    return toFailure(storeError(this.#name, 'timeout', problem), mayBeStored);
  }

  /**
   * @param {boolean} steals
   * @param {boolean} [isEarly]
   */
  #stand(steals, isEarly) {
    const current = !this.#candidate && !isLeaving() && this.#options();
    if (!current) return;
    let options = current;
    this.#candidate = new Candidate(this.#name, steals, {
      options: () => (options = this.#options() ?? options),
      announce: (message) => {
        this.#broadcast(message);
        if (message.type === 'owner') this.#hear(message);
        else this.#receive(message);
      },
      onEnd: (/** @type {any} */ cause) => {
        // A store can also be lost while it is loading. If the first download fails, another page may be able to own it.
        if (!cause || cause.code === 'unavailable' || (isEarly && cause.code === 'LOAD_FAILED'))
          this.#standAgain(false);
        else this.#failLoad(failureOf(this.#name, cause, false), options);
      },
    });
  }

  /**
   * @param {Failure} error
   * @param {OwnerOptions} options Those with which it was tried.
   */
  #failLoad(error, options) {
    this.#withdraw();
    // This page's options and WebAssembly are no concern of other pages.
    if (!['bad_request', 'invalid_argument', 'TRAPPED'].includes(error.code))
      this.#broadcast({ type: 'failed', error: { ...error, cause: undefined } });
    const isRefused = options.refuse !== undefined && error.code !== 'locked';
    if (isRefused) options.refuse?.(error);
    // Another client's options may work. Otherwise the next call stands again.
    if (isRefused && this.#options()) this.#standAgain(false);
    else this.#failAll(error);
  }

  /** @param {boolean} steals */
  #standAgain(steals) {
    this.#withdraw();
    this.#stand(steals);
    this.#dispatch();
  }

  /**
   * Lets another candidate go first, because this page's download may take any time.
   * @param {Candidate} candidate
   */
  async #giveWay(candidate) {
    if ((await candidate.mayHaveRivals()) && candidate === this.#candidate && !isLoaded()) this.#standAgain(false);
  }

  #withdraw() {
    const candidate = this.#candidate;
    this.#candidate = undefined;
    if (candidate?.owner) this.#forgetOwner();
    return candidate?.close();
  }

  /** Lets the calls that are made together share a request. */
  #dispatchSoon() {
    if (this.#isDispatchDue) return;
    this.#isDispatchDue = true;
    Promise.resolve().then(() => {
      this.#isDispatchDue = false;
      this.#dispatch();
    });
  }

  /** Sends the calls that are waiting, if the owner can take them. */
  #dispatch() {
    if (this.#isClosed) return;
    const [owner, isLocal] = [this.#owner, Boolean(this.#candidate?.owner)];
    const isAlive = isLocal || isLeaving() || performance.now() - this.#heardAt < QUIET_MS;
    if (owner && isAlive && owner.protocol !== PROTOCOL) {
      const problem =
        'is owned by a tab or worker with an incompatible release of ringlab; reload all tabs of this site';
      this.#failAll(toFailure(storeError(this.#name, 'locked', problem), false));
    } else if (owner?.isReady && isAlive) {
      for (
        let request;
        (isLocal || this.#prepareNext()) && (request = this.#queue.take(owner.id, isLocal, isLeaving()));
      )
        this.#tellOwner({ type: 'call', from: this.#id, to: owner.id, number: request.number, task: request.task });
    } else if (!isAlive && this.#pings === 0 && this.#queue.hasWaiting) this.#ping();
    // A silent owner is replaced even if the calls have timed out meanwhile.
    if (!isLocal && (!this.#queue.isEmpty || (this.#pings > 0 && this.#candidate)))
      this.#cancelTick ??= timer(REAL_TIMERS, PING_INTERVAL_MS)(() => this.#tick());
  }

  /** Converts a long backup in short tasks before it is sent, and tells whether the next call can go now. */
  #prepareNext() {
    const call = this.#queue.next;
    if (!call || !hasLongBackup(call.task) || isLeaving()) return true;
    call.preparation ??= runInTasks(portableSteps(call.task), { onProgress: () => this.timeouts.noteProgress() }).then(
      (result) => {
        if (!result.error) call.task = result.task;
        this.#dispatch();
      },
    );
    return false;
  }

  #tick() {
    this.#cancelTick = undefined;
    if (this.#candidate?.owner) return;
    if (this.#owner && this.#pings === 0) {
      const numbers = this.#queue.awaitedFrom(this.#owner.id);
      if (numbers.length > 0) this.#broadcast({ type: 'awaiting', from: this.#id, to: this.#owner.id, numbers });
    }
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

  /**
   * @param {Message} message
   * @returns {unknown}
   */
  #receive(message) {
    switch (message?.type) {
      case 'ping':
        if (this.#candidate?.owner && !isLoaded()) this.#giveWay(this.#candidate);
        return this.#candidate?.owner?.receive(message);
      case 'call':
      case 'cancel':
      case 'awaiting':
        return this.#candidate?.owner?.receive(message);
      case 'owner':
        if ((message.view ?? this.#view) !== this.#view && message.id !== this.#owner?.id) return;
        // A worker is not told when its page's locks are dropped. If the other is wrong, another election does no harm.
        if (this.#candidate?.owner) this.#standAgain(false);
        return this.#hear(message);
      case 'progress':
        if (message.id !== this.#owner?.id) return;
        this.timeouts.noteProgress();
        return this.#hear(this.#owner);
      case 'importing':
        return this.#queue.report(message.number, message.fraction);
      case 'failed':
        if (this.#options() || this.#owner?.isReady) return;
        this.#forgetOwner();
        return this.#failAll(message.error);
      case 'cleared':
        return this.order.catchUp(message.time);
      case 'part':
        return this.#queue.addPart(message.number, message.part);
      case 'answer': {
        this.order.catchUp(message.clearedAt);
        if (message.partsSent > 0) {
          message.outcome.parts = this.#queue.partsOf(message.number);
          // The browser has dropped one, or the owner has stopped sending them.
          if (message.outcome.parts.length < message.partsSent)
            return this.#receive({ type: 'ended', numbers: [message.number] });
        }
        const kind = this.#queue.answer(message.number, message.outcome);
        if (kind === 'progress') this.timeouts.noteProgress();
        if (message.id === this.#owner?.id) {
          if (kind === 'refusal') this.#forgetOwner();
          else [this.#heardAt, this.#pings] = [performance.now(), 0];
        }
        return this.#dispatch();
      }
      case 'ended':
        this.#giveUp(({ number }) => message.numbers.includes(number), 'could not deliver its answer to this page');
        return this.#dispatch();
      case 'resigned':
        if (message.id === this.#owner?.id) this.#forgetOwner();
        this.#queue.takeBack(({ owner, number }) => owner === message.id && number > message.lastNumber);
        return this.#dispatch();
      case 'unanswered':
        if (this.#options()) this.call({ method: 'connect' }, { timeout: 2 * PINGS_MAX * PING_INTERVAL_MS });
    }
  }

  /** @param {Announcement} owner */
  #hear(owner) {
    if (owner.id !== this.#owner?.id) this.#forgetOwner();
    if (!this.#owner?.isReady) {
      this.#owner = owner;
      // Until its successor is ready, a former owner may still commit a write, and answer.
      if (owner.isReady) this.#giveUpFormerOwners();
    }
    [this.#heardAt, this.#pings] = [performance.now(), 0];
    this.#dispatch();
  }

  #forgetOwner() {
    [this.#owner, this.#heardAt, this.#pings] = [undefined, -Infinity, 0];
    this.#view += 1;
  }

  #giveUpFormerOwners() {
    this.#giveUp(
      ({ owner, isLocal }) => owner !== this.#owner?.id && !isLocal,
      'changed its owner before the answer came',
    );
  }

  /**
   * Stops waiting for requests that may have run. Their writes fail, and their reads are sent again.
   * @param {(request: import('./queue.mjs').Request) => boolean} isLost
   * @param {string} cause
   */
  #giveUp(isLost, cause) {
    const error = storeError(this.#name, 'unavailable', `${cause}; read it to see what it holds`);
    this.#queue.takeBack(isLost, toFailure(error, true));
  }

  /** @param {Failure} error */
  #failAll(error) {
    this.#giveUpFormerOwners();
    this.#queue.failWaiting(error);
  }

  /** @param {CallMessage} message */
  #tellOwner(message) {
    const owner = this.#candidate?.owner;
    if (owner) owner.handle(message, (answer) => this.#receive(answer));
    else this.#broadcast(message.type === 'call' ? { ...message, task: portable(message.task) } : message);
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
