import type { ByteStream, Keyspace } from './index.js';

/** A file's bytes. A string could be mistaken for a path, so pass text as `[text]`. */
export type FileContents = ByteStream | Uint8Array | Blob;

export type KeyFileFormat =
  | 'lines' | 'csv' | 'tsv' | 'semicolon-csv' | 'pipes' | 'spaces' | 'uniq' | 'table' | 'json' | 'json-lines'
  | 'redis-cli' | 'access-log' | 'metadump' | 'tcp-log' | 'kafka-console' | 'whisper';

/** Settles what the file leaves open. A column is a name or a number from 1; `'none'` leaves it out. */
export interface KeyFileOptions {
  readonly format?: KeyFileFormat;
  /**
   * A label such as `utf-16le` or `windows-1251`; `utf-8` takes the bytes as they are. Without one, the file must have a byte
   * order mark, or keys in UTF-8.
   */
  readonly encoding?: string;
  /** The number of lines before the header or the first row. */
  readonly skipLines?: number;
  /** Whether the first row names the columns. */
  readonly header?: boolean;
  readonly keyColumn?: string | number;
  readonly requestsColumn?: string | number;
  readonly bytesColumn?: string | number;
  /** The decimal mark. When it is given, fractions are rounded instead of asked about. */
  readonly decimal?: '.' | ',';
  /** Whether spaces around a key are removed. A list or table that has such a key needs this. */
  readonly trimKeys?: boolean;
  /** Whether a row that could be a total, such as `Total`, is a key. Without it, only an evident total is skipped. */
  readonly keepTotals?: boolean;
  /** Takes keys such as `1.23E+11` or `1001.0` as they are, instead of refusing them. */
  readonly keepFloats?: boolean;
}

/** How a key file was read. */
export interface KeyFileReport {
  readonly format: KeyFileFormat;
  readonly encoding: string;
  readonly gzip: boolean;
  readonly headerLine: number | null;
  /** Every column. An ignored one has no role. */
  readonly columns: Array<{ readonly name: string; readonly role: 'key' | 'requests' | 'bytes' | 'partition' | null }>;
  /** The first few rows, shortened. */
  readonly preview: string[][];
  /** The first key, in quotes and shortened. */
  readonly example: string | null;
  /** All rows, including repeated and bad ones. */
  readonly rows: number;
  readonly badRows: number;
  /** The first hundred bad rows. */
  readonly firstBad: Array<{ readonly line: number; readonly reason: string }>;
  /** Skipped titles and totals, and anything else to check. */
  readonly notes: string[];
  /** The key column and an example key, with which a rendered result starts. */
  readonly heading: string;
  /** This report in words. */
  readonly sentences: string[];
}

/** Reads a key file, plain or gzipped. Rejects with `BAD_FILE`, listing the options of each reading if there are several. */
export function readKeyFile(
  file: FileContents,
  options?: KeyFileOptions,
): Promise<KeyFileReport & { readonly keyspace: Keyspace }>;
export function readKeyFile(file: FileContents): Promise<KeyFileReport & { readonly keyspace: Keyspace }>;
