// A page's calls to a store, in the order in which they must take effect. Consecutive operations share a *request*, and only a
// few requests are in flight, so that a burst cannot keep the owner from answering other pages.

/** @import { Failure, Operation, Result } from '../../client/transport.js' */
/** @import { Task } from './protocol.js' */

/**
 * @typedef {object} Call
 * @property {number} position Rises with each call of the page.
 * @property {Task} task
 * @property {(outcome: any) => void} settle
 * @property {(fraction?: number) => void} [onProgress]
 * @property {Promise<void>} [preparation] Replaces `task` with one that is quick to send.
 * @property {Request} [request] Set while an owner may have it.
 * @property {boolean} [isWithdrawn]
 * @property {Call} [overtakenBy] For a read, the first later write of its keys that was sent without waiting for its answer.
 *
 * @typedef {object} Request
 * @property {number} number
 * @property {string} owner
 * @property {boolean} isLocal Whether that owner is in this page, and so is sure to answer.
 * @property {Task} task
 * @property {Call[]} calls
 * @property {Set<string>} reads The keys of its gets, or `ALL_KEYS`.
 * @property {unknown[]} [parts] Those of its outcome that have arrived ahead of the answer.
 */

/** Watches do not count. */
const REQUESTS_MAX = 4;
/** The limits at which a request is full, so that further calls wait for the next one. */
const REQUEST_FULL = { operations: 256, bytes: 1 << 20 };
const ALL_KEYS = '*';
/** @type {Failure} */
const OVERTAKEN = {
  code: 'unavailable',
  message: 'the page was suspended before the answer came, and a later write may have replaced the data; read it again',
  mayBeStored: false,
};

export class Queue {
  /** @type {Set<Call>} */
  #waiting = new Set();
  /** False once calls have come back from an owner. */
  #isSorted = true;
  /** @type {Map<number, Request>} By their numbers. */
  #sent = new Map();
  /** @type {Set<Request>} The same without the watches. */
  #window = new Set();
  #lastPosition = 0;
  #lastNumber = 0;

  get hasWaiting() {
    return this.#waiting.size > 0;
  }

  /** The call that has been in the queue longest. */
  get next() {
    return this.#waiting.values().next().value;
  }

  get isEmpty() {
    return this.#waiting.size + this.#sent.size === 0;
  }

