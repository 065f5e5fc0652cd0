// What `ringlab/testing` exports beside `init`.

// First, because it loads `client/text.mjs` before any other module needs a TextEncoder.
export { ClientError } from './client/errors.mjs';
export { RingError } from './errors.mjs';
export { SimulationError } from './testing/failure.mjs';
export { simulate } from './testing/simulate.mjs';
