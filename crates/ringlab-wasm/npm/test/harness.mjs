// Runs named checks on `node:test`, one after the other, and ends with the line that xtask counts.
// To run only some of them: node --test-name-pattern=PATTERN test/run.mjs

import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';

/** Some checks compile the package, or run a thousand simulations. */
const TIMEOUT_MS = 30 * 60_000;

const checks = [];

/** Adds a check, with the options of `test`. None starts before `report`, so the set-up between two calls runs alone. */
export function check(name, run, options) {
  checks.push({ name, run, options });
}

/** Runs the checks, and gives whether all have passed. */
export async function report() {
  let [passed, failed] = [0, 0];
  // `node:test` reports an error that outlives its check only if the process ends by itself.
  const uncaught = [];
  for (const event of ['uncaughtException', 'unhandledRejection']) process.on(event, (error) => uncaught.push(error));
  for (const { name, run, options } of checks) {
    // It stays undefined if a filter skips the check.
    let outcome;
    await test(name, { timeout: TIMEOUT_MS, ...options }, async (context) => {
      outcome = context;
      await run();
    });
    if (outcome?.passed) passed += 1;
    else if (outcome) {
      failed += 1;
      // xtask repeats this line at the end of its output.
      const cause = String(outcome.error?.cause ?? outcome.error);
      console.log(`test ${name} ... FAILED: ${cause.replace(/\s+/g, ' ').slice(0, 400)}`);
    }
  }
  if (failed === 0 && uncaught.length > 0) {
    failed = 1;
    console.log('test nothing is uncaught ... FAILED:', ...uncaught);
  }
  // The caller ends the process, so the reporter has to print first.
  await setImmediate();
  console.log(`test result: ${failed === 0 ? 'ok' : 'FAILED'}. ${passed} passed; ${failed} failed`);
  return failed === 0;
}
