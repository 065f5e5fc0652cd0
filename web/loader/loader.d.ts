// The scripts in this folder are inlined into index.html, so that they work when no other file does.
// They share one global object, which the app calls too.

/** Why a file could not be used. It is a plain object, so that it can be posted to a worker. */
export interface Failure {
  /** The cause and the file, without a capital or a full stop. */
  message: string;
  /** Whether the server has another release than this page. */
  isOutdated?: boolean;
}

/** The length and the hexadecimal SHA-256 of each file of the build, by its relative path. */
export type Manifest = Record<string, { bytes: number; sha256: string }>;

/** What a worker asks of the page. The `Answer` goes to the port that comes with it. */
export type Question =
  | { kind: 'module' | 'planner' | 'stop-reader' | 'started' }
  | { kind: 'file'; name: string }
  | { kind: 'ask-reader'; request: unknown }
  | { kind: 'failed'; message: string };
export type Answer = { value: unknown } | { failure: Failure };

export interface Loader {
  /** Empty under `cargo xtask serve`. */
  manifest: Manifest;
  showProgress(fraction: number): void;
  showNote(text: string): void;
  hideProgress(): void;
  /** Reports that the page cannot start. Only the first call has an effect. */
  showFailure(message: string, canRetry: boolean): void;
  isSupported: boolean;
  /** Rejects with a `Failure`. `onBytes` gets the length of each chunk. */
  download(name: string, onBytes?: (bytes: number) => void): Promise<Blob>;
  /** Resolves once the worker listens. Rejects with a `Failure`. */
  startWorker(name: 'worker' | 'planner' | 'reader', download: (name: string) => Promise<Blob>): Promise<Worker>;
  /** Resolves to the answer of the reader of key files, which it starts if need be. Rejects with a `Failure`. */
  askReader(request: unknown): Promise<unknown>;
  /** Ends the reader's worker. The requests that it has not answered fail with `message`. */
  stopReader(message: string): void;
  /** Starts the app, whose files have these names. */
  start(script: string, wasm: string): void;
  /** The simulation's worker. */
  worker: Promise<Worker>;
  /** Connects the app, at its first port, to the views that are downloaded on demand. */
  views: MessageChannel;
  /** Downloads and starts those views. Rejects with a `Failure`. */
  startViews(): Promise<void>;
  /** What a reload restores, as named parts. `save` stores them all, and returns whether all had room. */
  session: { get(name: string): string | undefined; set(name: string, text?: string): void; save(): boolean };
  /** Swaps the prerendered screen for the app, and repeats on the app what the user did to it. */
  handOver(): void;
}

declare global {
  var ringlabLoader: Loader;
  /** In a worker: downloads a file of the build. Rejects with a `Failure`. */
  var ringlabDownload: (name: string) => Promise<unknown>;
  /** In a worker: starts the planner, and resolves to a port to it. Rejects with a `Failure`. */
  var ringlabStartPlanner: () => Promise<unknown>;
  /** In a worker: calls the page's `askReader`. */
  var ringlabAskReader: (request: unknown) => Promise<unknown>;
  /** In a worker: calls the page's `stopReader`. */
  var ringlabStopReader: () => void;
}
