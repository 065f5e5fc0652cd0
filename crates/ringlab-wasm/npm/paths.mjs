// Where the package's sources are, and where its builds go.

import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

export const here = dirname(fileURLToPath(import.meta.url));
export const root = resolve(here, '../../..');
export const target = resolve(root, process.env.CARGO_TARGET_DIR ?? 'target');
/** The Cargo profile of a test build. It is undefined for a release build. */
export const testProfile = process.env.RINGLAB_NPM_PROFILE || undefined;
/** Holds the compiled modules. Test builds and release builds never share a folder. */
export const made = join(target, testProfile ? `npm-${testProfile}` : 'npm');
/** Holds the package as it is packed. */
export const staged = join(made, 'package');
