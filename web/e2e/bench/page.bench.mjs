// Measures the dashboard's frame time, scrubbing and startup against their targets.
//
// RINGLAB_BASELINE names another build to compare startup and CPU time with. RINGLAB_BENCH_SECONDS shortens the
// run that is scrubbed, to try the benchmark out.

import { ADDRESS } from '../support/address.mjs';
import { expect, test } from '../support/cluster.mjs';
import { BUILD, serve } from '../support/host.mjs';
import { runLink } from '../support/run-link.mjs';
import { framesDuring } from './frames.mjs';
import { BROADBAND, MOBILE, serveSlowly } from './network.mjs';
import { close, median, note } from './report.mjs';

const CLUSTER = { nodes: 100, keys: 100_000, rate: 1_000 };
const SECONDS = Number(process.env.RINGLAB_BENCH_SECONDS ?? 600);
const SAMPLE_MS = 8_000;
const SEEKS = 20;
const VISITS = 9;
const JOINS = 5;
const ACTION_SECONDS = 5;
const viewport = { width: 1440, height: 900 };
/** The text in the middle of the ring, in this build and in builds that drew on a canvas. */
const RING = ':is(.ownership [data-layer=centre], .ring .centre-number):not(#starting *)';
const PRERENDERED = '#starting .prerendered-wide';
const IDLE = 'main[data-ready=true][data-busy=false]';

test.use({ trace: 'off', screenshot: 'off', viewport });
test.afterAll(() => close('browser', { ...CLUSTER, seconds: SECONDS }));

const verdict = (target, isMet) => `${target}: ${isMet ? 'met' : 'missed'}`;
const clockOf = async (cluster) => Number.parseFloat((await cluster.clock.textContent()).replaceAll(',', ''));

test('frames under load', async ({ page, cluster }) => {
  await cluster.open({ ...CLUSTER, paused: false });
  await page.waitForTimeout(3_000);
  const frames = await framesDuring(page, () => page.waitForTimeout(SAMPLE_MS));
  const work = frames.map(({ wall }) => wall).sort((one, other) => one - other);
  note('Main-thread time per frame, median', median(work), 'ms', verdict('16 ms or less', median(work) <= 16));
  note('Main-thread time per frame, 99th percentile', work[Math.floor(work.length * 0.99)], 'ms');

  // Cheap frames would mean little if they were dropped, or if the simulation fell behind.
  const [clock, began] = [await clockOf(cluster), performance.now()];
  note('Frame rate', await page.evaluate(frameRate, SAMPLE_MS), 'per second');
  const simulated = (await clockOf(cluster)) - clock;
  note('Simulated time per real second', simulated / ((performance.now() - began) / 1_000), 's');
});

test('frames while keys move', async ({ page, cluster }) => {
  await cluster.open({ keys: 'sample', rate: 50, paused: false });
  const moving = (value) => page.locator(`.ownership [data-moving=${value}]`).last().waitFor({ state: 'attached' });
  for (const [name, start] of [
    ['a join', () => cluster.role('button', 'Add node').click()],
    ['its comparison with hash mod n', () => cluster.role('switch', 'Compare with hash mod n').check()],
  ]) {
    await start();
    await moving(true);
    const frames = await framesDuring(page, () => page.waitForTimeout(2_500));
    const work = median(frames.map(({ wall }) => wall));
    note(`Main-thread time per frame during ${name}, median`, work, 'ms', verdict('under 16 ms', work < 16));
    await expect(cluster.result).toContainText('copies moved');
    await moving(false);
  }
});

test('frames while named keys move', async ({ page, cluster }) => {
  await cluster.open({
    view: 'cluster?simple',
    nodes: 7,
    keys: 24,
    settings: { N: 5, R: 3, W: 3 },
    rate: 50,
    paused: false,
  });
  await expect(page.locator('[data-layer=column-names] text')).toHaveCount(24 * 5);
  await cluster.role('button', 'Add node').click();
  await page.locator('.ownership [data-moving=true]').waitFor({ state: 'attached' });
  const frames = await framesDuring(page, () => page.waitForTimeout(2_500));
  const work = median(frames.map(({ wall }) => wall));
  note(
    'Main-thread time per frame during a join with 24 named keys and five copies, median',
    work,
    'ms',
    verdict('under 16 ms', work < 16),
  );
});

