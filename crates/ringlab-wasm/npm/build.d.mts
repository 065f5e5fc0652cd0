/** Builds the package's scripts, declarations and wasm modules into `dist`, which it empties first. */
export function buildPackage(options?: { dist?: string; scriptsOnly?: boolean }): Promise<void>;
export function sizes(dist?: string): { file: string; raw: number; packed: number }[];
