// What the peers of a store must agree on. `protocol.d.ts` has their messages.

export const PROTOCOL = 4;

/**
 * Names both the store's channel, and the Web Lock that elects its owner.
 * @param {string} store
 */
export const electionName = (store) => `ringlab-owner:${store}`;

/** @param {string} peer */
export const inboxName = (peer) => `ringlab-peer:${peer}`;
