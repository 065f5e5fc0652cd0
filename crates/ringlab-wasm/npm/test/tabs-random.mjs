// Three tabs write, read and watch while they are paused, closed, reloaded and navigated at random. The page,
// `consumers/saved/busy.html`, checks the order of its calls. Two of each three tabs use the crate ringlab-browser. CI runs a short form.
// RINGLAB_SEED chooses other steps.

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';

import { chromium } from '@playwright/test';

import { withBrowser } from '../../../../web/e2e/support/webdriver.mjs';
import { serve } from './browser.mjs';
import { check } from './harness.mjs';
import { nightly } from './tier.mjs';

/** Only the release check provides Firefox. */
const BROWSERS = process.env.FIREFOX ? ['Chromium', 'Firefox', 'WebKit'] : ['Chromium', 'WebKit'];
const ACTIONS = ['pause', 'close', 'reload', 'navigate'];
const STEPS = nightly ? 20 : ACTIONS.length;
/** Long enough for another tab to take over. */
const PAUSE_MS = 4500;
const SEED = Number(process.env.RINGLAB_SEED ?? 7);

export function randomTabs(folder) {
  for (const name of BROWSERS) {
    check(`saved store in ${name}: three tabs with seed ${SEED}`, async () => {
      const { address, stop } = await serve(folder);
      await withTabs(name, async (open) => {
        if (nightly) await goBack(await open(address), name);
        await restore(await open(address), await open(address));
        let opened = 0;
        await churn(() => open(`${address}busy.html${(opened += 1) % 3 === 2 ? '' : '?rust'}#${SEED}`));
      }).finally(stop);
    });
  }
}

/** Calls `use` with a function that opens a tab. */
async function withTabs(name, use) {
  if (name === 'Chromium') {
    const context = await chromium.launchPersistentContext('', {
      executablePath: process.env.CHROME,
      ignoreDefaultArgs: ['--disable-back-forward-cache'],
    });
    return use(async (url) => {
      const page = await context.newPage();
      await page.goto(url);
      // Playwright's own `evaluate` does not support the back/forward cache.
      const session = await context.newCDPSession(page);
      const evaluate = async (expression) => {
        const reply = await session.send('Runtime.evaluate', { expression, awaitPromise: true, returnByValue: true });
        assert.ifError(reply.exceptionDetails);
        return reply.result.value;
      };
      return { evaluate, close: () => page.close() };
    }).finally(() => context.close());
  }
  return withBrowser(name, async (driver) => {
    const first = await driver.getWindowHandle();
    await use(async (url) => {
      await driver.switchTo().window(first);
      await driver.switchTo().newWindow('window');
      await driver.get(url);
      const handle = await driver.getWindowHandle();
      const select = () => driver.switchTo().window(handle);
      return {
        evaluate: (expression) => select().then(() => driver.executeScript(`return ${expression}`)),
        close: () => select().then(() => driver.close()),
      };
    });
  });
}

async function until(tab, condition) {
  // A script fails if its page goes away.
  for (let tries = 0; !(await tab.evaluate(`Boolean(${condition})`).catch(() => false)); tries += 1) {
    if (tries === 600) assert.fail(`never ${condition}: ${await tab.evaluate('JSON.stringify(window.log?.wrong)')}`);
    await sleep(100);
  }
}

async function navigate(tab, action, condition) {
  await tab.evaluate(`void setTimeout(() => ${action}, 50)`);
  await sleep(200);
  await until(tab, `document.readyState === 'complete' && ${condition}`);
}

/** WebKit restores the first page with its open store, but without its lock. */
async function goBack(tab, browser) {
  const store = "(window.opened ??= Store.open('shop', { wait: true }))";
  const increment = () => tab.evaluate(`${store}.then((it) => it.connect().increment('count'))`);
  await until(tab, 'window.Store');
  assert.equal(await increment(), 1);
  await navigate(tab, "location.assign('?next')", 'location.search');
  assert.equal(await increment(), 2);
  await navigate(tab, 'history.back()', '!location.search');
  assert.equal(await increment(), 3);
  // WebKit discards any transaction that starts in pagehide.
  if (browser === 'WebKit') return tab.close();
  await tab.evaluate(`${store}.then((it) => addEventListener('pagehide', () => it.increment('count')))`);
  // Chromium aborts the transaction if it is unfinished when the page is destroyed.
  if (browser === 'Chromium') await tab.evaluate("addEventListener('pagehide', () => block(1000))");
  await navigate(tab, 'location.reload()', '!window.opened');
  assert.equal(await increment(), 5);
  await tab.close();
}

