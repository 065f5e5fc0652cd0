// A reload, a link and Back show the same screen, and the same run.

import { readFileSync } from 'node:fs';
import { deflateSync, inflateSync } from 'node:zlib';

import { expect, file, Plan, test } from './support/plan.mjs';
import { runLink } from './support/run-link.mjs';

const CI = { tag: ['@long', '@ci'] };
const LONG = { tag: '@long' };
const crash = (seconds, node) => ({ at: seconds * 1e6, action: { Command: { Fault: { Crash: node } } } });

/** Runs in the page. Every frame gets the same time, so the run advances only when a control asks. */
function stopClock() {
  const request = requestAnimationFrame;
  window.requestAnimationFrame = (callback) => request(() => callback(0));
}

/** Runs in the page. Returns its text and the state of its controls, without the answers to the last click. */
function screen() {
  const passing = '[role=alert], .link-note';
  const lines = [];
  const walker = document.createTreeWalker(document.querySelector('#app'), NodeFilter.SHOW_ALL, (node) => {
    const isLeftOut = node instanceof Element && (node.matches(passing) || node.matches('[hidden]'));
    return isLeftOut ? NodeFilter.FILTER_REJECT : NodeFilter.FILTER_ACCEPT;
  });
  for (let node = walker.nextNode(); node; node = walker.nextNode()) {
    if (node instanceof Text) lines.push(node.data);
    else if (node.matches('input, select, textarea')) lines.push(`[${node.value} ${node.checked}]`);
    else if (node.matches('button')) lines.push(`(${node.ariaPressed} ${node.ariaSelected} ${node.ariaDisabled})`);
  }
  const progress = Object.fromEntries(Object.entries(localStorage));
  return { lines, progress };
}

/** Runs in the page. Uses one of the controls in view, and returns its name. */
function useControl([pick, choice]) {
  // These leave the page, or load keys, which Undo does not take back after a reload.
  const skipped =
    /^(Copy|Link copied|Download|SVG|PNG|JSON|CSV|Markdown|Load (sample|pasted)|Try 12|Generate$|12 words|5,000 keys|Start over|Clear history|Theme|Keyboard)/;
  const name = (it) => (it.ariaLabel ?? it.closest('label')?.textContent ?? it.textContent).trim();
  const controls = [...document.querySelectorAll('#app :is(nav a, button, select, [role=switch], .key-form input)')];
  const usable = controls.filter((it) => it.checkVisibility() && !it.disabled && it.ariaDisabled !== 'true');
  const offered = usable.filter((it) => !skipped.test(name(it)) && !/come and go|last change/.test(name(it)));
  const control = offered[pick % offered.length];
  if (control.matches('select')) {
    control.selectedIndex = choice % control.length;
    control.dispatchEvent(new Event('change', { bubbles: true }));
  } else if (control.matches('[type=text]')) {
    control.value = `text${choice % 3}`;
    control.dispatchEvent(new Event('input', { bubbles: true }));
  } else control.click();
  return name(control);
}

const STARTS = {
  Details: runLink({ keys: 200, rate: 5, seconds: 2, nodes: 5, virtualNodes: 4, actions: [crash(1, 3)] }),
  'the first screen': '#cluster',
  'a lesson': '#learn/quorums/2',
  'a challenge': '#challenge/stale-read',
  Plan: runLink({ keys: 200, nodes: 4, view: 'plan' }),
  Compare: runLink({ keys: 200, nodes: 4, view: 'compare' }),
};

for (const [start, fragment] of Object.entries(STARTS)) {
  const options = start === 'Details' ? CI : LONG;
  test(`reloads change nothing during random clicks from ${start}`, options, async ({ plan, browser, baseURL }) => {
    test.setTimeout(600_000);
    let seed = Number(process.env.RINGLAB_SEED ?? 17) * 7_919 + start.length;
    const random = (bound) => ((seed = (seed * 48_271) % 2_147_483_647) >> 4) % bound;
    const context = await browser.newContext({ baseURL, viewport: plan.page.viewportSize() });
    const both = [plan, new Plan(await context.newPage())];
    const onBoth = (use) => Promise.all(both.map(use));
    await onBoth(async (one) => {
      await one.page.emulateMedia({ reducedMotion: 'reduce' });
      await one.page.addInitScript(stopClock);
      await one.page.goto(`./${fragment}`);
      await one.saved();
    });
    const done = [];
    /** A page that is still working has a Cancel button and lacks others, so it would pick another control. */
    const settled = async (one) => {
      await one.saved();
      await expect(one.page.locator('#app .progress-line:visible')).toHaveCount(0, { timeout: 120_000 });
    };
    await onBoth(settled);
    for (let step = 0; step < Number(process.env.RINGLAB_STEPS ?? 24); step += 1) {
      const [kind, picks] = [random(8), [random(1e6), random(1e6)]];
      const [name] = await onBoth(async ({ page }) => {
        if (kind > 1) return page.evaluate(useControl, picks);
        const time = page.getByRole('slider', { name: 'Time' });
        if (kind === 1 && (await time.isVisible())) return time.fill(String(picks[0] % 1_000)).then(() => 'Time');
        await page.evaluate(() => document.activeElement?.blur());
        return page.keyboard.press('f').then(() => 'Finish');
      });
      done.push(name);
      await onBoth((one) => one.saved());
      if (random(4) === 0) {
        done.push('RELOAD');
        await plan.reload();
      }
      await onBoth(settled);
      await expect(async () => {
        const [reloaded, untouched] = await onBoth(({ page }) => page.evaluate(screen));
        expect(reloaded, done.join(' > ')).toEqual(untouched);
      }).toPass({ timeout: 30_000 });
    }
    await plan.reload();
    const [reloaded, untouched] = await onBoth(async (one) => {
      await one.paste('#cluster');
      await one.role('switch', 'Details').check();
      return one.digest();
    });
    expect(reloaded).toBe(untouched);
    await context.close();
  });
}

