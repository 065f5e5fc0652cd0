// What `ringlab/store` exports beside `init`.

export * from './index.mjs';
export { ClientError } from './client/errors.mjs';
export { Store } from './store/store.mjs';
