// Closes a run with the line that cargo's own test runner prints, so that one counter reads both.

import { stripVTControlCharacters } from 'node:util';

export default class Tally {
  #passed = 0;
  #failed = 0;

  onTestEnd(test, result) {
    if (result.status === test.expectedStatus && result.status !== 'skipped') {
      this.#passed += 1;
      return;
    }
    this.#failed += 1;
    // xtask repeats this line at the end of its output.
    const place = test.titlePath().filter(Boolean).join(' > ');
    const cause = stripVTControlCharacters(result.error?.message ?? result.status).replace(/\s+/g, ' ');
    console.log(`test ${place} ... FAILED at line ${result.error?.location?.line}: ${cause.slice(0, 400)}`);
  }

  // An error outside any test: a configuration or a server that does not start.
  onError() {
    this.#failed += 1;
  }

  onEnd() {
    const verdict = this.#failed === 0 ? 'ok' : 'FAILED';
    console.log(`test result: ${verdict}. ${this.#passed} passed; ${this.#failed} failed`);
  }

  printsToStdio() {
    return false;
  }
}
