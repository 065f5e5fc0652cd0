// A store under Vitest.

import { Store } from 'ringlab/store';
import { expect, test, vi } from 'vitest';

import followFakeTimers from './fake-timers.cjs';

test('a store follows fake timers', () => followFakeTimers(Store, vi, expect));
