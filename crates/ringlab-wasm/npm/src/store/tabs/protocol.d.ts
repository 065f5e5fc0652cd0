// The messages between the pages and workers that have called `Store.connect`. Each of those is a *peer*, and one is the owner.
//
// All peers listen on the store's channel. Each also has a channel of its own, so that only it gets the answers to its calls.
// Releases meet when a site is updated. So `Ping`, `Announcement` and the names in `names.mjs` must never change, and a change
// to anything else needs a new `PROTOCOL`. The exception is a new message or field that a peer can do without, since older ones ignore it.

import type { Backup, Failure, ImportMode, ListQuery, ListState, Operation, Request, WatchedKey } from '../../client/transport.js';
import type { Metadata } from '../saved/database.mjs';

/** Asks the owner to announce itself. */
export interface Ping {
  type: 'ping';
  from: string;
  /** How often the peer's owner has changed. The answer repeats it, which exposes one from a former owner. */
  view: number;
}

export interface Announcement {
  type: 'owner';
  /** New for each election. */
  id: string;
  protocol: number;
  /** False while it is loading the store. */
  isReady: boolean;
  view?: number;
}

export type Task = Pick<Request, 'r' | 'w' | 'durability'> & (
  /** Checks that the peer could load the store with its options. */
  | { method: 'connect'; options?: Metadata }
  | { method: 'execute'; operations: Operation[] }
  | { method: 'list'; query: ListQuery }
  | { method: 'watch'; keys: WatchedKey[] }
  | { method: 'watchList'; query: ListQuery; after: ListState | undefined }
  | { method: 'clear'; startedAt: number | undefined }
  /** A message never has the backup as a string. */
  | { method: 'import'; startedAt: number | undefined; backup: Backup; mode: ImportMode }
  | { method: 'export'; prefix: Uint8Array }
);

export type CallMessage =
  /** A peer's numbers rise with each call that it sends. */
  | { type: 'call'; from: string; to: string; number: number; task: Task }
  | { type: 'cancel'; from: string; to: string; number: number };

export type ToOwner =
  | Ping
  | CallMessage
  /** The calls that have no answer yet. A browser may drop the messages to a page in its back/forward cache, and to its workers. */
  | { type: 'awaiting'; from: string; to: string; numbers: number[] };

export type ToPeer =
  | Announcement
  /** The owner has loaded, imported or exported more of the store. */
  | { type: 'progress'; id: string }
  /** How much of the peer's import is done, from 0 to 1. */
  | { type: 'importing'; number: number; fraction: number | undefined }
  /** The store was emptied. A peer's later calls must count as begun after `time`. */
  | { type: 'cleared'; time: number }
  /** An owner could not load the store. A peer that may own it tries that itself instead. */
  | { type: 'failed'; error: Failure }
  /** One of the `parts` of a large outcome, which would take too long to copy in one task. */
  | { type: 'part'; number: number; part: unknown }
  /** `partsSent` counts the parts that have preceded it. `clearedAt` repeats the latest `cleared`, which a peer may have missed. */
  | { type: 'answer'; id: string; number: number; outcome: any; partsSent: number; clearedAt: number }
  /** Calls that the owner could not finish, or those of an `awaiting` that it is not running. No answer to them will follow. */
  | { type: 'ended'; numbers: number[] }
  /** The owner takes no more calls, and has not begun this peer's after `lastNumber`. */
  | { type: 'resigned'; id: string; lastNumber: number }
  /** From a peer that may not own the store, and so cannot replace a silent owner itself. */
  | { type: 'unanswered' };

export type Message = ToOwner | ToPeer;
