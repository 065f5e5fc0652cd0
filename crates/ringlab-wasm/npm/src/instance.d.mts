export function ready(): void;
export function memory(): WebAssembly.Memory;
