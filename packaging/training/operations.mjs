// The operations of the training workload, and the keys and values that they use.

import { randomBytes, randomInt } from 'node:crypto';

/**
 * @typedef {object} Operation
 * @property {number} weight How often it is chosen, relative to the others.
 * @property {Feature} [needs]
 * @property {(db: import('./connection.mjs').Connection, key: string) => Promise<object | void>} run
 */
/** @typedef {'conditions' | 'siblings' | 'index'} Feature Something that only some deployments have. */

const PREFIXES = ['user:', 'session:eu-west:', 'orders/2026/customer/invoice-'];
const TEXT = randomBytes(32_768).toString('hex');
const JSON_TYPE = { 'content-type': 'application/json' };

/** @param {number} index */
export const keyAt = (index) => PREFIXES[index % PREFIXES.length] + index;

/** Returns a value that is usually small, and rarely up to 64 KiB. */
function value() {
  const draw = Math.random();
  if (draw < 0.001) return TEXT.slice(randomInt(TEXT.length));
  return TEXT.slice(0, randomInt(1, draw < 0.05 ? 2000 : 250));
}

/** @param {string} key */
export const batchedPut = (key) => ({ op: 'put', key, value: Buffer.from(value()).toString('base64') });

/** @type {Operation[]} */
export const OPERATIONS = [
  { weight: 34, run: (db, key) => db.send('GET', `keys/${key}`) },
  { weight: 6, run: (db, key) => db.send('GET', `keys/${key}:missing`) },
  { weight: 1, run: (db, key) => db.send('HEAD', `keys/${key}`) },
  { weight: 22, run: (db, key) => db.send('PUT', `keys/${key}`, value()) },
  { weight: 6, run: (db, key) => db.send('POST', `keys?op=put&key=${key}`, `"${value()}"`, JSON_TYPE) },
  { weight: 5, run: (db, key) => db.send('PUT', `keys/${key}:cached?ttl=${randomInt(1, 20)}`, value()) },
  { weight: 2, run: (db, key) => db.send('GET', `keys/${key}:cached`) },
  { weight: 3, run: (db, key) => db.send('DELETE', `keys/${key}`) },
  { weight: 1, run: (db, key) => db.send('POST', `keys?op=delete&key=${key}`) },
  { weight: 2, run: mixedBatch },
  { weight: 2, run: watchForWrite },
  { weight: 2, needs: 'index', run: listTwoPages },
  { weight: 3, needs: 'siblings', run: writeWithContext },
  { weight: 4, needs: 'conditions', run: compareAndSet },
  {
    weight: 1,
    needs: 'conditions',
    run: (db, key) => db.send('PUT', `keys/${key}`, value(), { 'if-none-match': '*' }),
  },
  { weight: 3, needs: 'conditions', run: (db, key) => db.post('touch', { key, ttl: 1800 }) },
  { weight: 3, needs: 'conditions', run: (db) => db.post('increment', { key: `hits:${randomInt(200)}`, ttl: 60 }) },
];

/** @type {Operation['run']} */
function mixedBatch(db, prefix) {
  const keys = Array.from({ length: randomInt(1, 10) }, (_, index) => `${prefix}:${index}`);
  const gets = keys.map((key) => ({ op: 'get', key }));
  return db.post('batch', { operations: [...keys.map(batchedPut), ...gets, { op: 'delete', key: keys[0] }] });
}

/** @type {Operation['run']} */
async function watchForWrite(db, key) {
  const { etag = 'none' } = (await db.send('GET', `keys/${key}`)).headers;
  const watch = db.post('watch', { keys: [{ key, after: etag }], wait_ms: 200 });
  await Promise.all([watch, db.send('PUT', `keys/${key}`, value())]);
}

/** @type {Operation['run']} */
async function listTwoPages(db, key) {
  const options = ['', '&values=true', '&reverse=true'][randomInt(3)];
  const path = `keys?prefix=${key.slice(0, -2)}&limit=10&ordered=true${options}`;
  const { cursor } = JSON.parse((await db.send('GET', path)).content);
  if (cursor) await db.send('GET', `${path}&cursor=${encodeURIComponent(cursor)}`);
}

/** @type {Operation['run']} */
async function writeWithContext(db, key) {
  const { headers } = await db.send('GET', `keys/${key}`);
  const write = () => db.send('PUT', `keys/${key}`, value(), { 'ringlab-context': headers['ringlab-context'] });
  await write();
  // A second write with the same context creates a sibling.
  if (Math.random() < 0.2) await write();
}

/** @type {Operation['run']} */
async function compareAndSet(db, key) {
  const { etag } = (await db.send('GET', `keys/${key}`)).headers;
  await db.send('PUT', `keys/${key}`, value(), etag ? { 'if-match': etag } : { 'if-none-match': '*' });
}
