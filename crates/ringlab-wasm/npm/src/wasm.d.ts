// The generated bindings that type-checked scripts use. The build resolves `#wasm` to each module's glue.
declare module '#wasm' {
  type KeyFileReport = import('./keyfile.js').KeyFileReport;
  type SlotMove = import('./reports.js').SlotMove;

  /** A result, and the document that renders it. */
  export type Rendered = [{ slotMoves?: SlotMove[]; weights?: import('./reports.js').WeightChange[] }, Document];
  export interface Document { notes: string[]; tables: { id: string }[] }
  export interface Change { free(): void }
  export interface Keyspace { free(): void }

  export class KeyFile {
    constructor(options: object);
    push(chunk: Uint8Array): void;
    finish(): [Keyspace, KeyFileReport];
    free(): void;
  }

  export class Topology {
    constructor(text: Uint8Array, options: object);
    describe(): object;
    locate(keys: Uint8Array[]): Rendered;
    edits(edits: object): Change;
    asTarget(): Change;
    apply(change: Change, slotMoves: SlotMove[]): Topology;
  }

  export class Job {
    static analysis(kind: string, topology: Topology, change: Change, options: object): Job;
    static migration(before: Topology, after: Topology, moves: [Uint8Array, string, string][]): Job;
    useHashSpace(): void;
    push(key: Uint8Array, requests: number, bytes?: number): void;
    useKeyspace(keyspace: Keyspace): void;
    startFile(options: object): void;
    read(chunk: Uint8Array): void;
    endFile(): KeyFileReport;
    finish(): Rendered;
    free(): void;
  }

  export function render(document: Document, asMarkdown: boolean, maxRows: number): string;
  export function renderCsv(document: Document, table?: string): string;
}
