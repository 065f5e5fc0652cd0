// Lets an adapter read the clock of its client, which is virtual in a simulation.

/** The key of the client's method. It is registered because each entry of the package bundles a copy of this file. */
export const NOW = Symbol.for('ringlab.now');

/**
 * Gives the time to compare with the `expiresAt` of a client's values.
 * @param {object} client It may be the application's own wrapper, without that method.
 */
export function clientTime(client) {
  return /** @type {{ [NOW]?: () => number }} */ (client)[NOW]?.() ?? Date.now();
}
