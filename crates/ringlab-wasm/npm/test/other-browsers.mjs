// Tests the saved store in Chromium, WebKit and, in the release check, Firefox. xtask provides the browsers and a display.

import { report } from './harness.mjs';
import { randomTabs } from './tabs-random.mjs';
import { packed } from './workspace.mjs';

const { install } = await packed();
randomTabs(await install('saved', 'consumers/saved'));
process.exit((await report()) ? 0 : 1);
