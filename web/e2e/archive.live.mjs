// The Live view, served by the binary in the release archive. `cargo xtask live` runs these.

import { dots, held, inColumn } from './support/dots.mjs';
import { expect, test } from './support/server.mjs';
import { expectAccessible, picture } from './support/test.mjs';

const KEYS = 300;
const SCREENS = [
  [390, 664],
  [1920, 1080],
  [1366, 650],
];
const MARKUP = '<img src=x onerror=alert(1)>';

async function fill(url) {
  for (let n = 0; n < KEYS; n += 1) {
    const response = await fetch(`${url}/v1/keys/user:${n}`, { method: 'PUT', body: `value ${n}` });
    expect(response.status).toBe(204);
  }
}

const status = async (url) => (await fetch(`${url}/v1/admin/status`)).json();
const health = (ui) => ui.page.locator('#view-live .headline');
const ringOf = (ui) => ui.page.locator('#view-live .placement');
const keyCard = (ui) => ui.role('region', 'Keys', ui.page.locator('#view-live'));

async function keysShown(ui, name) {
  const row = ui.page.locator('#view-live tr').filter({ has: ui.role('rowheader', name) });
  return Number(await row.locator('.number').first().textContent());
}

async function review(page, name) {
  for (const colorScheme of ['dark', 'light']) {
    for (const [width, height] of [
      [390, 844],
      [1440, 900],
    ]) {
      await page.emulateMedia({ colorScheme });
      await page.setViewportSize({ width, height });
      await expect.poll(() => page.evaluate(() => document.documentElement.scrollWidth)).toBe(width);
      await picture(page, `${name}-${width}-${colorScheme}`, { fullPage: true });
    }
    await expectAccessible(page);
  }
}

async function save(ui, text) {
  await ui.field('Value').fill(text);
  await ui.click('Save');
}

test('reads and writes real keys, and says when the server is gone', async ({ servers, ui, page }) => {
  const { url, child } = await servers.ringlab();
  await page.goto(`${url}/ui`);
  await expect(page.getByRole('heading', { name: /^Live cluster/ })).toBeVisible();
  await expect(health(ui)).toHaveText('All 3 nodes are up.');
  await page.setViewportSize({ width: 1366, height: 650 });
  await expect(ringOf(ui)).toBeInViewport({ ratio: 1 });

  const key = 'a/b ?#%é';
  await ui.enter('Key or prefix', key);
  await expect(keyCard(ui)).toContainText('This key has no value.');
  await expect(keyCard(ui)).toContainText(/Replicas: node-\d, node-\d, node-\d/);
  await save(ui, MARKUP);
  await expect(keyCard(ui)).toContainText('Stored.');
  const address = `${url}/v1/keys/${encodeURIComponent(key)}`;
  const stored = await fetch(address);
  expect(await stored.text()).toBe(MARKUP);

  const headers = { 'ringlab-context': stored.headers.get('ringlab-context') };
  for (const body of [MARKUP, 'other']) await fetch(address, { method: 'PUT', headers, body });
  await ui.click('Open');
  await expect(keyCard(ui)).toContainText('2 concurrent values.');
  const siblings = await page.locator('.live-value').allTextContents();
  expect(siblings.toSorted()).toEqual([MARKUP, 'other']);
  await ui.role('button', 'Keep this value').last().click();
  await expect(keyCard(ui)).toContainText('Stored.');
  expect(await (await fetch(address)).text()).toBe(siblings[1]);

  await ui.role('button', 'Delete').dblclick();
  await ui.role('button', 'Delete').press('Enter');
  await ui.role('button', 'Delete it for good').dispatchEvent('click', { detail: 2 });
  await expect(ui.role('button', 'Delete it for good')).toBeEnabled();
  expect((await fetch(address)).status).toBe(200);
  await ui.click('Delete it for good');
  await expect(keyCard(ui)).toContainText('Deleted.');
  expect((await fetch(address)).status).toBe(404);

  child.kill('SIGKILL');
  await expect(page.getByText('The figures here are out of date.')).toBeVisible();
  await expect(health(ui)).toHaveText("The cluster's health is unknown.");
  await expect(ui.role('table', 'Live nodes').locator('.badge')).toHaveText(['unknown', 'unknown', 'unknown']);
});

