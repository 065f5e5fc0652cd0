// Converts a store's settings to the names and texts that `ringlab serve --set` takes.

import { named } from './errors.mjs';

/** @param {string} name */
const kebab = (name) => name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);

/**
 * Gives the names and the values as two lists.
 * @param {object | undefined} settings
 * @returns {[string[], string[]]}
 */
export function settingsOf(settings) {
  const given = Object.entries(named(settings)).filter(([, value]) => value !== undefined);
  return [given.map(([name]) => kebab(name)), given.map(([, value]) => String(value))];
}