test('switching the keys after ten actions', async ({ page, cluster }) => {
  const add = { Add: [{ name: null, weight: 1_000, zone: null }] };
  const copies = { Set: Object.entries({ N: 3, R: 2, W: 2 }) };
  const faults = [{ Crash: 2 }, { Restart: 2 }, { Wipe: 1 }].map((Fault) => ({ Fault }));
  const commands = [add, { VirtualNodes: 8 }, add, { Remove: [6] }, copies, ...faults, { Remove: [1] }, add];
  const actions = commands.map((Command, index) => ({ at: (index + 1) * ACTION_SECONDS * 1e6, action: { Command } }));
  const run = { view: 'cluster?simple', nodes: 4, virtualNodes: 1, settings: { N: 1, R: 1, W: 1 }, rate: 50, actions };
  for (const [keys, name] of [
    ['first', '12 words'],
    ['words', '5,000 keys'],
  ]) {
    const times = [];
    for (let index = 0; index < JOINS; index += 1) {
      await cluster.open({ ...run, keys, seconds: (commands.length + 1) * ACTION_SECONDS });
      times.push(await cluster.role('button', name).evaluate(timeSwitch, IDLE));
      await expect(page.locator('.history-step[role]')).toHaveCount(commands.length);
    }
    const what = `Switching to ${name} after ten actions ${ACTION_SECONDS} s apart, median of ${JOINS}`;
    note(what, median(times), 'ms', verdict('under 1 s', median(times) < 1_000));
  }
});

test('CPU of a join', async ({ browser }) => {
  const baseline = process.env.RINGLAB_BASELINE ? await serve(process.env.RINGLAB_BASELINE) : undefined;
  const builds = [ADDRESS, baseline?.url].filter(Boolean).map((url) => ({ url, joins: [] }));
  try {
    for (let join = 0; join < JOINS; join += 1) {
      for (const { url, joins } of join % 2 ? builds : builds.toReversed()) joins.push(await joinCost(browser, url));
    }
  } finally {
    baseline?.server.kill();
  }
  const [cpu, main] = ['cpu', 'main'].map((name) => builds.map(({ joins }) => median(joins.map((it) => it[name]))));
  note(`CPU of all the browser’s processes per frame of a join, median of ${JOINS}`, cpu[0], 'ms');
  note('Median frame of those joins, on the main thread', main[0], 'ms', verdict('under 16 ms', main[0] < 16));
  if (!baseline) return;
  note('CPU per frame of the baseline', cpu[1], 'ms');
  note('Median frame of the baseline', main[1], 'ms');
  note('CPU per frame / baseline', cpu[0] / cpu[1], '×', verdict('that of 1.1.0 or less', cpu[0] <= cpu[1]));
});

test('frames with 100 changes in the history', async ({ page, cluster }) => {
  const change = (index) => (index % 2 ? { Remove: [index] } : { Add: [{ name: null, weight: 1_000, zone: null }] });
  const actions = Array.from({ length: 100 }, (_, index) => ({
    at: (index + 1) * 200_000,
    action: { Command: change(index) },
  }));
  await cluster.open({ ...CLUSTER, actions, seconds: 21, paused: false, view: 'cluster?simple' });
  await expect(page.locator('.history-step[role]')).toHaveCount(100);
  // A still screen draws no frames to measure.
  await cluster.role('switch', 'Let nodes come and go').check();
  const frames = await framesDuring(page, () => page.waitForTimeout(2 * SAMPLE_MS));
  const work = median(frames.map(({ wall }) => wall));
  note(
    'Main-thread time per frame with 100 changes and more coming, median',
    work,
    'ms',
    verdict('16 ms or less', work <= 16),
  );
});

test('frames of the course’s pictures', async ({ page, cluster }) => {
  for (const place of ['virtual-nodes/2', 'siblings/3', 'repair', 'repair/4']) {
    await cluster.open(`#learn/${place}`);
    await page.locator('.choices .button').first().click();
    await page.locator('.guide-action').click();
    const frames = await framesDuring(page, () => page.waitForTimeout(SAMPLE_MS / 2));
    const work = median(frames.map(({ wall }) => wall));
    note(`Main-thread time per frame in ${place}, median`, work, 'ms', verdict('16 ms or less', work <= 16));
  }
});

test('CPU of a still first screen', async ({ browser }) => {
  const current = await stillCpu(browser, ADDRESS);
  note('CPU of all the browser’s processes on a still first screen', current, '% of a core');
  if (!process.env.RINGLAB_BASELINE) return;
  const baseline = await serve(process.env.RINGLAB_BASELINE);
  const before = await stillCpu(browser, baseline.url).finally(() => baseline.server.kill());
  note('The same for the baseline', before, '% of a core');
  note('Still CPU / baseline', current / before, '×');
});