for (const [name, options] of [
  ['with conditions', []],
  ['without conditions', ['--set=strictness=sloppy']],
]) {
  test(`an edit keeps the type and the deadline, and overwrites no other change, ${name}`, async ({
    servers,
    ui,
    page,
  }) => {
    const { url } = await servers.ringlab(...options);
    const address = `${url}/v1/keys/user:ada`;
    const put = (body) =>
      fetch(`${address}?ttl=3600`, { method: 'PUT', headers: { 'content-type': 'application/json' }, body });
    const stored = async () => {
      const response = await fetch(address);
      return [
        await response.text(),
        ...['content-type', 'ringlab-expires-at'].map((header) => response.headers.get(header)),
      ];
    };
    await put('{"age":36}');
    await fetch(`${url}/v1/keys/other`, { method: 'PUT', body: 'line\r\n' });
    const [, type, deadline] = await stored();
    await page.goto(`${url}/ui`);
    await ui.field('Key or prefix').fill('user:');
    await ui.click('Search');
    await expect(keyCard(ui)).toContainText('Found 1 key.');
    await ui.click('user:ada');
    await ui.click('JSON');
    await expect(page.locator('.live-value')).toHaveText('{ "age": 36 }');
    await expect(ui.field('Value')).toHaveValue('{"age":36}');
    if (options.length === 0) await review(page, 'live-key');
    await save(ui, '{"age":37}');
    await expect(keyCard(ui)).toContainText('Stored.');
    expect(await stored()).toEqual(['{"age":37}', type, deadline]);

    await put('{"age":38}');
    await ui.field('Value').fill('{"age":0}');
    await ui.role('button', 'Save').evaluate((button) => button.scrollIntoView({ block: 'end' }));
    await ui.click('Save');
    await expect(page.getByText('The key has changed since you opened it')).toBeInViewport({ ratio: 1 });
    await expect(keyCard(ui)).not.toContainText('Stored.');
    await expect(ui.field('Value')).toHaveValue('{"age":0}');
    expect((await stored())[0]).toBe('{"age":38}');

    await ui.enter('Key or prefix', 'other');
    await expect(keyCard(ui)).toContainText('A text field would alter these bytes.');
    await ui.enter('Expires in (seconds, or never)', '600');
    await expect(keyCard(ui)).toContainText(/Stored.*expires/);
    expect(await (await fetch(`${url}/v1/keys/other`)).text()).toBe('line\r\n');
  });
}

test('Enter searches for a prefix, and the rows tell long keys apart', async ({ servers, ui, page }) => {
  const { url } = await servers.ringlab();
  const keys = ['cart', 'prefs'].map((part) => `session:0b7e1c52-6f0a-4c1e-9d55-3a8f2e7b9c10:${part}`);
  for (const key of keys) await fetch(`${url}/v1/keys/${key}`, { method: 'PUT', body: key });
  await page.goto(`${url}/ui`);
  await ui.enter('Key or prefix', 'session:');
  await expect(page.locator('.live-keys button')).toHaveText(keys);
  await expect(ui.field('Value')).toHaveCount(0);
  await ui.click('Open');
  await expect(keyCard(ui)).toContainText('This key has no value.');
  await ui.enter('Key or prefix', keys[0]);
  await expect(ui.field('Value')).toHaveValue(keys[0]);
});