test('a reload keeps the last action if the address is rewritten meanwhile', CI, async ({ cluster, page }) => {
  await cluster.open({ rate: 20, seconds: 4, actions: [crash(3, 3)] });
  const opened = page.url();
  await cluster.click('Crash node-5');
  await expect(cluster.summary).toContainText('2 of 8 nodes are down');
  // Chromium then loads the address from before the rewrite, without the entry's state.
  await page.addInitScript((lagging) => history.replaceState(null, '', lagging), opened);
  await cluster.reload();
  await expect(cluster.summary).toContainText('2 of 8 nodes are down');
});

test('the branches and the overlay outlast a lesson, a reload and Back', CI, async ({ cluster, page }) => {
  const overlay = cluster.role('combobox', 'Overlay on the charts');
  await cluster.open({ rate: 20, seconds: 4, actions: [crash(3, 3)] });
  await cluster.role('slider', 'Time').fill('500');
  await cluster.click('Crash node-5');
  const digest = await cluster.digest();
  await cluster.reload();
  await expect(overlay).toHaveValue('vs 1. Original');

  await cluster.paste('#learn/ring');
  await expect(cluster.role('region', 'Next step')).toBeVisible();
  await cluster.reload();
  await cluster.role('link', 'Cluster').click();
  await expect(page.locator('.digest')).toHaveText(digest);
  await expect(overlay).toHaveValue('vs 1. Original');
  await page.goBack();
  await expect(cluster.role('region', 'Next step')).toBeVisible();
  await page.goBack();
  await expect(page.locator('.digest')).toHaveText(digest);
  await expect(overlay).toHaveValue('vs 1. Original');
});

test('a link still waits for its keys after other keys and a reload', CI, async ({ cluster, plan, page }) => {
  const keys = Array.from({ length: 200 }, (_, index) => `user:${index}`).join('\n');
  const load = async (text) => {
    await plan.tab('Keys');
    await page.getByLabel('Choose a file').first().setInputFiles(file('users.txt', text));
  };
  await cluster.open({ rate: 5, seconds: 2 });
  await load(keys);
  await expect(plan.controls).toContainText('users.txt');
  await plan.click('Add node');
  await plan.finish();
  const digest = await plan.digest();
  await plan.follow(await plan.copyLink());
  await load(keys.replace('user:7\n', 'other\n'));
  const notice = page.getByRole('alert');
  await expect(notice).toContainText('Yours differ');
  await plan.reload();
  await expect(notice).toContainText('Yours differ');
  await load(keys);
  await expect(notice).toBeHidden();
  await plan.idle();
  expect(await plan.digest()).toBe(digest);
});

test(
  'a link to a paused page shows the step of the request that its sender saw',
  CI,
  async ({ cluster, plan, page }) => {
    const step = page.locator('.narration p');
    await cluster.open('#cluster');
    await plan.click('Put');
    await expect(page.locator('.key-result')).toContainText('Stored');
    await plan.click('Pause');
    for (const button of ['Skip to the result', 'Previous step of the request']) {
      await plan.role('button', button).dispatchEvent('click');
      await plan.idle();
      const [text, result] = [await step.textContent(), await page.locator('.key-result').textContent()];
      await plan.follow(await plan.copyLink());
      await expect(step).toHaveText(text);
      await expect(page.locator('.key-result')).toHaveText(result);
    }
  },
);

test('a paused link that records no step shows its request finished', LONG, async ({ cluster, page }) => {
  await cluster.open('#cluster');
  await cluster.click('Put');
  await expect(page.locator('.key-result')).toContainText('Stored');
  await cluster.click('Pause');
  const [version, data] = (await cluster.copyLink()).split('.');
  const link = JSON.parse(inflateSync(Buffer.from(data, 'base64url')).toString());
  expect(link.view).toContain('told=');
  link.view = link.view.replace(/&?told=\d+/, '');
  await cluster.forget();
  await cluster.open(`${version}.${deflateSync(JSON.stringify(link)).toString('base64url')}`);
  await expect(page.locator('.key-result')).toContainText('Stored');
});

const SAVED = new URL('../../crates/dev/ringlab-compat/fixtures/session-v1.json', import.meta.url);

/** Makes the separate items of releases up to 2.0.0 from the parts of a session. */
const asOlderItems = (parts, fragment) => ({
  'ringlab-keys': parts.keys,
  'ringlab-plan': JSON.stringify(JSON.parse(parts.plan).slice(0, 3)),
  'ringlab-plan-prefix': parts['plan-prefix'],
  'ringlab-time': JSON.stringify([fragment.slice(1), 2e6]),
  'ringlab-timeline': `${parts.entry} ${fragment.slice(1)} 2.0.0 eJwDAAAAAAE`,
});

for (const form of ['one value', 'separate items']) {
  test(`the keys and the plan that an earlier release kept as ${form} still open`, CI, async ({ plan, page }) => {
    const { fragment, state, parts } = JSON.parse(readFileSync(SAVED, 'utf8'));
    const items = form === 'one value' ? { 'ringlab-session': JSON.stringify(parts) } : asOlderItems(parts, fragment);
    await page.addInitScript(
      (kept) => {
        history.replaceState(kept.state, '');
        for (const [name, text] of Object.entries(kept.items)) sessionStorage.setItem(name, text);
      },
      { state, items },
    );
    await page.goto(`./${fragment}`);
    await expect(plan.text).toHaveValue(/# my pool/);
    await expect(plan.results).toContainText('from users.txt');
    if (form === 'separate items') await expect(page.getByRole('alert')).toContainText('Ringlab was updated');
  });
}
