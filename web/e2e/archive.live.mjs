// The Live view, served by the binary in the release archive. `cargo xtask live` runs these.

import { expect, test } from './support/server.mjs';
import { expectAccessible, picture } from './support/test.mjs';

const KEYS = 300;
const MARKUP = '<img src=x onerror=alert(1)>';

async function fill(url) {
  for (let n = 0; n < KEYS; n += 1) {
    const response = await fetch(`${url}/v1/keys/user:${n}`, { method: 'PUT', body: `value ${n}` });
    expect(response.status).toBe(204);
  }
}

const status = async (url) => (await fetch(`${url}/v1/admin/status`)).json();
const health = (ui) => ui.page.locator('#view-live .headline');
const keyCard = (ui) => ui.role('region', 'Read or write a key');

async function keysShown(ui, name) {
  const row = ui.page.locator('#view-live tr').filter({ has: ui.role('rowheader', name) });
  return Number(await row.locator('.number').first().textContent());
}

async function review(page, name) {
  for (const colorScheme of ['dark', 'light']) {
    for (const [width, height] of [[390, 844], [1440, 900]]) {
      await page.emulateMedia({ colorScheme });
      await page.setViewportSize({ width, height });
      await expect.poll(() => page.evaluate(() => document.documentElement.scrollWidth)).toBe(width);
      await picture(page, `${name}-${width}-${colorScheme}`, { fullPage: true });
    }
    await expectAccessible(page);
  }
}

test('reads and writes real keys, and says when the server is gone', async ({ servers, ui, page }) => {
  const { url, child } = await servers.ringlab();
  await page.goto(`${url}/ui`);
  await expect(page.getByRole('heading', { name: /^Live cluster/ })).toBeVisible();
  await expect(health(ui)).toHaveText('Healthy: 3 nodes up.');

  const key = 'a/b ?#%é';
  await ui.enter('Key', key);
  await expect(keyCard(ui)).toContainText('This key has no value.');
  await ui.enter('Value', MARKUP);
  await expect(keyCard(ui)).toContainText('Stored.');
  const address = `${url}/v1/keys/${encodeURIComponent(key)}`;
  const stored = await fetch(address);
  expect(await stored.text()).toBe(MARKUP);

  const headers = { 'ringlab-context': stored.headers.get('ringlab-context') };
  for (const body of [MARKUP, 'other']) await fetch(address, { method: 'PUT', headers, body });
  await ui.click('Get');
  await expect(keyCard(ui)).toContainText('2 concurrent values.');
  expect((await page.locator('.live-value').allTextContents()).sort()).toEqual([MARKUP, 'other']);

  child.kill('SIGKILL');
  await expect(page.getByText('The figures here are out of date.')).toBeVisible();
  await expect(health(ui)).not.toContainText('Healthy');
});

test('adds and removes nodes only after confirmation', async ({ servers, ui, page }) => {
  const { url } = await servers.ringlab();
  await fill(url);
  await page.goto(`${url}/ui`);
  await ui.enter('Name', 'extra');
  await ui.click('Cancel', ui.role('dialog', 'Add extra'));
  expect((await status(url)).nodes).toHaveLength(3);

  await ui.click('Add node');
  await expectAccessible(page);
  await ui.click('Add extra', ui.role('dialog', 'Add extra'));
  await expect(health(ui)).toHaveText('Healthy: 4 nodes up.');
  await expect.poll(async () => (await status(url)).change).toBeNull();
  await expect(async () => {
    const { nodes } = await status(url);
    expect(nodes.reduce((sum, node) => sum + node.keys, 0)).toBe(3 * KEYS);
    for (const node of nodes) expect(await keysShown(ui, node.name)).toBe(node.keys);
  }).toPass();
  await review(page, 'live');

  await ui.click('Remove node-1');
  await ui.click('Remove node-1', ui.role('dialog', 'Remove node-1'));
  await expect(health(ui)).toHaveText('Healthy: 3 nodes up.');
  expect((await status(url)).nodes.map((node) => node.name)).toEqual(['node-2', 'node-3', 'extra']);
  expect((await (await fetch(`${url}/v1/keys`)).json()).keys).toHaveLength(KEYS);
});