test('a result opens in view, and text that was not saved is kept', async ({ servers, ui, page }) => {
  const { url } = await servers.ringlab();
  await fill(url);
  await page.goto(`${url}/ui`);
  for (const [width, height] of SCREENS) {
    await page.setViewportSize({ width, height });
    await ui.enter('Key or prefix', 'user:');
    await ui.click('user:0');
    await expect(ui.field('Value')).toHaveValue('value 0');
    await expect(page.locator('.live-value').last()).toBeInViewport();
    await ui.field('Value').fill(`draft ${width}`);
    await ui.click('user:1');
    await expect(ui.field('Value')).toHaveValue('value 1');
    await expect(keyCard(ui)).toContainText(`You had not saved this text for user:0:draft ${width}`);
    await expect(page.getByText(`draft ${width}`)).toBeInViewport();
  }
});

test('a double click writes once', async ({ servers, ui, page }) => {
  const { url } = await servers.ringlab();
  const writes = [];
  page.on('request', (request) => {
    const isWrite = request.postData()?.includes('"put"') || request.url().endsWith('wait=0');
    if (isWrite) writes.push(new URL(request.url()).pathname);
  });
  await page.goto(`${url}/ui`);
  await ui.enter('Key or prefix', 'cart');
  await ui.field('Value').fill('tea');
  await ui.role('button', 'Save').dblclick();
  await expect(keyCard(ui)).toContainText('Stored.');
  await ui.role('button', 'Add node').dblclick();
  await ui.role('button', 'Add a node', ui.role('dialog', 'Add a node')).dblclick();
  await expect(health(ui)).toHaveText('All 4 nodes are up.');
  expect(writes).toEqual(['/v1/batch', '/v1/admin/nodes']);
});

test('a failed preview changes nothing, and Escape hides no refusal', async ({ servers, ui, page }) => {
  const { url } = await servers.ringlab();
  await page.goto(`${url}/ui`);
  await page.route(/dry_run/, (route) => route.abort(), { times: 1 });
  await ui.enter('Name', 'extra');
  await expect(page.getByRole('alert')).toContainText('Nothing has changed');
  await expect(page.getByRole('alert')).not.toContainText('may still');

  const dialog = ui.role('dialog', 'Add extra');
  const held = Promise.withResolvers();
  await page.route(/wait=0/, held.resolve);
  await ui.click('Add node');
  await ui.click('Add extra', dialog);
  const route = await held.promise;
  await page.keyboard.press('Escape');
  await fetch(`${url}/v1/admin/nodes?wait=60`, { method: 'POST', body: '{"name":"extra"}' });
  await route.continue();
  await expect(dialog.getByRole('alert')).toContainText('extra');
  await page.keyboard.press('Escape');
  await expect(dialog).toBeHidden();
});

test('removing a dead node says that its only copies are lost', async ({ servers, ui, page }) => {
  const { url, kill } = await servers.processes();
  await fetch(`${url}/v1/admin/settings?wait=60`, { method: 'PATCH', body: '{"n":1,"r":1,"w":1}' });
  await fill(url);
  await page.goto(`${url}/ui`);
  kill();
  await expect(health(ui)).toContainText('node-3 is down');
  await ui.click('Remove node-3');
  await expect(page.getByText('only copy')).toBeInViewport();
  await expect(page.getByText('other replicas')).toHaveCount(0);
  await picture(page, 'live-only-copy');
});

test('an estimated number of keys says so', async ({ servers, ui, page }) => {
  const { url } = await servers.ringlab('--nodes=4');
  await page.goto(`${url}/ui`);
  await fill(url);
  const total = ringOf(ui).locator('.o-total');
  await expect(total).toHaveText(String(KEYS));
  const put = (n) => fetch(`${url}/v1/keys/more:${n}`, { method: 'PUT', body: 'x' });
  for (let n = 0; n < 4_000; n += 100) await Promise.all(Array.from({ length: 100 }, (_, k) => put(n + k)));
  await expect(total).toHaveText(/^≈[345],\d{3}$/);
  await picture(page, 'live-estimate', { fullPage: true });
});

