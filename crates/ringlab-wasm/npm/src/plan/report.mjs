// A planner result: plain data for `JSON.stringify`, with methods that render it.

import { render, renderCsv } from '#wasm';

import { attempt, named, whole, wrong } from '../errors.mjs';
import { checkOptions } from '../options.mjs';

/** @import { RenderOptions } from '../reports.js' */

const ALL_ROWS = 0xffff_ffff;

export class Report {
  static name = 'Report';
  #document;

  /**
   * @param {import('#wasm').Rendered} rendered
   * @param {import('../keyfile.js').KeyFileReport} [keyFile]
   */
  constructor([result, document], keyFile) {
    Object.assign(this, result, keyFile && { keyFile });
    if (keyFile) document.inputs.unshift(keyFile.heading);
    document.notes.push(...(keyFile?.sentences ?? []));
    this.#document = document;
  }

  /** Keeps Vue from wrapping it in a proxy, which could not reach the private field. With a tag, it would not be plain data. */
  get __v_skip() {
    return true;
  }

  get tables() {
    return this.#document.tables.map(({ id }) => id);
  }

  /** @param {RenderOptions} [options] */
  toText(options) {
    return render(this.#document, false, rowLimit('toText', options));
  }

  /** @param {RenderOptions} [options] */
  toMarkdown(options) {
    return render(this.#document, true, rowLimit('toMarkdown', options));
  }

  /** @param {string} [table] */
  toCsv(table) {
    if (table !== undefined && typeof table !== 'string')
      throw wrong('BAD_OPTION', 'the table name to be a string', table);
    return attempt(() => renderCsv(this.#document, table));
  }

  toString() {
    return this.toText();
  }
}

/**
 * @param {string} caller
 * @param {RenderOptions} [options]
 */
function rowLimit(caller, options) {
  const { maxRows = ALL_ROWS } = named(options);
  checkOptions(caller, options, ['maxRows']);
  return whole(Math.min(maxRows, ALL_ROWS), 'BAD_OPTION', 'maxRows to be a non-negative integer');
}
