// The key picker: files, pasted text, corrections and generated keys.

import { truncateSync, writeFileSync } from 'node:fs';
import { gzipSync } from 'node:zlib';

import { expect, file, test } from './support/plan.mjs';
import { expectAccessible, expectWrong } from './support/test.mjs';

const UNCHANGED = 'Using 1,000 keys from the generator.';
const rows = (length, row) => Array.from({ length }, (_, index) => row(index)).join('\n');

/** Returns the worker that reads key files, if it is running. */
async function readerOf(page) {
  for (const worker of page.workers()) {
    if ((await worker.evaluate(() => self.name).catch(() => '')) === 'reader') return worker;
  }
}

test.beforeEach(({ plan }) => plan.open());

test('each format gives the same keys, and nothing is uploaded', async ({ page, plan }) => {
  const requests = new Set();
  page.on('request', (request) => requests.add(`${request.method()} ${request.url().split('/').pop()}`));
  for (const [name, contents] of Object.entries({
    'header.csv': 'bytes,key,requests\n9,alpha,40\n1,"be,ta",2\n',
    'named.csv': 'user,hits\r\nalpha,40\r\nbeta,2',
    'excel.txt': Buffer.from('\ufeffkey\trequests\r\nalpha\t40\r\nbe ta\t2\r\n', 'utf16le'),
    'keys.jsonl': '{"key":"alpha","requests":40}\n{"key":"b","requests":2}\n',
    'lines.gz': gzipSync(rows(42, (index) => `key-${index % 2}`)),
  })) {
    await plan.use(file(name, contents));
    await expect(plan.keys).toContainText(/Using 2 keys.* 42 requests/);
  }
  await expect(plan.keys).toContainText('Merged 40 duplicates');
  await plan.choose('Example', 'nginx');
  await expect(plan.field('Bytes per key')).toBeVisible();
  // The first file has the reader downloaded.
  expect(requests).toEqual(new Set(['GET reader_bg.wasm', 'GET reader.js', 'GET worker_loader.js']));
});

test('columns and format can be corrected', { tag: '@long' }, async ({ plan }) => {
  await plan.field('Keys to load').fill('key,tenant,hits,stored\na,x,1,100\nb,x,2,200\nc,y,4,400\n');
  await plan.click('Load pasted keys');
  await expect(plan.role('table', 'First rows of Pasted text')).toContainText('tenant');
  await plan.choose('Example', 'nginx');
  await plan.choose('Bytes column', 'stored');
  await expect(plan.field('Bytes per key')).toBeHidden();
  await plan.choose('Key column', 'tenant');
  await expect(plan.results).toContainText('Using 2 keys');
  expect((await plan.json()).input.total).toEqual({ keys: 2, requests: 7, bytes: 700 });
  await plan.choose('Format', 'lines');
  await expect(plan.keys).toContainText('Using 4 keys');
});

test('an ambiguous file is previewed until the user settles it', { tag: '@long' }, async ({ plan }) => {
  await plan.load(file('odd.csv', 'left,right,hits\na,x,1\nb,y,2\nc,y,3\n'));
  await expect(plan.keys.getByRole('alert')).toContainText('set the key column option');
  await expect(plan.role('combobox', 'Requests column')).not.toContainText('Auto: none');
  await plan.choose('Key column', 'right');
  await expect(plan.keys).toContainText('Using 2 keys from odd.csv');
  await expect(plan.results).toContainText(/Keys: the column "right", such as "x".*Placement: /);
});

test('a first row that could be a header is asked about', { tag: '@long' }, async ({ plan }) => {
  await plan.load(file('people.tsv', 'first\tcity\nAda\tRome\nBen\tOslo\n'));
  await expect(plan.role('table', 'First rows of people.tsv')).toContainText('Oslo');
  await expect(plan.keys).toContainText('No header, keys from column 2"city", "Rome", "Oslo"');
  await expectAccessible(plan.page);
  await plan.choose('Key column', 'column 2');
  await expect(plan.keys.getByRole('alert')).toContainText('could be a header');
  await plan.choose('Header', 'Yes');
  await expect(plan.keys).toContainText('Using 2 keys from people.tsv');
});

test('lines that could be keys or columns offer both readings', { tag: '@long' }, async ({ plan }) => {
  await plan.field('Keys to load').fill('Order 1\nOrder 2\nOrder 3');
  for (const [reading, outcome] of [
    ['Each line is one key', 'Using 3 keys'],
    ['Keys from column 1', '3 rows, 6 requests'],
  ]) {
    await plan.click('Load pasted keys');
    await expect(plan.keys.getByRole('alert')).toContainText('each line could be one key');
    await plan.click(reading);
    await expect(plan.keys).toContainText(outcome);
  }
});

test('a doubtful decimal mark or space offers both readings', { tag: '@long' }, async ({ plan }) => {
  for (const [text, reading, outcome] of [
    ['key,hits\na,60\nb,70\nTotal,9', 'It is a key', '3 rows, 139 requests'],
    ['key,hits\na,60\nb,70\nTotal,9', 'Skip totals', '2 rows, 130 requests'],
    ['key,hits\na,1.200\nb,3.750', 'With a decimal point: 1,234.5', '2 rows, 5 requests'],
    ['key,hits\na,1.200\nb,3.750', 'With a decimal comma: 1.234,5', '2 rows, 4,950 requests'],
    ['a\na \nb', 'Keep them in the keys', 'Using 3 keys'],
    ['a\na \nb', 'Remove the spaces', 'Using 2 keys'],
  ]) {
    await plan.field('Keys to load').fill(text);
    await plan.click('Load pasted keys');
    await plan.click(reading);
    await expect(plan.keys).toContainText(outcome);
  }
});