test('typed text survives signing in with another token', async ({ servers, ui, page }) => {
  const [token, reader] = ['data-0123456789abcdef', 'read-0123456789abcdef'];
  const { url } = await servers.ringlab(`--token=${token}`, `--read-token=${reader}`);
  const signIn = async (text) => {
    await page.getByLabel('Token').fill(text);
    await ui.click('Sign in');
  };
  await page.goto(`${url}/ui`);
  await signIn(reader);
  await ui.enter('Key or prefix', 'cart');
  await save(ui, 'tea');
  await expect(keyCard(ui).getByRole('alert')).toContainText('use another token');
  await signIn(token);
  await expect(health(ui)).toHaveText('All 3 nodes are up.');
  await expect(keyCard(ui).getByRole('alert')).toHaveCount(0);
  await expect(ui.field('Value')).toHaveValue('tea');
  await ui.click('Save');
  await expect(keyCard(ui)).toContainText('Stored.');
});

test('the files come as Brotli, and Live works without the simulator', async ({ servers, context }) => {
  const { url } = await servers.ringlab();
  // This page may log its failed request.
  const page = await context.newPage();
  await page.route('**/worker_bg.wasm', (route) => route.fulfill({ status: 500 }));
  const wasm = page.waitForResponse(/ringlab-web.*\.wasm$/);
  await page.goto(`${url}/ui`);
  expect(await (await wasm).headerValue('content-encoding')).toBe('br');
  await expect(page.getByRole('alert')).toContainText('worker_bg.wasm could not be downloaded');
  await expect(page.locator('#view-live').getByText('All 3 nodes are up.')).toBeVisible();
});

test('giving up a copy of every key needs an explicit confirmation', async ({ servers, ui, page }) => {
  const { url } = await servers.ringlab();
  await page.goto(`${url}/ui`);
  const dialog = ui.role('dialog', 'Remove node-3');
  await ui.click('Remove node-3');
  await expect(dialog).toContainText('Afterwards, each key has 2 copies.');
  await expect(dialog).toContainText('It makes no new copies');
  await page.keyboard.press('Escape');
  await expect(dialog).toBeHidden();
  await ui.click('Remove node-3');
  await expect(ui.role('button', 'Remove node-3', dialog)).toBeDisabled();
  await picture(page, 'live-confirm');
  await ui.role('checkbox', 'Keep 2 copies of each key instead of 3').check();
  await ui.click('Remove node-3', dialog);
  await expect(health(ui)).toContainText('Only 2 copies are kept of each key');
});

test('shows a standby, and replaces a dead node with it', async ({ servers, ui, page }) => {
  const { url, kill, addStandby } = await servers.processes();
  await fill(url);
  await page.goto(`${url}/ui`);
  await expect(page.getByText(`Waiting as standby: ${await addStandby()}.`)).toBeVisible();
  kill();
  await expect(health(ui)).toHaveText('node-3 is down. Every key still has a quorum.');
  await expect(ringOf(ui).locator('[data-node=node-3]')).toHaveAttribute('data-status', 'down');
  await expect(ui.role('table', 'Live nodes').getByRole('row', { name: 'node-3' })).toContainText(
    /when last seen|unknown/,
  );
  for (const [width, height] of SCREENS) {
    await page.setViewportSize({ width, height });
    const overflow = () => ui.role('group', 'Live nodes').evaluate((table) => table.scrollWidth - table.clientWidth);
    await expect.poll(overflow).toBe(0);
  }
  await ui.click('Remove node-1');
  await expect(ui.role('dialog', 'Remove node-1')).toContainText('cannot finish until node-3');
  await page.keyboard.press('Escape');
  await ui.click('Replace node-3');
  await expect(ui.role('dialog', 'Replace node-3')).toContainText('Afterwards, each key has 3 copies.');
  await expect(ui.role('dialog', 'Replace node-3')).toContainText(`It makes about ${KEYS} copies`);
  await ui.click('Replace node-3', ui.role('dialog', 'Replace node-3'));
  await expect
    .poll(async () => (await status(url)).nodes.map(({ id, keys }) => [id, keys]))
    .toEqual([1, 2, 4].map((id) => [id, KEYS]));
  await expect(health(ui)).toHaveText('All 3 nodes are up.');
});

