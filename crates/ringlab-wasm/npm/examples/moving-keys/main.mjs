// Shows which keys each node holds, and moves them as nodes come and go. Both survive a reload.
// To run it, copy this folder into a project that has `ringlab` installed, and run `npx vite` in the copy.

import { ClientError, Store } from 'ringlab/store';

/** @import { KeyMove, Moved, StoreNode } from 'ringlab/store' */

/** @type {(selector: string, parent?: ParentNode) => HTMLElement} */
const find = (selector, parent = document) => /** @type {HTMLElement} */ (parent.querySelector(selector));
/** @type {(key: unknown, node: string | undefined) => HTMLElement | null} */
const copyOf = (key, node) => document.getElementById(`${key}@${node}`);

const store = await Store.open('moving-keys', { nodes: 4 }).catch((error) => {
  find('#status').textContent = error.message;
  throw error;
});
if (store.list().length === 0) for (let id = 10; id < 30; id += 1) store.put(`user:${id}`, { id });
let lastNumber = Math.max(...store.nodes.map(({ name }) => Number(name.split('-')[1])));

/** @param {StoreNode} node */
function column({ name, isRunning }) {
  const template = /** @type {HTMLTemplateElement} */ (find('#node'));
  const section = find('section', document.importNode(template.content, true));
  section.classList.toggle('crashed', !isRunning);
  find('h2', section).textContent = name;
  find('.power', section).textContent = isRunning ? 'Crash' : 'Restart';
  find('.power', section).onclick = () => change(() => (isRunning ? store.crash(name) : store.restart(name)));
  find('.remove', section).onclick = () => change(() => store.remove(name));
  for (const key of store.keysOn(name)) {
    find('ul', section).append(Object.assign(document.createElement('li'), { id: `${key}@${name}`, textContent: key }));
  }
  return section;
}

/**
 * Draws the nodes, and slides each moved copy from its old place to its new one.
 * @param {KeyMove[]} moves
 */
function draw(moves) {
  const starts = moves.map(({ key, from }) => copyOf(key, from)?.getBoundingClientRect());
  find('#nodes').replaceChildren(...store.nodes.map(column));
  for (const [index, { key, to }] of moves.entries()) {
    const [copy, start] = [copyOf(key, to), starts[index]];
    copy?.classList.add('moved');
    if (!copy || !start || matchMedia('(prefers-reduced-motion)').matches) continue;
    const end = copy.getBoundingClientRect();
    copy.animate(
      { translate: [`${start.x - end.x}px ${start.y - end.y}px`, '0 0'] },
      { duration: 800, easing: 'ease-in-out' },
    );
  }
}

/** @param {() => Moved | void} action */
async function change(action) {
  try {
    const { copies, moves } = action() ?? { copies: 0, moves: [] };
    await store.flush();
    find('#status').textContent = `${copies} copies moved.`;
    draw(moves);
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    find('#status').textContent = error.message;
  }
}

find('#add').onclick = () => change(() => store.add(`node-${(lastNumber += 1)}`));
draw([]);