  /**
   * Gives the numbers of the requests that an owner has yet to answer.
   * @param {string} owner
   */
  awaitedFrom(owner) {
    return [...this.#sent.values()].filter((request) => request.owner === owner).map(({ number }) => number);
  }

  /**
   * @param {Task} task
   * @param {Call['settle']} settle
   */
  add(task, settle) {
    /** @type {Call} */
    const call = { position: (this.#lastPosition += 1), task, settle, request: undefined };
    this.#waiting.add(call);
    return call;
  }

  /**
   * Removes a call that has timed out or was aborted.
   * @param {Call} call
   */
  withdraw(call) {
    call.isWithdrawn = true;
    this.#waiting.delete(call);
    if (call.request?.calls.every(({ isWithdrawn }) => isWithdrawn)) this.#remove(call.request);
  }

  /**
   * Gives the next request for an owner, if one may be sent now.
   * @param {string} owner
   * @param {boolean} isLocal
   * @param {boolean} isLastChance Whether the page is leaving, and so cannot wait for answers.
   */
  take(owner, isLocal, isLastChance) {
    if (!this.hasWaiting || (this.#window.size >= REQUESTS_MAX && !isLastChance)) return undefined;
    // What a former owner refuses has to be sent before any later call.
    for (const earlier of this.#window) if (earlier.owner !== owner) return undefined;
    if (!this.#isSorted) this.#restoreOrder();
    if (!this.hasWaiting) return undefined;

    const [{ task: first }] = this.#waiting;
    /** @type {Operation[]} */
    const operations = [];
    const task = first.method === 'execute' ? { ...first, operations } : first;
    /** @type {Request} */
    const request = { number: (this.#lastNumber += 1), owner, isLocal, task, calls: [], reads: new Set() };
    const unanswered = [...this.#window, request];
    let bytes = 0;
    for (const call of this.#waiting) {
      if (request.calls.length > 0 && !canShare(task, call.task)) break;
      // After a takeover a read runs again. It must not then see a write that was made after it.
      const overtaken = unanswered.filter(({ reads }) => overwrites(call.task, reads));
      if (overtaken.length > 0 && !isLastChance) break;
      for (const { calls } of overtaken)
        for (const read of calls)
          if (!read.overtakenBy && overwrites(call.task, new Set(readsOf(read.task)))) read.overtakenBy = call;
      this.#waiting.delete(call);
      call.request = request;
      request.calls.push(call);
      for (const operation of operationsOf(call.task)) {
        operations.push(operation);
        bytes += operation.value?.length ?? 0;
      }
      for (const key of readsOf(call.task)) request.reads.add(key);
      if (operations.length >= REQUEST_FULL.operations || bytes >= REQUEST_FULL.bytes) break;
    }
    if (request.calls.length === 0) return undefined;
    this.#sent.set(request.number, request);
    if (!isWatch(task)) this.#window.add(request);
    return request;
  }

  /**
   * @param {number} number
   * @param {unknown} part
   */
  addPart(number, part) {
    const request = this.#sent.get(number);
    if (request) (request.parts ??= []).push(part);
  }

  /**
   * Passes on the progress of an import.
   * @param {number} number
   * @param {number | undefined} fraction
   */
  report(number, fraction) {
    this.#sent.get(number)?.calls[0].onProgress?.(fraction);
  }

  /**
   * Gives the parts of a request's outcome that have arrived.
   * @param {number} number
   */
  partsOf(number) {
    return this.#sent.get(number)?.parts ?? [];
  }

  /**
   * Settles the calls of a request, and keeps those for the next owner that this one has refused.
   * @param {number} number
   * @param {Result | Result[]} outcome
   * @returns {'progress' | 'refusal' | undefined}
   */
  answer(number, outcome) {
    const request = this.#sent.get(number);
    if (!request) return undefined;
    this.#remove(request);
    let [offset, wasRefused] = [0, false];
    for (const call of request.calls) {
      const own = Array.isArray(outcome) ? outcome.slice(offset, (offset += operationsOf(call.task).length)) : outcome;
      if (Array.isArray(own) ? own.every(isRefusal) : isRefusal(own)) {
        this.#putBack(call);
        wasRefused = true;
      } else call.settle(own);
    }
    if (wasRefused) return 'refusal';
    return isWatch(request.task) ? undefined : 'progress';
  }

  /**
   * Stops waiting for the answers to some requests, and keeps their calls for the next owner.
   * @param {(request: Request) => boolean} isLost
   * @param {Failure} [doubt] Given if the requests may have run. Their writes then fail with it instead.
   */
  takeBack(isLost, doubt) {
    for (const request of [...this.#sent.values()].filter(isLost)) {
      this.#remove(request);
      for (const call of request.calls) {
        if (doubt && isWrite(call.task)) call.settle({ error: doubt });
        else this.#putBack(call);
      }
    }
  }

  /** @param {Failure} error */
  failWaiting(error) {
    for (const { settle } of this.#waiting) settle({ error });
    this.#waiting.clear();
  }

  /** Sorts the waiting calls. Fails each read that would now see a later write, because that write has not come back. */
  #restoreOrder() {
    this.#waiting = new Set([...this.#waiting].sort((one, other) => one.position - other.position));
    this.#isSorted = true;
    for (const call of this.#waiting) {
      if (call.overtakenBy && !this.#waiting.has(call.overtakenBy)) {
        this.#waiting.delete(call);
        call.settle({ error: OVERTAKEN });
      }
      call.overtakenBy = undefined;
    }
  }

  /** @param {Request} request */
  #remove(request) {
    this.#sent.delete(request.number);
    this.#window.delete(request);
  }

  /** @param {Call} call */
  #putBack(call) {
    call.request = undefined;
    if (!call.isWithdrawn) this.#waiting.add(call);
    this.#isSorted = false;
  }
}

/** @param {Task} task */
export const isWatch = ({ method }) => method === 'watch' || method === 'watchList';

/** @param {Task} task */
export const isCancellable = (task) => isWatch(task) || task.method === 'export' || task.method === 'import';

/** @param {Task} task */
const writesAnyKey = ({ method }) => method === 'clear' || method === 'import';

/** @param {Task} task */
export const isWrite = (task) => writesAnyKey(task) || operationsOf(task).some(({ op }) => op !== 'get');

/** @param {Task} task */
const operationsOf = (task) => (task.method === 'execute' ? task.operations : []);

/** @param {Task} task */
function readsOf(task) {
  if (task.method === 'list' || task.method === 'export') return [ALL_KEYS];
  return operationsOf(task).flatMap(({ op, key }) => (op === 'get' ? key.join() : []));
}

/**
 * Reads share no request with a later write, which may have to wait for another page's import.
 * @type {(request: Task, next: Task) => boolean}
 */
const canShare = (request, next) =>
  request.method === 'execute' &&
  next.method === 'execute' &&
  request.r === next.r &&
  request.w === next.w &&
  request.durability === next.durability &&
  (!isWrite(next) || isWrite(request));

/**
 * Whether the owner had lost the store, and has certainly saved nothing. Its nodes never crash, so the code has no other cause.
 * @param {Result} result
 */
const isRefusal = ({ error }) => error?.code === 'unavailable' && !error.mayBeStored;

/**
 * @param {Task} task
 * @param {Set<string>} reads
 */
function overwrites(task, reads) {
  if (reads.size === 0 || !isWrite(task)) return false;
  if (writesAnyKey(task) || reads.has(ALL_KEYS)) return true;
  return operationsOf(task).some(({ op, key }) => op !== 'get' && reads.has(key.join()));
}