test('a key that is not UTF-8 stops the load until an encoding is chosen', { tag: '@long' }, async ({ plan }) => {
  await plan.load(file('menu.csv', Buffer.from('key,hits\ntea,1\ncafé,2\n', 'latin1')));
  await expect(plan.keys.getByRole('alert')).toContainText('line 3: "caf\\xe9" is not UTF-8');
  await plan.click('Read as windows-1252');
  await expect(plan.keys).toContainText('Using 2 keys from menu.csv');
  await expect(plan.role('table', 'First rows of menu.csv')).toContainText('café');
  await expect(plan.role('button', 'Read as windows-1252')).toBeHidden();
});

test('dropped keys reach the Cluster view, and the sample can be brought back', { tag: '@long' }, async ({ plan }) => {
  await plan.drop(plan.results, 'key,hits\nalpha,7\nbeta,9\n');
  await expect(plan.keys).toContainText('2 keys from dropped.txt');
  await plan.role('link', 'Cluster').click();
  await expect(plan.role('table', 'First rows of dropped.txt')).toContainText('beta');
  expect(await plan.total('Keys')).toBe(2);
  await plan.tab('Keys');
  await plan.click('Sample');
  await plan.click('Load sample');
  await expect.poll(() => plan.total('Keys')).toBe(50_000);
});

test('bad rows are listed with their line', { tag: '@long' }, async ({ plan }) => {
  await plan.use(file('mixed.csv', `key,requests\n${rows(480, (index) => `k${index},${index % 4 === 3 ? 'x' : 1}`)}`));
  await plan.keys.getByText('120 bad rows left out').click();
  await expect(plan.role('list', 'Bad rows')).toHaveText(/^line 5: requests "x".*and 20 others$/);
});

test('an unreadable file is refused, and the keys stay', { tag: ['@long', '@ci'] }, async ({ plan }, info) => {
  const huge = info.outputPath('huge.csv');
  writeFileSync(huge, '');
  truncateSync(huge, 500_000_001);
  for (const [keys, reason] of [
    [file('empty', ''), 'no rows'],
    [file('binary', [0x89, 0x50, 0x4e, 0x47, 0, 0, 1, 2, 3]), 'not text'],
    [file('cut', gzipSync(rows(2_000, (index) => `key-${index}`)).subarray(0, -12)), 'cut off'],
    [file('long', Buffer.alloc(500_000, 'x')), 'the limit is 65536'],
    [file('bad', 'key,requests\na,x\nb,y\n'), 'line 2'],
    [huge, 'larger than'],
  ]) {
    await plan.load(keys);
    await expect(plan.keys.getByRole('alert')).toContainText(reason);
    await expect(plan.keys).toContainText(UNCHANGED);
  }
});

test('loading can be cancelled', { tag: '@long' }, async ({ page, plan }) => {
  const { promise: held, resolve: release } = Promise.withResolvers();
  await page.route('**/reader_bg.wasm', (route) => held.then(() => route.continue()));
  await plan.load(file('keys.txt', 'a\nb\n'));
  await plan.click('Cancel', plan.keys);
  await expect(plan.keys).toContainText(`${UNCHANGED}Cancelled.`);
  release();
  await expect.poll(() => readerOf(page)).toBeDefined();
  await plan.addNode('extra');
  await plan.answered();
  await expect(plan.keys).toContainText(UNCHANGED);
  await plan.use(file('later.txt', 'a\nb\nc\n'));
  await expect(plan.keys).toContainText('Using 3 keys');
});

test('a large file arrives whole, and its reader is freed', { tag: '@long' }, async ({ page, plan }) => {
  await plan.use(file('large.csv', `key,requests\n${rows(50_000, (index) => `${'k'.repeat(90)}${index},2`)}`));
  await expect(plan.keys).toContainText(/Using 50,000 keys.* 100,000 requests/);
  await expect.poll(() => readerOf(page)).toBeUndefined();
  await plan.use(file('small.txt', 'a\nb\n'));
});

test('a crash of the reader is reported, and the keys stay', { tag: '@long' }, async ({ page, plan }) => {
  await plan.use(file('first.txt', 'a\nb\n'));
  const reader = await readerOf(page);
  await reader.evaluate(() => {
    performance.now = () => {
      throw new WebAssembly.RuntimeError('unreachable');
    };
  });
  await plan.load(file('second.txt', 'c\n'));
  await expect(plan.keys.getByRole('alert')).toContainText('second.txt was not loaded: the reader crashed');
  await expect(plan.keys).toContainText('Using 2 keys');
  await plan.use(file('third.txt', 'c\n'));
});

test('keys are generated once every field is valid', { tag: '@long' }, async ({ plan }) => {
  await plan.click('Generated');
  await plan.choose('Requests', 'One hot key');
  await plan.field('Percent').fill('60');
  await plan.enter('Keys', '5000001');
  await expectWrong(plan.field('Keys'), 'Enter a whole number from 1 to 5,000,000.');
  await expect(plan.role('button', 'Generate')).toBeDisabled();
  await plan.click('Sample');
  await plan.click('Generated');
  await plan.enter('Keys', '1,234');
  await expect(plan.results).toContainText('Using 1,234 keys');
  const { hotKeys, input } = await plan.json();
  expect(hotKeys[0].load.requests / input.total.requests).toBeCloseTo(0.6);
});
