// What has memory in the wasm: it is freed by hand, at the end of a `using` block, or when nothing
// refers to it any more (the generated classes register themselves for that).

import { RingError, wrong } from './errors.mjs';
import { INSPECT, inspected } from './inspect.mjs';
import { ready } from './instance.mjs';

// Where the generated object is kept.
export const RAW = Symbol('raw');
// The static field that lists the getters which `console.log` shows.
export const LOGGED = Symbol('logged');

// Each class tells its name: scripts are published with shorter ones.
export class Handle {
  constructor(raw) {
    this[RAW] = raw;
  }

  free() {
    this[RAW].free();
    this[RAW] = freed(this.constructor.name);
  }

  get [Symbol.toStringTag]() {
    return this.constructor.name;
  }

  [INSPECT](...args) {
    const { name, [LOGGED]: getters = [] } = this.constructor;
    try {
      alive(this);
      return inspected(name, Object.fromEntries([...getters, ...Object.keys(this)].map((field) => [field, this[field]])), args);
    } catch (error) {
      return `${name} <${error.message}>`;
    }
  }
}

// Older engines have no such symbol, and no `using`.
Object.defineProperty(Handle.prototype, Symbol.dispose ?? Symbol.for('Symbol.dispose'), {
  value() {
    this.free();
  },
});

// The generated object of an argument; throws unless it is of this class.
export function rawOf(handle, kind) {
  if (!(handle instanceof kind)) throw wrong('BAD_ARGUMENT', `a ${kind.name} from the same entry point`, handle);
  return alive(handle)[RAW];
}

// What is known without the wasm is asked for through this, so that an object that was freed says so.
export function alive(handle) {
  ready();
  return handle[RAW].__wbg_ptr && handle;
}

// Takes the place of a freed object: no method has to look whether it is there.
function freed(kind) {
  return new Proxy({}, {
    get(_, name) {
      if (name === 'free') return () => {};
      throw new RingError('FREED', `this ${kind} has been freed and cannot be used`);
    },
  });
}