test('scrubbing against replaying', async ({ page, cluster }) => {
  await page.addInitScript(recordFirstMatch, { ring: RING, idle: `${IDLE} [data-layer=centre]` });
  await page.goto(`./${runLink({ ...CLUSTER, seconds: SECONDS })}`);
  const replay = await page.evaluate(async () => (await window.firstMatch.idle) - (await window.firstMatch.ring));
  expect(await clockOf(cluster)).toBe(SECONDS);

  const seeks = [];
  for (let index = 1; index <= SEEKS; index += 1) {
    // Multiples of the golden ratio cover the run evenly, and jump in both directions.
    const fraction = (index * 0.618_034) % 1;
    seeks.push(await cluster.role('slider', 'Time').evaluate(timeSeek, { fraction, idle: IDLE }));
    expect((await clockOf(cluster)) / SECONDS).toBeCloseTo(fraction, 2);
  }
  const speedup = replay / Math.max(...seeks);
  note(`Replaying ${SECONDS} simulated seconds`, replay / 1_000, 's');
  note(`Scrubbing, median of ${SEEKS}`, median(seeks), 'ms');
  note('Scrubbing, slowest', Math.max(...seeks), 'ms');
  note('Replaying / slowest scrub', speedup, '×', verdict('20× or more', speedup >= 20));
});

test('time to the first ring', async ({ browser }) => {
  const baseline = process.env.RINGLAB_BASELINE ? await serve(process.env.RINGLAB_BASELINE) : undefined;
  const builds = [ADDRESS, baseline?.url].filter(Boolean).map((url) => ({ url, times: [] }));
  try {
    for (let visit = 0; visit <= VISITS; visit += 1) {
      for (const { url, times } of visit % 2 ? builds : builds.toReversed()) times.push(await firstRing(browser, url));
    }
  } finally {
    baseline?.server.kill();
  }
  // The first visit warms the browser and the file cache.
  const [current, before] = builds.map(({ times }) => median(times.slice(1)));
  note(`First ring, median of ${VISITS}`, current, 'ms', baseline ? '' : 'pass --baseline DIR to compare');
  if (!baseline) return;
  note('First ring of the baseline', before, 'ms');
  note('First ring / baseline', current / before, '×', verdict('that of 1.1.0 or less', current <= before));
});

test('a first visit at 1.6 Mbit/s', async ({ page }) => {
  const server = await serveSlowly(BUILD, MOBILE);
  try {
    await page.addInitScript(recordFirstMatch, { ring: RING, picture: PRERENDERED });
    await page.goto(server.url, { waitUntil: 'commit' });
    await page.waitForFunction(() => window.firstMatch);
    const ring = (await page.evaluate(() => window.firstMatch.ring)) / 1_000;
    const picture = (await page.evaluate(() => window.firstMatch.picture)) / 1_000;
    const paint =
      (await page.evaluate(() => performance.getEntriesByName('first-contentful-paint')[0].startTime)) / 1_000;
    note('First paint at 1.6 Mbit/s', paint, 's', verdict('1 s or less', paint <= 1));
    note('Prerendered picture at 1.6 Mbit/s', picture, 's', verdict('1.5 s or less', picture <= 1.5));
    note('Live ring at 1.6 Mbit/s', ring, 's');
    note('Downloaded by then', server.sent() / 1_000, 'kB', verdict('1,400 kB or less', server.sent() <= 1.4e6));
  } finally {
    server.close();
  }
});

test('the first keys of one’s own at 20 Mbit/s', async ({ browser }) => {
  const folders = [BUILD, process.env.RINGLAB_BASELINE].filter(Boolean);
  const servers = await Promise.all(folders.map((folder) => serveSlowly(folder, BROADBAND)));
  const builds = servers.map(({ url }) => ({ url, times: [] }));
  try {
    for (let visit = 0; visit < JOINS; visit += 1) {
      for (const { url, times } of visit % 2 ? builds : builds.toReversed()) times.push(await firstKeys(browser, url));
    }
  } finally {
    for (const server of servers) server.close();
  }
  const [current, before] = builds.map(({ times }) => median(times));
  note(`Loading the first 200 pasted keys at 20 Mbit/s, median of ${JOINS}`, current, 'ms');
  if (before === undefined) return;
  const more = current - before;
  note('The same, less the baseline’s', more, 'ms', verdict('300 ms more than 1.1.0 or less', more <= 300));
});

test('memory at 60×', async ({ page, cluster }) => {
  await cluster.open({ keys: 'sample', rate: 50, paused: false });
  await cluster.choose('Speed', '60×');
  const sizes = [];
  for (let half = 0; half < 2; half += 1) {
    await page.waitForTimeout(SECONDS * 250);
    sizes.push(await page.workers()[0].evaluate(workerMegabytes));
    note(`Simulator's memory after ${Math.round(await clockOf(cluster))} simulated seconds`, sizes[half], 'MB');
  }
  const growth = sizes[1] / sizes[0];
  note('Growth over the second half', growth, '×', verdict('1.1× or less', growth <= 1.1));
});

