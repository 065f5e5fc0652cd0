// Makes IndexedDB refuse the writes of a former owner. A Web Lock cannot do that: a page can lose one without being told.
//
// An owner stores a random ID under `owner`, which a transaction can read and compare. But a page that is about to unload or
// freeze cannot wait for that read, so the usual check is a constraint. Each owner has a *lane* of keys `[lane, slot]`, and
// each of its transactions `add`s a free one. Its successor fills that lane, so that every such `add` aborts its transaction.

/** Owners take the lanes in turn, which bounds the keys. The constraint cannot tell two owners of one lane apart. */
const LANES = 128;
/** One transaction in this many needs a second request, to empty the lane. */
const SLOTS = 8;

export class Fence {
  /** @type {string | undefined} Undefined until a claim is committed, which a full quota can prevent. */
  #id;
  /** @type {string | undefined} The same from the moment that a claim is issued. */
  #proposedId;
  #lane = 0;
  /** The number of transactions since the lane was last known to be empty. */
  #uses = 0;
  /**
   * Goes into the ETags of the records that were saved without versions. An owner inherits it from its predecessor, unless
   * that was of release 0.7.0, and so may have written such a record again.
   */
  seed = crypto.getRandomValues(new Uint32Array(1))[0];

  get isClaimed() {
    return this.#id !== undefined;
  }

  /**
   * Takes over from the previous owner.
   * @param {IDBObjectStore} metadata
   */
  claim(metadata) {
    const id = (this.#proposedId ??= crypto.getRandomValues(new Uint32Array(4)).join('-'));
    const [owner, seed, request] = ['owner', 'seed', 'lane'].map((key) => metadata.get(key));
    request.onsuccess = () => {
      if (seed.result && seed.result.owner === owner.result) this.seed = seed.result.value;
      metadata.put({ owner: id, value: this.seed }, 'seed');
      const previous = Number.isInteger(request.result) ? request.result : undefined;
      const lane = previous === undefined ? 0 : (previous + 1) % LANES;
      if (previous !== undefined) for (let slot = 0; slot < SLOTS; slot += 1) metadata.put(0, [previous, slot]);
      emptyLane(metadata, lane);
      metadata.put(lane, 'lane');
      metadata.put(id, 'owner');
      metadata.transaction.addEventListener('complete', () => ([this.#id, this.#lane, this.#uses] = [id, lane, 0]));
      metadata.transaction.commit?.();
    };
  }

  /**
   * Does as much of a claim as needs no space: the previous owner fails `check`.
   * @param {IDBObjectStore} metadata
   */
  evict(metadata) {
    metadata.delete('owner');
  }

  /**
   * Reads whether this is still the owner.
   * @param {IDBObjectStore} metadata
   * @param {(isOwner: boolean) => void} then Runs while the transaction is active.
   */
  check(metadata, then) {
    const request = metadata.get('owner');
    request.onsuccess = () => then(request.result === this.#id || request.result === this.#proposedId);
  }

  /**
   * Makes the transaction abort unless this is still the owner. Needs a claim.
   * @param {IDBObjectStore} metadata
   */
  guard(metadata) {
    const uses = (this.#uses += 1);
    metadata.add(0, [this.#lane, Math.min(uses, SLOTS) - 1]);
    if (uses < SLOTS) return;
    emptyLane(metadata, this.#lane);
    metadata.transaction.addEventListener('complete', () => {
      if (this.#uses === uses) this.#uses = 0;
    });
  }
}

/**
 * @param {IDBObjectStore} metadata
 * @param {number} lane
 */
function emptyLane(metadata, lane) {
  // A test may define no global of IndexedDB but `indexedDB`.
  if ('IDBKeyRange' in globalThis) metadata.delete(IDBKeyRange.bound([lane, 0], [lane, SLOTS]));
  else for (let slot = 0; slot < SLOTS; slot += 1) metadata.delete([lane, slot]);
}
