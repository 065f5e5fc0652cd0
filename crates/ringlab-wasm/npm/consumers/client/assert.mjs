// Assertions for runtimes without `node:assert`.

const show = (value) =>
  JSON.stringify(value, (_, part) => {
    if (part instanceof Uint8Array) return { bytes: part.join() };
    return part === undefined ? '<undefined>' : part;
  });

export function ok(condition, message = 'the condition is false') {
  if (!condition) throw new Error(message);
}

export function equal(actual, expected) {
  if (show(actual) !== show(expected))
    throw new Error(`expected ${show(expected).slice(0, 500)}, but got ${show(actual).slice(0, 500)}`);
}

/** Compares two lists without regard to their order. */
export function equalSets(actual, expected) {
  equal(actual.map(show).sort(), expected.map(show).sort());
}

/** Gives the error of a call that must fail with `code`. */
export async function fails(promise, code, mayBeStored = false) {
  const error = await promise.then(
    () => new Error('the call succeeded'),
    (reason) => reason,
  );
  if (error.name !== 'ClientError' || error.code !== code || error.mayBeStored !== mayBeStored) {
    throw new Error(
      `expected ${code} with mayBeStored ${mayBeStored}, but got ${error.code} with ${error.mayBeStored}: ${error.message}`,
    );
  }
  return error;
}
