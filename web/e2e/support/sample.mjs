// Chooses the few cases of a long list that CI runs.

/**
 * Returns `size` of the `cases`, which RINGLAB_SEED chooses.
 * @template T
 * @param {T[]} cases
 * @param {number} size
 */
export function seededSample(cases, size) {
  let seed = Number.parseInt(process.env.RINGLAB_SEED ?? '7');
  return Array.from({ length: size }, () => {
    seed = (seed * 48_271) % 2_147_483_647;
    return cases[(seed >> 4) % cases.length];
  });
}
