/** The contents of one store at one moment. */
export interface MemoryStoreImage {
  readonly records: readonly (readonly [key: Uint8Array, value: Uint8Array])[]
  /** The appends of each value file. */
  readonly valueFiles: ReadonlyMap<number, readonly Uint8Array[]>
}

/** The contents of a disk at one moment, as a snapshot of a volume has them. */
export interface MemoryDiskImage {
  readonly stores: ReadonlyMap<string, MemoryStoreImage>
  readonly files: ReadonlyMap<string, Uint8Array>
  readonly folders: ReadonlySet<string>
}