/** A file goes to the owner in a message, and takes a transaction of several steps there. The owner reads meanwhile. */
async function restore(owner, other) {
  for (const tab of [owner, other]) {
    await until(tab, 'window.Store');
    await tab.evaluate("Store.connect('restored', { timeout: 60_000 }).then((db) => (window.db = db).put('old', 'x'))");
  }
  const lines = "Array.from({ length: 600 }, (_, id) => JSON.stringify({ key: `k${id}`, siblings: [{ value: '' }] }))";
  await owner.evaluate("import('/held-import.mjs').then((it) => it.holdNextImport())");
  await other.evaluate(`void (window.imported = db.import(new File(${lines}, 'backup'), { replace: true }))`);
  await owner.evaluate('isHeld');
  // This outlasts the owner's lease.
  await sleep(300);
  assert.deepEqual(await owner.evaluate('db.page().then(({ keys }) => keys)'), ['old']);
  await owner.evaluate('release()');
  assert.deepEqual(await other.evaluate('imported'), { keys: 600 });
  await owner.close();
  assert.equal(await other.evaluate('db.watchEntries().next().then(({ value }) => value.length)'), 600);
  await other.close();
}

async function churn(open) {
  const [tabs, logs] = [[await open(), await open(), await open()], new Map()];
  let state = SEED;
  const random = (limit) => (state = (state * 48_271) % 0x7fff_ffff) % limit;
  const collect = async (tab) => {
    const [id, log] = JSON.parse(await tab.evaluate('JSON.stringify([id, log])'));
    assert.deepEqual(log.wrong, []);
    logs.set(id, log);
    return id;
  };
  for (let step = 0; step < STEPS; step += 1) {
    let [index, action] = [random(3), ACTIONS[random(ACTIONS.length)]];
    // Each action first hits the owner, while all tabs are at work.
    if (step < ACTIONS.length) {
      action = ACTIONS[step];
      for (const [position, tab] of tabs.entries()) {
        await until(tab, 'window.log?.ordered');
        if (await tab.evaluate('isOwner()')) index = position;
      }
    }
    const tab = tabs[index];
    await until(tab, 'window.log?.sums.length');
    await sleep(random(300));
    const id = await collect(tab);
    if (action === 'pause') await tab.evaluate(`pause(${PAUSE_MS})`);
    else if (action === 'close') tabs[index] = await tab.close().then(open);
    else if (action === 'reload') await navigate(tab, 'location.reload()', `id !== '${id}'`);
    else {
      await navigate(tab, "location.assign('/')", 'window.Store');
      await sleep(random(300));
      await navigate(tab, 'history.back()', 'window.log');
    }
  }
  let saved;
  for (const tab of tabs) saved = await until(tab, 'window.finish').then(() => tab.evaluate('finish()'));
  for (const tab of tabs)
    await until(tab, `log.watched === ${saved.count} && log.listed === ${saved.count}`).then(() => collect(tab));
  const all = (field) => [...logs.values()].flatMap((log) => log[field]);
  for (const list of [all('sums'), saved.items]) assert.equal(new Set(list).size, list.length);
  assert.ok(Math.max(...all('sums')) <= saved.count);
  assert.deepEqual(
    all('items').filter((item) => !saved.items.includes(item)),
    [],
  );
  const total = (field) => all(field).reduce((sum, count) => sum + count);
  console.log(
    `${saved.count} increments, ${saved.items.length} updates, ${total('ordered')} calls in order, ${total('imports')} imports, ${total('doubts')} in doubt, ${total('restores')} restored pages`,
  );
}
