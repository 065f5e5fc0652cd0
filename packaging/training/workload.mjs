// Fills a deployment with keys, and then runs a random mix of operations from concurrent clients.

import { Connection } from './connection.mjs';
import { OPERATIONS, batchedPut, keyAt } from './operations.mjs';

const CLIENTS = 48;
const BATCH_KEYS = 100;
const OPERATIONS_PER_KEY = 3;
/** A busy machine may time out a few requests. More failures than this share would distort the profile. */
const FAILED_SHARE_MAX = 0.005;

/**
 * @param {string[]} urls The processes of one deployment.
 * @param {import('./operations.mjs').Feature[]} features
 * @param {number} keys
 */
export async function runWorkload(urls, features, keys) {
  const connections = Array.from({ length: CLIENTS }, (_, index) => new Connection(urls[index % urls.length]));
  for (let first = 0; first < keys; first += BATCH_KEYS) {
    const operations = Array.from({ length: BATCH_KEYS }, (_, index) => batchedPut(keyAt(first + index)));
    await connections[0].post('batch', { operations });
  }

  const supported = OPERATIONS.filter(({ needs }) => !needs || features.includes(needs));
  const choices = supported.flatMap(({ weight, run }) => Array.from({ length: weight }, () => run));
  const total = keys * OPERATIONS_PER_KEY;
  let [started, failed] = [0, 0];
  /** @param {Connection} connection */
  const runClient = async (connection) => {
    while (started < total) {
      started += 1;
      const run = choices[Math.floor(Math.random() * choices.length)];
      // Squaring makes the first keys more popular than the rest.
      await run(connection, keyAt(Math.floor(Math.random() ** 2 * keys))).catch((error) => {
        failed += 1;
        if (failed > total * FAILED_SHARE_MAX) throw error;
      });
    }
  };
  await Promise.all(connections.map(runClient));
  console.log(`${total} operations, of which ${failed} failed`);
}
