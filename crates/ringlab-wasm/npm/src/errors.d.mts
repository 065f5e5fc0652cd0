import type { RingErrorCode } from './index.js';

export { RingError } from './index.js';

export function attempt<T>(call: () => T): T;
export function shown(value: unknown): string;
export function wrong(code: RingErrorCode, wanted: string, value: unknown): Error;
export function named<T extends object>(value: T | undefined, wanted?: string): T;
export function listed<T>(value: Iterable<T>, code: RingErrorCode, wanted: string): Iterable<T>;
export function whole(value: unknown, code: RingErrorCode, wanted: string, most?: number, least?: number): number;
