// The time charts, the sequence diagram and image export.

import { readFile } from 'node:fs/promises';

import { expect, test } from '../support/cluster.mjs';
import { replicasOf } from '../support/oracle.mjs';

test('time charts show the workload, rewind, and overlay a branch', { tag: '@long' }, async ({ cluster }) => {
  await cluster.open({ rate: 20, seconds: 5 });
  // The other charts would be flat.
  await expect(cluster.timeline.getByRole('figure')).toHaveCount(1);
  await cluster.click('Add node');
  await cluster.playUntil(cluster.timeline, /Copies per node.*Transferred/s);
  const copies = cluster.role('figure', 'Copies per node');
  const reader = copies.getByRole('application');
  for (const key of ['Home', 'ArrowRight', 'Enter']) await reader.press(key);
  await expect(copies.locator('.time-readout')).toHaveText(`mean ${(1_000 * 3) / 8}`);
  await expect(cluster.clock).toHaveText('2.000 s');
  await expect(copies.getByRole('img')).toHaveAccessibleName(/node-8: \d+, a later node: \d+/);
  const charts = await cluster.timeline.getByRole('figure').count();
  await expect(cluster.timeline.locator('.chart-rule'), 'one crosshair').toHaveCount(charts);
  await cluster.click('Crash node-3');
  const latency = cluster.role('figure', 'Latency');
  await expect(latency.locator('[data-marker="Crash node-3"]')).toHaveCount(1);
  await expect(latency.locator('[data-series="p99 latency (branch 1)"] .c-dashed')).toHaveCount(1);
  await expect(latency.locator('.chart-legend')).toHaveText('branch 1');
  await expect(copies.locator('.chart-legend')).toHaveText('mean of branch 1');
  await expect(copies.locator('[data-series="Mean (branch 1)"]')).toHaveAttribute('style', /--ink-muted/);
});

test('a sequence diagram shows the replicas and a lost message', { tag: '@long' }, async ({ cluster }) => {
  const replicas = replicasOf('react');
  await cluster.open();
  await cluster.click(`Crash ${replicas[1]}`);
  await cluster.request('Get', 'react');
  const diagram = cluster.role('figure', 'Messages');
  await expect(diagram.locator('[data-actor] title')).toHaveText(['Client', 'Coordinator', ...replicas]);
  await expect(diagram.getByRole('img')).toHaveAccessibleName(new RegExp(`Coordinator to ${replicas[1]}, lost`));
});

test('the version vectors of siblings name the write that both replaced', { tag: '@long' }, async ({ cluster }) => {
  const column = (number) => cluster.role('table', 'Versions').locator(`td:nth-child(${number})`);
  await cluster.open();
  await cluster.request('Put', 'cart', 'eggs');
  await cluster.request('Get', 'cart');
  const ancestor = await column(2).textContent();
  for (const [client, value] of [
    ['Ben', 'milk'],
    ['Ada', 'bread'],
  ]) {
    await cluster.click(client);
    await cluster.request('Put', 'cart', value);
  }
  await cluster.request('Get', 'cart');
  await expect(column(1)).toHaveText(['milk', 'bread']);
  await expect(column(3)).toHaveText([`{${ancestor}}`, `{${ancestor}}`]);
});

test('exported images stand alone and keep names as text', { tag: '@long' }, async ({ page, cluster }) => {
  const name = '<a>&"é';
  await cluster.open({ nodes: 3 });
  await cluster.add({ name });
  await cluster.finish();
  await cluster.role('link', 'Plan').click();
  const save = async (format) => {
    const [file] = await Promise.all([
      page.waitForEvent('download'),
      cluster.click(`Save Keys by primary as ${format}`),
    ]);
    return readFile(await file.path());
  };

  const source = String(await save('SVG'));
  expect(source).not.toMatch(/var\(|light-dark|currentcolor/i);
  const svg = await page.evaluate((source) => {
    const root = new DOMParser().parseFromString(source, 'image/svg+xml').documentElement;
    const texts = (selector) => [...root.querySelectorAll(selector)].map((element) => element.textContent);
    return { labels: texts('text'), unwanted: texts('a, parsererror'), width: Number(root.getAttribute('width')) };
  }, source);
  expect(svg.labels).toContain(`● ${name}`);
  expect(svg.unwanted).toEqual([]);

  const png = await save('PNG');
  expect([png.toString('latin1', 1, 4), png.readUInt32BE(16)]).toEqual(['PNG', svg.width * 2]);
});
