// Checks that a user can name every type in the signatures and fields that Ringlab documents. The compiler's
// lint `unnameable_types` cannot do that, because it counts the hidden modules `internal` as exports.
// Usage: node nameable.mjs FILE..., where each file is a crate's documentation in rustdoc's JSON format.

import { readFileSync } from 'node:fs';

/**
 * The parts of rustdoc's format that matter here. It has no hidden or private items.
 * @typedef {{ name: string | null, span: { filename: string, begin: number[] } | null, inner: Record<string, any> }} Item
 * @typedef {{ root: number, index: Record<number, Item>, paths: Record<number, { path: string[] }> }} Crate
 */

/**
 * Yields the ids of the items that a module exports, and of those in its modules.
 * @param {Crate} crate
 * @param {number} id
 * @returns {Generator<number>}
 */
function* exported(crate, id) {
  const { module, use } = crate.index[id]?.inner ?? {};
  yield id;
  for (const child of module?.items ?? (use?.id ? [use.id] : [])) yield* exported(crate, child);
}

/**
 * Yields an item and its members: variants, fields, and the methods that it defines itself.
 * @param {Crate} crate
 * @param {number | null} id
 * @returns {Generator<Item>}
 */
function* withMembers(crate, id) {
  const item = id === null ? undefined : crate.index[id];
  if (!item) return;
  const [[kind, inner]] = Object.entries(item.inner);
  if (kind === 'module' || (kind === 'impl' && inner.trait)) return;
  yield item;
  const fields = inner.kind?.plain?.fields ?? inner.kind?.struct?.fields ?? inner.kind?.tuple;
  const members = [fields, inner.variants, inner.impls, inner.items].flatMap((ids) => ids ?? []);
  for (const member of members) yield* withMembers(crate, member);
}

/**
 * Yields the types and traits that a part of a declaration mentions.
 * @param {any} json
 * @returns {Generator<{ path: string, id: number }>}
 */
function* mentioned(json) {
  if (typeof json !== 'object' || json === null) return;
  if ('path' in json && 'id' in json) yield json;
  for (const part of Object.values(json)) yield* mentioned(part);
}

/**
 * Returns the path at which an item is defined, which is the same in every crate's documentation.
 * @param {Crate} crate
 * @param {number} id
 */
const definition = (crate, id) => crate.paths[id]?.path.join('::');

/** @type {Crate[]} */
const crates = process.argv.slice(2).map((file) => JSON.parse(readFileSync(file, 'utf8')));
const exports = crates.flatMap((crate) => [...new Set(exported(crate, crate.root))].map((id) => ({ crate, id })));
const nameable = new Set(exports.map(({ crate, id }) => definition(crate, id)));

for (const { crate, id } of exports) {
  for (const { name, span, inner } of withMembers(crate, id)) {
    for (const type of mentioned(inner)) {
      const path = definition(crate, type.id);
      if (path && (nameable.has(path) || !path.startsWith('ringlab'))) continue;
      const place = `${span?.filename}:${span?.begin[0]}`;
      console.error(`${place}: users cannot name \`${type.path}\`; export it, or hide \`${name}\``);
      process.exitCode = 1;
    }
  }
}
