// Loads a store from its database.

import { ClientError } from '../client/errors.mjs';
import { loader } from '../instance.mjs';
import { mergedSettings } from './arguments.mjs';
import { Database, storageError } from './database.mjs';
import { isFailure } from './reply.mjs';
import { Writer } from './writer.mjs';

/** @import { Store as RawStore } from '#wasm' */
/** @import { OpenOptions, StoreOptions } from '../store.js' */
/** @import { Changes, Metadata } from './database.mjs' */

/** @typedef {(place: string, cause: string) => void} ReportDamage Throws, unless the caller accepts damage. */

/**
 * @param {string} name
 * @param {OpenOptions} options
 * @param {(options: StoreOptions) => RawStore} create
 */
export async function openSaved(name, options, create) {
  await loader.init?.();
  const database = await Database.open(name, options);
  /** @type {ReportDamage} */
  const report = (place, cause) => {
    const problem = `the store ${JSON.stringify(name)} cannot load ${place}: ${cause}. Nothing was deleted`;
    if (options.onDamage) options.onDamage(new ClientError('damaged', problem));
    else throw new ClientError('damaged', `${problem}. To open the rest, pass a function as the option \`onDamage\``);
  };
  let cluster;
  try {
    const saved = validated(await database.metadata(), create, report);
    const settings = { ...saved?.settings, ...mergedSettings(options) };
    const virtualNodes = options.virtualNodes ?? saved?.virtualNodes;
    cluster = create({ nodes: saved?.nodes ?? options.nodes, virtualNodes, settings, clock: 'system' });
    cluster.reseed(crypto.getRandomValues(new Uint32Array(1))[0]);
    const expired = await load(database, cluster, report);
    const metadata = { nodes: savedNodes(cluster), virtualNodes: cluster.virtualNodes(), settings };
    const hasChanged = JSON.stringify(metadata) !== JSON.stringify(saved);
    // A store that has filled its quota must still open.
    await database.write(expired).catch(() => {});
    if (hasChanged) await database.write(new Map(), metadata);
    return { cluster, writer: new Writer(database, cluster, metadata) };
  } catch (error) {
    cluster?.free();
    await database.close();
    throw error instanceof DOMException ? storageError(name, error) : error;
  }
}

/** @param {RawStore} cluster */
export function savedNodes(cluster) {
  return cluster.nodes().map(({ name, weight, zone }) => ({ name, weight, zone }));
}

/**
 * @param {any} metadata
 * @param {(options: StoreOptions) => RawStore} create
 * @param {ReportDamage} report
 * @returns {Metadata | undefined}
 */
function validated(metadata, create, report) {
  if (metadata === undefined) return undefined;
  try {
    create({ ...metadata, nodes: metadata?.nodes ?? null }).free();
    return metadata;
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    report('its nodes and settings', error.message);
    return undefined;
  }
}

/**
 * Loads every record, and gives the changes that delete those which have expired.
 * @param {Database} database
 * @param {RawStore} cluster
 * @param {ReportDamage} report
 */
async function load(database, cluster, report) {
  /** @type {Changes} */
  const expired = new Map();
  await database.forEach((key, record) => {
    const place = () => `the record ${JSON.stringify(key)}`;
    if (typeof key !== 'string' || typeof record !== 'string') return report(place(), 'it is not text');
    try {
      if (!cluster.load(key, record)) expired.set(key, undefined);
    } catch (error) {
      if (!isFailure(error)) throw error;
      report(place(), error.message);
    }
  });
  return expired;
}