test('an outage turns the headline and the keys red', async ({ servers, ui, page }) => {
  const { url, kill } = await servers.processes();
  await fill(url);
  await page.goto(`${url}/ui`);
  await expect.poll(async () => (await dots(ringOf(ui), 'column', 'still')).length).toBe(KEYS);
  kill();
  kill();
  await expect(health(ui)).toHaveText('2 of 3 nodes are down. Reads and writes fail for all keys.');
  await expect(page.locator('#view-live .summary-text')).toHaveClass(/bad/);
  await expect.poll(async () => (await dots(ringOf(ui), 'column', 'no-quorum')).length).toBe(KEYS);
  await review(page, 'live-outage');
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
  await expect(health(ui)).toHaveText('All 4 nodes are up.');
  await expect.poll(async () => (await status(url)).change).toBeNull();
  await expect(async () => {
    const { nodes } = await status(url);
    expect(nodes.reduce((sum, node) => sum + node.keys, 0)).toBe(3 * KEYS);
    for (const node of nodes) expect(await keysShown(ui, node.name)).toBe(node.keys);
  }).toPass();
  await expect.poll(async () => (await dots(ringOf(ui), 'column')).length).toBe(KEYS);
  const moved = await keysShown(ui, 'extra');
  expect(await held(ringOf(ui), 'extra')).toBe(moved);
  await expect(ui.role('region', 'Result')).toContainText(`${moved} copies moved`);
  await expect(ui.role('listbox', 'Changes').locator('.history-label')).toHaveText(['Start', 'Add extra']);
  await review(page, 'live');
  await page.setViewportSize({ width: 390, height: 844 });
  await ui.role('button', 'Remove node-1').scrollIntoViewIfNeeded();
  expect(await ui.role('group', 'Live nodes').evaluate((table) => table.scrollWidth - table.clientWidth)).toBe(0);

  await ui.click('Remove node-1');
  await ui.click('Remove node-1', ui.role('dialog', 'Remove node-1'));
  await expect(health(ui)).toHaveText('All 3 nodes are up.');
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
  await ui.enter('Key or prefix', 'cart');
  await save(ui, 'tea');
  await expect(keyCard(ui)).toContainText('Stored.');
  await expect(health(ui)).toHaveCount(0);

  await signIn(admin);
  await expect(health(ui)).toHaveText('All 3 nodes are up.');
  expect(await page.evaluate(() => JSON.stringify([localStorage, sessionStorage, document.cookie]))).not.toContain(
    admin,
  );
  await page.reload();
  await expect(ui.role('region', 'Sign in')).toBeVisible();
});

test('shows a Valkey cluster, and plans with its slots', async ({ servers, ui, page }) => {
  const { addresses, keysOn } = await servers.valkey();
  const { url } = await servers.ringlab(`--backend=redis://${addresses[0]}`, '--backend-volatile');
  await fill(url);
  await page.goto(`${url}/ui`);
  await expect(health(ui)).toHaveText('All 3 nodes are up.');
  for (const address of addresses) await expect.poll(() => keysShown(ui, address)).toBe(keysOn(address));
  for (const address of addresses) await expect.poll(() => inColumn(ringOf(ui), address)).toBe(keysOn(address));
  await expect(ui.role('button', 'Add node')).toHaveCount(0);
  await ui.enter('Key or prefix', 'user:7');
  await expect(page.locator('.live-value')).toHaveText('value 7');

  await ui.click('Simulate this cluster');
  await expect(ui.role('button', 'Plan a change')).toBeVisible();
  await review(page, 'live-valkey');
  await ui.click('Plan a change');
  await expect(ui.results).toContainText('the live cluster');
  const planned = (await ui.json()).nodes.map((node) => [node.name, node.before.keys]);
  expect(Object.fromEntries(planned)).toEqual(
    Object.fromEntries(addresses.map((address) => [address, keysOn(address)])),
  );
});
