// Checks the headline, its colour and the totals against the node table's count of each disk.

import { expect } from './test.mjs';

/** @typedef {import('./cluster.mjs').Cluster} Cluster */

/** The headline's word for each faulty status of the node table. */
const STATES = { crashed: 'down', wiped: 'down', partitioned: 'partitioned', paused: 'paused', refilling: 'refilling' };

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
  if (!('Copies' in rows[0])) return undefined;
  const summary = cluster.page.locator('.summary-text');
  const [text, classes] = [(await summary.textContent()) ?? '', await summary.getAttribute('class')];
  const status = (await summary.locator('[aria-live]').textContent()) ?? '';
  const lost = number(/([\d,]+) keys? (?:was|were) lost/.exec(text)?.[1]);
  const sum = (/** @type {string} */ column) => rows.reduce((total, row) => total + number(row[column]), 0);

  const faults = rows.flatMap((row) => Object.entries(STATES).filter(([label]) => label === row.Status));
  for (const state of new Set(Object.values(STATES))) {
    expect(status.includes(` ${state}`), `"${state}" in "${status}"`).toBe(faults.some((fault) => fault[1] === state));
  }
  if (faults.length > 0) expect(classes, text).not.toContain('good');
  if (lost > 0) expect(classes, text).toContain('bad');
  for (const row of rows.filter(({ Status }) => Status === 'wiped' || Status === 'refilling')) {
    expect(row.Copies, row.Node).toBe('0');
  }
  // During a change, the table omits the nodes that are being replaced.
  if ((await cluster.report.getByText('planned', { exact: true }).count()) > 0) return undefined;
  const keys = sum('Keys');
  expect(sum('Copies'), 'every key has a copy').toBeGreaterThanOrEqual(keys);
  if (sum('Copies') === 0) expect(keys).toBe(0);
  return { keys, lost };
}
