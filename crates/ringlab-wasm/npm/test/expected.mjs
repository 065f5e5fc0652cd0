// What `consumers/exercise.mjs` must report in every runtime.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';

export const expected = JSON.parse(readFileSync(new URL('../consumers/expected.json', import.meta.url), 'utf8'));

export const isExpected = (printed) => assert.deepEqual(JSON.parse(printed), expected);