async function cpuSeconds(browser) {
  const session = await browser.newBrowserCDPSession();
  const { processInfo } = await session.send('SystemInfo.getProcessInfo');
  await session.detach();
  return processInfo.reduce((sum, { cpuTime }) => sum + cpuTime, 0);
}

/** Returns the CPU milliseconds per frame of a join in Details, and its median frame on the main thread. */
async function joinCost(browser, url) {
  const page = await browser.newPage({ viewport });
  await page.goto(url + runLink({ keys: 'sample', rate: 50, paused: false }));
  await page.locator(IDLE).waitFor();
  await page.waitForTimeout(2_000);
  await page.getByRole('button', { name: 'Add node' }).click();
  await page.locator('.ownership [data-moving=true]').waitFor({ state: 'attached' });
  let seconds;
  const frames = await framesDuring(page, async () => {
    const before = await cpuSeconds(browser);
    await page.waitForTimeout(2_500);
    seconds = (await cpuSeconds(browser)) - before;
  });
  await page.close();
  return { cpu: (seconds * 1_000) / frames.length, main: median(frames.map(({ wall }) => wall)) };
}

/** Returns the percentage of a core that the browser uses while nobody touches the page. */
async function stillCpu(browser, url) {
  const page = await browser.newPage({ viewport });
  await page.goto(url);
  await page.locator(IDLE).waitFor();
  await page.waitForTimeout(SAMPLE_MS);
  const [before, began] = [await cpuSeconds(browser), performance.now()];
  await page.waitForTimeout(2 * SAMPLE_MS);
  const share = ((await cpuSeconds(browser)) - before) / ((performance.now() - began) / 1_000);
  await page.close();
  return share * 100;
}

/** Returns the milliseconds from navigation to the first ring, with an empty cache. */
async function firstRing(browser, url) {
  const page = await browser.newPage({ viewport });
  await page.addInitScript(recordFirstMatch, { ring: RING });
  await page.goto(url);
  const time = await page.evaluate(() => window.firstMatch.ring);
  await page.close();
  return time;
}

/** Returns the milliseconds from loading pasted keys until the ring shows them, with an empty cache. */
async function firstKeys(browser, url) {
  const page = await browser.newPage({ viewport });
  await page.goto(url);
  await page.locator(IDLE).waitFor();
  await page.getByRole('button', { name: 'Use my keys' }).click();
  await page.getByPlaceholder('Paste keys').fill(Array.from({ length: 200 }, (_, id) => `order:${id}`).join('\n'));
  const time = await page.getByRole('button', { name: 'Load pasted keys' }).evaluate(timeLoad, RING);
  await page.close();
  return time;
}

// The functions below run in the page, so that Playwright's round trips are not measured.

function recordFirstMatch(selectors) {
  const timeOf = async (selector) => {
    while (!document.querySelector(selector)) await new Promise(requestAnimationFrame);
    // The element has been painted by the time the next frame starts.
    await new Promise(requestAnimationFrame);
    return performance.now();
  };
  window.firstMatch = Object.fromEntries(Object.entries(selectors).map(([name, selector]) => [name, timeOf(selector)]));
}

async function workerMegabytes() {
  const { default: init } = await import(new URL('worker.js', self.location.href).href);
  return (await init()).memory.buffer.byteLength / 1e6;
}

async function frameRate(milliseconds) {
  const began = performance.now();
  let frames = 0;
  for (; performance.now() - began < milliseconds; frames += 1) await new Promise(requestAnimationFrame);
  return frames / ((performance.now() - began) / 1_000);
}

async function timeSwitch(button, idle) {
  const began = performance.now();
  button.click();
  do await new Promise(requestAnimationFrame);
  while (button.ariaPressed !== 'true' || !document.querySelector(idle));
  return performance.now() - began;
}

async function timeLoad(button, ring) {
  const began = performance.now();
  button.click();
  do await new Promise(requestAnimationFrame);
  while (!document.querySelector(ring)?.textContent.startsWith('200'));
  return performance.now() - began;
}

async function timeSeek(slider, { fraction, idle }) {
  const began = performance.now();
  slider.value = Math.round(fraction * slider.max);
  slider.dispatchEvent(new InputEvent('input', { bubbles: true }));
  do await new Promise(requestAnimationFrame);
  while (!document.querySelector(idle));
  return performance.now() - began;
}
