// Converts between strings and UTF-8.

// Jest's jsdom environment hides these two classes. The generated glue of the wasm uses the globals too.
if (!globalThis.TextDecoder || !globalThis.TextEncoder) {
  const { TextDecoder, TextEncoder } = globalThis.process?.getBuiltinModule?.('node:util') ?? {};
  Object.assign(globalThis, { TextDecoder, TextEncoder });
}

export const encoder = new TextEncoder();
// By default a decoder drops a leading U+FEFF, which would turn a key into a different one.
export const lenientDecoder = new TextDecoder('utf-8', { ignoreBOM: true });
export const strictDecoder = new TextDecoder('utf-8', { ignoreBOM: true, fatal: true });
