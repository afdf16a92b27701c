/** A run of bytes in a value file. Files are numbered from 1. */
export interface ValueExtent {
  readonly file: number
  readonly offset: number
  readonly length: number
}

/**
 * The append-only files of one store. Failures are DiskErrors. A read returns fewer bytes than
 * asked if the file is short or missing: the checksums of the values' owners detect that.
 */
export interface ValueFolder {
  /** The size of each file, by its number. */
  list(): Promise<ReadonlyMap<number, number>>
  /** Creates an empty file durably. All appends go to it from now on. */
  create(file: number): Promise<void>
  /** Appends durably. A crash may leave any part of these bytes. Zeros may follow them. */
  append(parts: readonly Uint8Array[]): Promise<void>
  /** Makes a file durable, whose last append an earlier process may have left unfinished. */
  sync(file: number): Promise<void>
  read(extent: ValueExtent): Promise<Uint8Array>
  /** Reads into the start of `scratch`, if that is large enough. */
  readNow(extent: ValueExtent, scratch?: Uint8Array): Uint8Array
  /**
   * Brings a file into the system's cache, if it exists, and never rejects. Returns undefined and
   * does nothing while another prefetch runs, which leaves threads for the log's writes.
   */
  prefetch(file: number): Promise<void> | undefined
  remove(file: number): Promise<void>
  /** The file's name in messages. */
  nameOf(file: number): string
  close(): Promise<void>
}

/** The sizes that decide what goes into files. The simulator makes them small. */
export interface ValueLimits {
  /** Smaller values stay in the key-value store. */
  readonly valueBytes: number
  /** Without a journal an append is an extra sync, so it needs this much of large values. */
  readonly appendBytes: number
  /** A file of this size takes no more appends. */
  readonly fileBytes: number
  /** With this many writes that only a journal has, the next batch takes them to the store. */
  readonly pendingWrites: number
}

/** The limits on a real disk. */
export const VALUE_LIMITS: ValueLimits = {
  valueBytes: 2 * 1024,
  appendBytes: 64 * 1024,
  fileBytes: 16 * 1024 * 1024,
  pendingWrites: 256,
}
