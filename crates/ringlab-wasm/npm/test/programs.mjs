// Replays programs.txt, the answers of Rust's `Cluster` to seeded programs, which `tests/same_answers.rs` records.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';

export const NODES = ['amber', 'birch', 'cedar'];
/** A client has no such steps. They change no other answer, because a quorum is always running. */
const NODE_STEPS = ['replicas', 'keys', 'route', 'add', 'remove', 'crash', 'restart'];

export const programs = readFileSync(new URL('programs.txt', import.meta.url), 'utf8')
  .trim()
  .split('\n\n')
  .map((text) => {
    const [name, ...lines] = text.split('\n');
    return { name, lines };
  });

const list = (items) => `[${items.join(' ')}]`;
const movesOf = ({ moves }) =>
  list(moves.map(({ key, from, to, changesPrimary }) => `${key}:${from}>${to}${changesPrimary ? '+primary' : ''}`));

async function collect(keys) {
  const all = [];
  for await (const key of keys) all.push(key);
  return list(all);
}

/** Gives the steps by name. One without a result answers `ok`. */
function stepsOn(db) {
  const reads = new Map();
  const guarded = (key, guard) => {
    const { context, etag } = reads.get(key);
    return {
      context: { context },
      matches: { ifMatch: etag, ifAbsent: !etag },
      exists: { ifMatch: '*' },
      absent: { ifAbsent: true },
    }[guard];
  };
  return {
    async read(key) {
      reads.set(key, await db.siblings(key));
      return list(
        reads
          .get(key)
          .values.map((value) => value.text() + (value.expiresAt ? '+ttl' : ''))
          .sort(),
      );
    },
    async put(key, guard, value, ttl) {
      const { etag } = await db.put(key, value, { ...guarded(key, guard), ttl: Number(ttl) || undefined });
      return etag ? 'ok' : 'siblings';
    },
    delete: (key, guard) => db.delete(key, guarded(key, guard)),
    increment: (key, by) => db.increment(key, { by: Number(by) }),
    list: (prefix) => collect(db.list(prefix)),
    below: (end) => collect(db.list('', { end, reverse: true, limit: 2 })),
    replicas: (key) => list(db.replicas(key)),
    keys: (node) => list(db.keysOn(node)),
    route: () => `${db.lastRoute.coordinator} ${list(db.lastRoute.replicas)}`,
    add: (node) => movesOf(db.add(node)),
    remove: (node) => movesOf(db.remove(node)),
    crash: (node) => db.crash(node),
    restart: (node) => db.restart(node),
  };
}

/** Checks each answer of `db`, an empty `Store` or a client of an empty server. */
export async function replay({ name, lines }, db) {
  const steps = stepsOn(db);
  for (const [index, line] of lines.entries()) {
    const [step, expected] = line.split(' => ');
    const [verb, ...words] = step.split(' ');
    if (NODE_STEPS.includes(verb) && !db.nodes) continue;
    let answer;
    try {
      answer = String((await steps[verb](...words)) ?? 'ok');
    } catch (error) {
      if (error.name !== 'ClientError') throw error;
      answer = error.code;
    }
    assert.equal(answer, expected, `${name}, step ${index + 1}: ${step} gave ${answer}, but ${expected} in Rust`);
  }
}
