export const RAW: unique symbol;
export const LOGGED: unique symbol;
export class Handle<Raw> {
  constructor(raw: Raw);
  [RAW]: Raw;
  free(): void;
  [Symbol.dispose](): void;
}
export function rawOf<Raw>(handle: unknown, kind: { prototype: Handle<Raw> }): Raw;

/** Throws `FREED` if the handle has been freed. */
export function alive(handle: Handle<unknown>): unknown;
