// Reads the dots of the ring's picture back from its SVG paths.

import { expect } from './test.mjs';

/** @typedef {import('@playwright/test').Locator} Locator */

/** The size of the sample. */
export const DOTS = 600;

/**
 * Returns where the dots with a look are, in page coordinates.
 * @param {Locator} figure
 * @param {'ring' | 'column' | 'copy'} layer
 * @param {string} [look] Any look that stands for a key, by default.
 * @returns {Promise<[number, number][]>}
 */
export function dots(figure, layer, look) {
  const looks = look ? `[data-look=${look}]` : ':not([data-look=vacated], [data-look=reserved])';
  // A locator would find the paths in one task and read them in another, by when a frame may have removed some.
  return figure.evaluateAll(
    (roots, selector) =>
      roots
        .flatMap((root) => [...root.querySelectorAll(selector)])
        .flatMap((path) => {
          const { left, top } = path.ownerSVGElement.getBoundingClientRect();
          const starts = [...path.getAttribute('d').matchAll(/M([\d.]+) ([\d.]+)/g)];
          return starts.map(([, x, y]) => [left + Number(x), top + Number(y)]);
        }),
    `[data-layer=${layer}-dots] > ${looks} path`,
  );
}

/**
 * Counts the dots in the column above a node's badge.
 * @param {Locator} figure
 * @param {string} name
 * @param {string} [look]
 * @param {'column' | 'copy'} [layer] The primaries, or the other copies.
 */
export async function inColumn(figure, name, look, layer = 'column') {
  const badges = await figure.evaluateAll((roots) =>
    roots
      .flatMap((root) => [...root.querySelectorAll('[data-node] circle:last-of-type')])
      .map((circle) => {
        const { x, width } = circle.getBoundingClientRect();
        return { node: circle.closest('[data-node]').dataset.node, middle: x + width / 2 };
      }),
  );
  // Narrow columns have a count each, but not a badge.
  const counts = await figure.evaluateAll((roots) =>
    roots
      .flatMap((root) => [...root.querySelectorAll('[data-count]')])
      .map((text) => {
        const { x, width } = text.getBoundingClientRect();
        return { node: text.dataset.count, middle: x + width / 2 };
      }),
  );
  const columns = counts.length > badges.length ? counts : badges;
  const nearest = (x) => columns.toSorted((a, b) => Math.abs(a.middle - x) - Math.abs(b.middle - x))[0].node;
  return (await dots(figure, layer, look)).filter(([x]) => nearest(x) === name).length;
}

/**
 * Counts the primaries and the other copies in a node's column.
 * @param {Locator} figure
 * @param {string} name
 * @param {string} [look]
 */
export async function held(figure, name, look) {
  return (await inColumn(figure, name, look)) + (await inColumn(figure, name, look, 'copy'));
}

/**
 * Waits until no dot is in flight.
 * @param {Locator} figure
 */
export function landed(figure) {
  return expect(figure.locator('[data-layer=dots]')).toHaveAttribute('data-moving', 'false');
}
