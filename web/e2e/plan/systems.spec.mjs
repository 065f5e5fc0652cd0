// Kafka, Graphite, logs and answers without keys in Plan.

import { readFileSync } from 'node:fs';

import { expect, file, test } from '../support/plan.mjs';

const report = (name) =>
  readFileSync(new URL(`../../../crates/ringlab-plan/vectors/reports/${name}`, import.meta.url), 'utf8');
const question = (name) =>
  readFileSync(new URL(`../../../crates/ringlab-plan/vectors/questions/${name}`, import.meta.url), 'utf8');
const upstream = (key) => `upstream a { hash ${key} consistent; server a:80; server b:80; }`;
const LOG = Array.from(
  { length: 30 },
  (_, n) => `192.0.2.${n % 3} - - [06/Feb/2026:12:12:51 +0000] "GET /p/${n} HTTP/1.1" 200 5\n`,
).join('');

test.beforeEach(({ plan }) => plan.open());

test('the Kafka example loses brokers and gains a partition', async ({ plan }) => {
  await plan.choose('Example', 'Kafka');
  await plan.role('tab', 'Failure impact').click();
  await expect(plan.results).toContainText('Every key keeps its quorums if any one broker fails.');
  await plan.role('tab', 'Migration').click();
  await plan.addNode();
  await expect(plan.results).toContainText('lose their order across the change');
});

test('a Kafka dump is read as records, whether it or the topic comes first', { tag: '@long' }, async ({ plan }) => {
  await plan.use(file('keys.txt', report('dump-json-keys.txt')));
  await plan.text.fill(report('describe.txt'));
  await plan.click('Each line is one key');
  await expect(plan.results).toContainText('{"id":501}');
  await plan.choose('Partitioner', 'kafka-java');
  await plan.load(file('nulls.txt', report('dump-null-keys.txt')));
  await expect(plan.results).toContainText('20 of 40 records have no key');
  await plan.load(file('dump.txt', report('dump-other-client.txt')));
  await expect(plan.results).toContainText('written by the librdkafka partitioner on 7 partitions');
});

test('the partitions in a dump are the load, even without keys', { tag: '@long' }, async ({ plan }) => {
  await plan.text.fill(question('orders.txt'));
  await expect(plan.results).toContainText("depends on the producer's partitioner");
  await plan.load(file('nulls.txt', question('dump-null-keys.txt')));
  await expect(plan.results).toContainText('is 4, with 80.0% of the requests');
  await plan.load(file('longs.txt', question('dump-long-keys.txt')));
  await expect(plan.results).toContainText('is 0, with 33.3% of the requests');
});

test('a put does not change the number of keys that Plan says it uses', { tag: '@long' }, async ({ plan }) => {
  await plan.role('link', 'Cluster').click();
  await plan.request('Put', 'cart', 'eggs');
  await plan.role('link', 'Plan').click();
  await plan.addNode();
  await expect(plan.results).toContainText(/Using 1,000 keys from the generator\..* of 1,000 keys/s);
});

test('the nodes on one host fail together', { tag: '@long' }, async ({ plan }) => {
  await plan.text.fill(question('redis-pair-on-one-host.txt'));
  await plan.tab('Failure impact');
  await expect(plan.results).toContainText('Losing the worst host, 192.0.2.3,');
  await expect(plan.results).toContainText(/Hosts that can fail\s*2 of 3/);
});

test('brokers go down in every topic, also through a link', { tag: '@long' }, async ({ plan, page }) => {
  await plan.text.fill(report('describe-two-topics.txt'));
  await plan.role('tab', 'Failure impact').click();
  await expect(plan.results).toContainText('25.0% of the partitions without a copy, in topic audit');
  await plan.role('tab', 'Migration').click();
  await plan.choose('Partitioner', 'kafka-java');
  await plan.click('Take down broker 1');
  await expect(plan.results).toContainText('The change takes partition audit-0 offline');
  const before = await plan.json();
  const link = await plan.copyLink();
  await plan.choose('Example', 'nginx');
  await page.goto('about:blank');
  await page.goto(`./${link}`);
  await expect(plan.text).toHaveValue(/ringlabTopology/);
  expect(await plan.json()).toEqual(before);
});

test('the Graphite example is answered in shares of the hash space', { tag: '@long' }, async ({ plan }) => {
  await plan.choose('Example', 'Graphite');
  await plan.results.getByText('Hash space', { exact: true }).click();
  await expect(plan.results).toContainText(/The busiest of 5 nodes is .* of the hash space/);
  await plan.addNode();
  await expect(plan.results).toContainText(/moves [1-9][\d.]+% of the hash space/);
  await expect(plan.results).not.toContainText('Keys to migrate');
});

test("a log's column can follow the topology", { tag: '@long' }, async ({ plan }) => {
  await plan.text.fill(upstream('$remote_addr'));
  await plan.use(file('access.log', LOG));
  await expect(plan.results).toContainText('No owner is known for 30 of 30 keys');
  await plan.click('Use the client column');
  await expect(plan.results).toContainText('Using 3 keys');
  await expect(plan.results).toContainText('The busiest of 2 nodes');
  await expect(plan.results).not.toContainText('but this topology hashes');
  await plan.text.fill(upstream('$http_x_user'));
  await expect(plan.results).toContainText('$http_x_user, which the log does not have');
});
