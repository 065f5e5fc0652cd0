// The JavaScript side of the section `client`. Prints the client's CPU time for a call, in microseconds.
// Usage: node client.mjs URL get|put TASKS SECONDS

import { connect } from '../../ringlab-wasm/npm/src/client.mjs';

const [url, operation, tasks, seconds] = process.argv.slice(2);
const client = connect(url);
const value = new Uint8Array(100);

/** Keeps one call in flight for each task, and gives the number of calls. */
async function load() {
  const end = performance.now() + 1000 * Number(seconds);
  let calls = 0;
  /** @param {string} key */
  const task = async (key) => {
    for (; performance.now() < end; calls += 1) {
      if (operation === 'put') await client.put(key, value);
      else if (!(await client.get(key))) throw new Error(`${key} is missing`);
    }
  };
  await Promise.all(Array.from({ length: Number(tasks) }, (_, number) => task(`client-${number}`)));
  return calls;
}

// The first run opens the connections, and lets the compiler optimize.
await load();
const before = process.cpuUsage();
const calls = await load();
const { user, system } = process.cpuUsage(before);
console.log((user + system) / calls);