test('the headline counts the copies that really exist', async ({ servers, ui, page }) => {
  const { url } = await servers.ringlab();
  await page.goto(`${url}/ui`);
  for (const id of [3, 2]) await fetch(`${url}/v1/admin/nodes/${id}?wait=60`, { method: 'DELETE' });
  await expect(health(ui)).toContainText('Only 1 copy is kept of each key, although n is 3');
  await expect(page.getByText('with N=1, R=1 and W=1 in effect')).toBeVisible();
  await review(page, 'live-shrunk');
});

test('a simulated copy predicts the real change', async ({ servers, ui, page }) => {
  const { url } = await servers.ringlab('--nodes=4', '--set=n=2,r=1');
  await fill(url);
  await page.goto(`${url}/ui`);
  await ui.click('Simulate this cluster');
  await ui.click('Open the simulation');
  await expect.poll(() => ui.total('Keys')).toBe(KEYS);
  expect(await ui.total('Copies')).toBe(2 * KEYS);

  await ui.role('link', 'Plan').click();
  await ui.addNode('extra');
  await expect(ui.results).toContainText('extra');
  const predicted = (await ui.json()).nodes.map((node) => [node.name, node.after.keys]);
  expect((await status(url)).nodes).toHaveLength(4);
  await fetch(`${url}/v1/admin/nodes`, { method: 'POST', body: '{"name":"extra"}' });
  await expect.poll(async () => (await status(url)).nodes.map((node) => [node.name, node.keys])).toEqual(predicted);
});

test('each token grants only its own access, and is not saved', async ({ servers, ui, page }) => {
  const [token, admin] = ['data-0123456789abcdef', 'admin-0123456789abcdef'];
  const { url } = await servers.ringlab(`--token=${token}`, `--admin-token=${admin}`);
  const signIn = async (text) => {
    await page.getByLabel('Token').fill(text);
    await ui.click('Sign in');
  };
  await page.goto(`${url}/ui`);
  await signIn('wrong');
  await expect(ui.role('region', 'Sign in')).toContainText('The token is missing or wrong');

  await signIn(token);
  await ui.field('Key').fill('cart');
  await ui.enter('Value', 'tea');
  await expect(keyCard(ui)).toContainText('Stored.');
  await expect(health(ui)).toHaveCount(0);

  await signIn(admin);
  await expect(health(ui)).toHaveText('Healthy: 3 nodes up.');
  expect(await page.evaluate(() => JSON.stringify([localStorage, sessionStorage, document.cookie]))).not.toContain(admin);
  await page.reload();
  await expect(ui.role('region', 'Sign in')).toBeVisible();
});

test('shows a Valkey cluster, and plans with its slots', async ({ servers, ui, page }) => {
  const { addresses, keysOn } = await servers.valkey();
  const { url } = await servers.ringlab(`--backend=redis://${addresses[0]}`);
  await fill(url);
  await page.goto(`${url}/ui`);
  await expect(health(ui)).toHaveText('Healthy: 3 nodes up.');
  for (const address of addresses) await expect.poll(() => keysShown(ui, address)).toBe(keysOn(address));
  await expect(ui.role('button', 'Add node')).toHaveCount(0);
  await ui.enter('Key', 'user:7');
  await expect(page.locator('.live-value')).toHaveText('value 7');

  await ui.click('Simulate this cluster');
  await expect(ui.role('button', 'Plan a change')).toBeVisible();
  await review(page, 'live-valkey');
  await ui.click('Plan a change');
  await expect(ui.results).toContainText('the live cluster');
  const planned = (await ui.json()).nodes.map((node) => [node.name, node.before.keys]);
  expect(Object.fromEntries(planned)).toEqual(Object.fromEntries(addresses.map((address) => [address, keysOn(address)])));
});
