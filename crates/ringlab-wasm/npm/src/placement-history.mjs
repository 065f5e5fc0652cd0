// Records the changes of a placement whose owners depend on them, so that its JSON can repeat them.

import { wrong } from './errors.mjs';

/** @import { Placement, PlacementChange, PlacementHistory, WeightedNode } from './placement.js' */

/** Every other algorithm's owners follow from its list of nodes. */
const ORDER_DEPENDENT = ['anchor', 'partitions'];

export class History {
  #nodes;
  #changes;

  /** @param {PlacementHistory} history */
  constructor({ nodes, changes }) {
    this.#nodes = nodes;
    this.#changes = [...changes];
  }

  /**
   * Starts the history of a new placement, if its algorithm needs one.
   * @param {Placement} placement
   */
  static start(placement) {
    if (!ORDER_DEPENDENT.includes(placement.algorithm)) return undefined;
    return new History({ nodes: placement.nodes, changes: [] });
  }

  /**
   * Creates a placement of a saved history's first nodes, and applies its changes.
   * @param {PlacementHistory} saved
   * @param {(nodes: WeightedNode[]) => Placement} create
   */
  static replay(saved, create) {
    const invalid = () => wrong('BAD_OPTION', '`history` to be as `toJSON` wrote it', saved);
    if (!Array.isArray(saved?.nodes) || !Array.isArray(saved.changes)) throw invalid();
    const placement = create(saved.nodes);
    for (const change of saved.changes) {
      if (change?.[0] === 'add') placement.add(change[1]);
      else if (change?.[0] === 'remove') placement.remove(change[1]);
      else if (change?.[0] === 'reweight') placement.reweight(change[1], change[2]);
      else throw invalid();
    }
    return placement;
  }

  /** @param {PlacementChange} change */
  record(change) {
    this.#changes.push(change);
  }

  clone() {
    return new History({ nodes: this.#nodes, changes: this.#changes });
  }

  /**
   * Returns the fields to add to the placement's JSON.
   * @returns {{ history?: PlacementHistory }}
   */
  save() {
    if (this.#changes.length === 0) return {};
    return { history: JSON.parse(JSON.stringify({ nodes: this.#nodes, changes: this.#changes })) };
  }
}
