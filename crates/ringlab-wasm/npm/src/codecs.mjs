// Supplies TextDecoder and TextEncoder where Jest's jsdom environment hides them. The build makes every use of
// either name in an entry with WebAssembly, including those in the generated glue, an import of this module.

if (!globalThis.TextDecoder || !globalThis.TextEncoder) {
  const { TextDecoder, TextEncoder } = globalThis.process?.getBuiltinModule?.('node:util') ?? {};
  Object.assign(globalThis, { TextDecoder, TextEncoder });
}

export const { TextDecoder, TextEncoder } = globalThis;
