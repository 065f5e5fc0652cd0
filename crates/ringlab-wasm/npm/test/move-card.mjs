// A test with a bug that only a crash of its client shows. The dashboard's tests open its link.

import assert from 'node:assert/strict';

/**
 * Moves a card from one list to another, and fails unless it is then on one of them.
 * @param {import('../src/testing.js').Simulation} sim
 */
export async function moveCard(sim) {
  const board = sim.connect({ name: 'board' });
  await board.put('todo', '["tea"]');
  await board.put('done', '[]');
  await sim.spawn(sim.connect({ name: 'mover' }), async (db) => {
    await db.put('todo', '[]');
    await db.put('done', '["tea"]');
  });
  await sim.heal();
  const cards = [(await board.get('todo'))?.json(), (await board.get('done'))?.json()].flat();
  assert.ok(cards.includes('tea'), 'the card is gone');
}
