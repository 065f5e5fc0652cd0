// Checks the headline, its colour, the totals and the drawing against the node table's count of each disk.

import { dots, held, inColumn, landed } from './dots.mjs';
import { expect } from './test.mjs';

/** @typedef {import('./cluster.mjs').Cluster} Cluster */

/** The headline's word for each faulty status of the node table. */
const STATES = {
  crashed: 'down',
  dead: 'down',
  wiped: 'down',
  partitioned: 'partitioned',
  paused: 'paused',
  refilling: 'refilling',
};

/** @param {string | undefined} text */
const number = (text) => Number(text?.replaceAll(',', '') ?? 0);

/**
 * Fails if the summary contradicts the disks. Does nothing unless the table's Load columns are shown.
 *
 * @param {Cluster} cluster
 * @returns {Promise<{ keys: number, lost: number } | undefined>} The keys that remain and those reported lost.
 */
export async function expectTruthful(cluster) {
  if (!(await cluster.table.isVisible())) return undefined;
  /** @type {Record<string, string>[]} */
  const rows = (await cluster.rows()).filter((row) => row.Status !== 'removed');
  if (!('Keys' in rows[0])) return undefined;
  // The table has no column of copies while each key has only one.
  for (const row of rows) row.Copies ??= row.Keys;
  const summary = cluster.page.locator('.summary-text');
  const [text, classes] = [(await summary.textContent()) ?? '', await summary.getAttribute('class')];
  const status = (await summary.locator('[aria-live]').textContent()) ?? '';
  const lost = number(/([\d,]+) keys? (?:was|were) lost/.exec(text)?.[1]);
  const sum = (/** @type {string} */ column) => rows.reduce((total, row) => total + number(row[column]), 0);

  const faults = rows.flatMap((row) => Object.entries(STATES).filter(([label]) => label === row.Status));
  // During a change, the table omits the nodes that are being replaced, which the headline counts as down.
  const isPlanned = (await cluster.report.getByText('planned', { exact: true }).count()) > 0;
  for (const state of new Set(Object.values(STATES))) {
    const hasFault = faults.some((fault) => fault[1] === state);
    if (isPlanned && state === 'down' && !hasFault) continue;
    expect(status.includes(` ${state}`), `"${state}" in "${status}"`).toBe(hasFault);
  }
  if (faults.length > 0) expect(classes, text).not.toContain('good');
  if (lost > 0) expect(classes, text).toContain('bad');
  for (const row of rows.filter(({ Status }) => Status === 'wiped' || Status === 'refilling')) {
    expect(row.Copies, row.Node).toBe('0');
  }
  if (isPlanned) return undefined;
  const all = /All ([\d,]+) nodes are up/.exec(status);
  if (all) expect(number(all[1]), status).toBe(rows.length);
  const keys = sum('Keys');
  expect(sum('Copies'), 'every key has a copy').toBeGreaterThanOrEqual(keys);
  if (sum('Copies') === 0) expect(keys).toBe(0);
  return { keys, lost };
}

/**
 * Fails unless each column has a dot for each of its node's keys in the table. The cluster must have no
 * more keys than the picture has dots.
 *
 * @param {Cluster} cluster
 * @returns {Promise<boolean>} Whether the table and the columns were both in view.
 */
export async function expectDrawn(cluster) {
  const picture = cluster.page.locator('.ownership-stage');
  if (!(await cluster.table.isVisible()) || (await picture.locator('[data-layer=dots]').count()) === 0) return false;
  await landed(picture);
  /** @type {Record<string, string>[]} */
  const rows = await cluster.rows();
  if (!('Keys' in rows[0]) || (await picture.locator('[data-node] circle').count()) === 0) return false;
  const labels = await Promise.all(
    ['[data-node]:has(circle)', '[data-count]'].map((it) => picture.locator(it).count()),
  );
  if (Math.max(...labels) < rows.filter((row) => row.Status !== 'removed').length) return false;
  // During a change, a dot moves once its key is copied, and the table's counts only at the commit.
  const caption = (await picture.locator('.ownership-caption').textContent()) ?? '';
  const isMoving = 'Planned' in rows[0] && !caption.includes(', 0 so far');
  // A small ring has no room for the total.
  const [total] = await picture.locator('[data-layer=centre]').allTextContents();
  // A dead node's column is empty, so its keys have no primary until they have been copied.
  const dead = await picture.locator('[data-status=dead]').evaluateAll((all) => all.map((it) => it.dataset.node));
  for (const node of isMoving ? [] : dead) expect(await held(picture, node), `dead ${node}`).toBe(0);
  if (total && !total.includes('in view') && dead.length === 0)
    expect(await dots(picture, 'column'), caption).toHaveLength(number(/[\d,]+/.exec(total)?.[0]));
  for (const { Node, Status, Keys, Copies } of isMoving ? [] : rows)
    expect(await inColumn(picture, Node), `${Node}: ${caption}`).toBe(number(Status === 'dead' ? Copies : Keys));
  const isSettled = !('Planned' in rows[0]) && rows.every((row) => row.Status === 'up' || row.Status === 'removed');
  for (const { Node, Keys, Copies } of isSettled ? rows.filter((row) => row.Status === 'up') : []) {
    // A node deletes the copies that it gave up only at the end of a change.
    expect(await inColumn(picture, Node, undefined, 'copy'), `copies on ${Node}`).toBeLessThanOrEqual(
      number(Copies) - number(Keys),
    );
  }
  return true;
}
