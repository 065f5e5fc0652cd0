// Reads the files and commands of docs/start/tutorial.md, for the tests that follow it.

import { readFileSync } from 'node:fs';

const TUTORIAL = new URL('../../../../docs/start/tutorial.md', import.meta.url);

/**
 * Gives each command, with the files as they are by then and the lines that it is shown to print.
 * @returns {{ files: Record<string, string>, command: string, passes: boolean, printed: string[] }[]}
 */
export function tutorialSteps() {
  const steps = [];
  /** @type {Record<string, string>} */
  let files = {};
  for (const [, language, text] of readFileSync(TUTORIAL, 'utf8').matchAll(/^```(\w+)\n(.*?)^```/gms)) {
    if (language === 'js') {
      files = { ...files, [text.slice('// '.length, text.indexOf('\n'))]: text };
    } else if (language === 'sh') {
      const [command, outcome] = text.trim().split(/ +# /);
      steps.push({ files, command, passes: outcome === 'passes', printed: /** @type {string[]} */ ([]) });
    } else {
      steps[steps.length - 1].printed = text
        .split('\n')
        .map((line) => line.replace(/\.\.\.$/, ''))
        .filter(Boolean);
    }
  }
  return steps;
}
