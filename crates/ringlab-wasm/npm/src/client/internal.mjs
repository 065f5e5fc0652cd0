// What the crate `ringlab-browser` needs of a client beyond its public methods.

/** The key of a method that runs an `Operation`. */
export const EXECUTE = Symbol('execute');
/** The same for a batch. */
export const EXECUTE_ALL = Symbol('executeAll');
/**
 * The key of an option of reads and watches. A key without exactly one value then gives its `Siblings` in place of an entry, and a
 * watch repeats its state after a failure.
 */
export const VERBATIM = Symbol('verbatim');

/** @param {object} options */
export const isVerbatim = (options) => VERBATIM in options;
