/** The name by which the entry is imported, such as `ringlab/store`. The build defines it. */
declare const ENTRY: string;
/** The relative path of that entry's module. */
declare const WASM_FILE: string;

// The generated bindings that type-checked scripts use. The build resolves `#wasm` to each module's glue.
declare module '#wasm' {
  type KeyFileReport = import('./keyfile.js').KeyFileReport;
  type SlotMove = import('./reports.js').SlotMove;

  /** A result, and the document that renders it. */
  export type Rendered = [{ slotMoves?: SlotMove[]; weights?: import('./reports.js').WeightChange[] }, Document];
  export interface Document { inputs: string[]; notes: string[]; tables: { id: string }[] }
  export interface Change { free(): void }
  export interface Keyspace { free(): void }

  export function scratchAddress(): number;
  export function scratchBytes(): number;

  export class KeyFile {
    constructor(options: object);
    push(chunk: Uint8Array): void;
    finish(): [Keyspace, KeyFileReport];
    free(): void;
  }

  export class Topology {
    constructor(text: Uint8Array, options: object);
    static ofRing(ring: object): Topology;
    describe(): Pick<import('./plan.js').Topology, 'description' | 'nodes' | 'virtualNodes'>;
    locate(keys: Uint8Array[], options: object): Rendered;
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
    check(): void;
    finish(): Rendered;
    free(): void;
  }

  export interface RawOperation {
    op: 'get' | 'put' | 'delete' | 'list' | 'increment' | 'touch' | 'watch';
    key: Uint8Array;
    value?: Uint8Array;
    content_type?: string;
    ttl?: number;
    expires_at_ms?: number;
    context?: string;
    if_match?: string;
    if_none_match?: string;
    r?: number;
    w?: number;
    cursor?: string;
    limit?: number;
    start?: Uint8Array;
    end?: Uint8Array;
    reverse?: boolean;
    values?: boolean;
    by?: number;
    after?: string;
    wait_ms?: number;
  }
  export interface RawResult {
    status: number;
    context?: string;
    etag?: string;
    siblings: { value: Uint8Array; content_type: string; expires_at_ms?: number }[];
    keys: Uint8Array[];
    entries: RawResult[];
    cursor?: string;
    error?: { status: number; code: string; message: string; may_be_stored: boolean };
  }
  export interface RawResponse {
    number: number;
    disconnect?: 'refused' | 'request_lost' | 'response_lost';
    results: RawResult[];
  }
  export interface Recording { fragment?: string; file?: string; digest: string }

  export type ChosenFault =
    | 'add' | { remove: string } | { crash: string } | { restart: string } | { partition: string[] } | { cut: string[] };
  export type ChosenClientFault = 'crash' | 'disconnect' | 'reconnect' | { delay: number };

  export class TestRun {
    constructor(
      seed: number, nodes: number, faults: string[], processes: boolean, timeLimitMicros: number,
      names: string[], values: string[],
    );
    connect(client: string): void;
    beginTask(client: string): void;
    endTask(client: string): void;
    send(client: string, operations: RawOperation[]): number;
    abandon(number: number): void;
    setTimer(delayMicros: number): number;
    cancelTimer(id: number): void;
    /** Gives a response, the id of a timer, or the name of a client that has crashed. */
    advance(): RawResponse | number | string;
    injectClient(client: string, fault: ChosenClientFault): void;
    inject(fault: ChosenFault): void;
    nextNode(): string;
    heal(): number | undefined;
    now(): number;
    unixMillis(): number;
    random(): number;
    record(operation: number | undefined, message: string): Recording;
    free(): void;
  }

  type Maybe<T> = T | undefined;
  export function ringlabReserveArguments(bytes: number): number;
  export class RinglabStore {
    constructor(
      names: string[], weights: Float64Array, zones: string[], settingNames: string[], settingValues: string[],
      virtualNodes: Maybe<number>, startMillis: Maybe<number>,
    );
    /** In this method and the next five, keys, values and strings are the lengths of what `ringlabReserveArguments` holds. */
    read(key: number, r: Maybe<number>): number;
    readWatched(key: number): number;
    readConfirmed(key: number): number;
    write(
      key: number, value: number, contentType: number, context: number, ifMatch: number, ifAbsent: boolean,
      ttl: Maybe<number>, expiresAt: Maybe<number>, r: Maybe<number>, w: Maybe<number>,
    ): number;
    increment(key: number, by: number, ttl: Maybe<number>, r: Maybe<number>, w: Maybe<number>): number;
    touch(key: number, ttl: number, r: Maybe<number>, w: Maybe<number>): Maybe<number>;
    copy(unixMillis: Maybe<number>): RinglabStore;
    free(): void;
    freeSome(): boolean;
    reseed(seed: number): void;
    load(text: Uint8Array, lengths: Uint32Array, seed: number, damage: Map<string, string>): void;
    trackChanges(): void;
    takeChanges(changes: Map<string, Maybe<string>>): void;
    page(
      prefix: Uint8Array, start: Maybe<Uint8Array>, end: Maybe<Uint8Array>, reverse: boolean,
      limit: number, cursor: Maybe<string>, r: Maybe<number>, withValues: boolean,
    ): number;
    add(name: string, weight: number, zone: string): { keys: number; copies: number };
    remove(name: string): { keys: number; copies: number };
    lastMoves(limit: number, reply: object): void;
    crash(names: string[]): void;
    restart(names: string[]): void;
    nodes(): import('./store.js').StoreNode[];
    virtualNodes(): number;
    replicas(key: Uint8Array): string[];
    keysOn(name: string): number;
    lastRoute(): import('./store.js').Route | undefined;
    now(): number;
    advance(millis: number): void;
    setTime(unixMillis: number): boolean;
  }

  export class RinglabExport {
    constructor(prefix: Uint8Array, r: Maybe<number>);
    nextRecords(store: RinglabStore): Maybe<string>;
    header(): string;
    trailer(): string;
    free(): void;
  }

  export class RinglabImport {
    constructor(store: RinglabStore, seed: Uint8Array, bytes: number, missingOnly: boolean, replace: boolean);
    push(chunk: Uint8Array): void;
    checkComplete(): void;
    takeChanges(changes: Map<string, Maybe<string>>): void;
    /** This and the next also free the import. */
    finish(store: RinglabStore): { keys: number; expired: number; kept: number };
    intoDraft(): RinglabStore;
  }

  export function render(document: Document, asMarkdown: boolean, maxRows: number): string;
  export function renderCsv(document: Document, table?: string): string;
}
