// Prints the dashboard's benchmark results and writes them as JSON under target/bench/.

import { mkdirSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const FOLDER = fileURLToPath(new URL('../../../target/bench/', import.meta.url));

const lines = [];

// Records one measurement.
export function note(what, figure, unit, target) {
  lines.push({ what, figure, unit, target });
}

// Prints what was measured since the last one and writes it down in a file of this name.
export function close(name, about) {
  const figures = lines.splice(0);
  console.log('\n| Measurement | Result | Target |\n|---|---:|---|');
  for (const { what, figure, unit, target = '' } of figures) {
    console.log(`| ${what} | ${rounded(figure)} ${unit} | ${target} |`);
  }
  mkdirSync(FOLDER, { recursive: true });
  writeFileSync(`${FOLDER}${name}.json`, `${JSON.stringify({ about, figures }, null, 2)}\n`);
}

export function median(numbers) {
  const sorted = [...numbers].sort((one, other) => one - other);
  return sorted[Math.floor(sorted.length / 2)];
}

export function rounded(figure) {
  return figure >= 100 ? Math.round(figure) : Number(figure.toPrecision(3));
}
