// Tests the saved store in Chromium, Firefox and WebKit. `cargo xtask test e2e-release` provides them.

import { report } from './harness.mjs';
import { randomTabs } from './tabs-random.mjs';
import { packed } from './workspace.mjs';

const { install } = await packed();
randomTabs(await install('saved', 'consumers/saved'));
process.exit((await report()) ? 0 : 1);
