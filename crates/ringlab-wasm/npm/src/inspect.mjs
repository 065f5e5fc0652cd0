// How the package's objects appear in `console.log` and in JSON.

/** The method that Node, Deno and Bun call to log an object. */
export const INSPECT = Symbol.for('nodejs.util.inspect.custom');

/** @typedef {[depth: number | null, options: object, inspect?: (value: unknown, options: object) => string]} InspectArguments */

/**
 * Gives the result of an `INSPECT` method.
 * @param {string} name
 * @param {object} fields
 * @param {InspectArguments} args
 */
export function inspected(name, fields, [, options, inspect]) {
  return inspect ? `${name} ${inspect(fields, options)}` : fields;
}

/** @this {object} */
function bigintsAsText() {
  return Object.fromEntries(
    Object.entries(this).map(([name, value]) => [name, typeof value === 'bigint' ? String(value) : value]),
  );
}

/**
 * Makes `JSON.stringify` write an object's bigints as decimal strings, instead of throwing. It stays equal to a plain object.
 * @template {object} T
 * @param {T} result
 */
export function withBigintJson(result) {
  return Object.defineProperty(result, 'toJSON', { value: bigintsAsText, writable: true, configurable: true });
}
