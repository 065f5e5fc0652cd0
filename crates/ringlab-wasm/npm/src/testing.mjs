// What `ringlab/testing` exports beside `init`.

export { ClientError } from './client/errors.mjs';
export { RingError } from './errors.mjs';
export { SimulationError } from './testing/failure.mjs';
export { simulate } from './testing/simulate.mjs';
