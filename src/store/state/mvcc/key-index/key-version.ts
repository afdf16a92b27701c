/** The metadata that the index keeps of a put, besides the size of its value. */
export interface IndexedKeyVersion {
  readonly createRevision: number
  readonly modRevision: number
  readonly version: number
  readonly lease: bigint
}
