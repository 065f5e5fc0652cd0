export function bytesOf(key: unknown): Uint8Array;
export function isBytes(value: unknown): value is Uint8Array;
